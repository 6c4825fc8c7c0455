#include "core/cluster/schema/advance.h"
