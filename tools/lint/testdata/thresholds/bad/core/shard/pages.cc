constexpr Threshold kRows{"rows", 512};
constexpr Threshold kOtherRows{"rows", 64};
constexpr Threshold kKeys{"keys", 64};
