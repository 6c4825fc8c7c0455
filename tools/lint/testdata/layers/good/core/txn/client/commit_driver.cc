#include "core/txn/commit/commit_coordinator.h"
