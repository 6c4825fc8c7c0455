constexpr Threshold kRows{"rows", 512};
