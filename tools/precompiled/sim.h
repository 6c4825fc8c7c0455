// What the packages of sim above `world` have in common.
#pragma once

#include "sim/check/history.h"
#include "sim/world/world.h"
#include "tools/precompiled/peers.h"
