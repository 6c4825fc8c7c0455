#include "core/cluster/members/membership.h"
