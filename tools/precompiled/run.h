// What the packages of sim that direct a run have in common.
#pragma once

#include "sim/run/run.h"
#include "sim/run/stepper.h"
#include "tools/precompiled/sim.h"
