// What the packages of core/cluster above `control` have in common.
#pragma once

#include "core/cluster/control/context.h"
#include "tools/precompiled/peers.h"
