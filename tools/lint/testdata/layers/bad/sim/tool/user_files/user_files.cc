#include "prod/cli/cli.h"
