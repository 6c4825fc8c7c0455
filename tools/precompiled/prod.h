// What the code that uses files, threads and JSON has in common.
#pragma once

#include <condition_variable>
#include <filesystem>
#include <fstream>
#include <future>
#include <mutex>
#include <thread>

#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "tools/precompiled/peers.h"
