#include "prod/files/script.h"
