constexpr ThresholdRange kThresholds[] = {
    {"rows", 1, 4},
    {"gone", 1, 4},
};
