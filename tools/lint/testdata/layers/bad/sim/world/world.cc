#include "prod/env/clock.h"
#include <grpcpp/grpcpp.h>
#include <CLI/CLI.hpp>
#include "prod/config/config.h"
#include "sim/tool/user_files/user_files.h"
