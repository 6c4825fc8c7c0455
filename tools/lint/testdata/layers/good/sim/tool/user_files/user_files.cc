#include "prod/cli/script.h"
