#include "core/cluster/api/tuning.h"
