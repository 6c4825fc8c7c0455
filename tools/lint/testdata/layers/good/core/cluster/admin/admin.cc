#include "core/cluster/admin/jobs.h"
#include "core/cluster/api/tuning.h"
#include "core/cluster/live/driver.h"
#include "core/txn/client/shard_client.h"
