// What tests have in common.
#pragma once

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tools/precompiled/prod.h"
