#include <CLI/CLI.hpp>
#include "sim/tool/user_files/user_files.h"
