#include "core/txn/client/shard_client.h"
#include "core/txn/leader/shard_leader.h"
