constexpr ThresholdRange kThresholds[] = {
    {"rows", 1, 4},
};
