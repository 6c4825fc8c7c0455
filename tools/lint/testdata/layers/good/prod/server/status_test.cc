#include "prod/cli/table.h"
