#include "core/txn/client/shard_client.h"
#include "core/txn/commit/commit_options.h"
