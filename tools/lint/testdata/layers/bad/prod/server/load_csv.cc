#include "prod/cli/csv_import/header.h"
