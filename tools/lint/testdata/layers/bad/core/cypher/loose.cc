#include "core/cypher/value/datum.h"
