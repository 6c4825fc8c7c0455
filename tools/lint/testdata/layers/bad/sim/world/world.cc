#include "prod/env/clock.h"
#include <grpcpp/grpcpp.h>
#include <CLI/CLI.hpp>
