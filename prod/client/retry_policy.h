// The retry policy of the client library. It is defined in core, because the write proxy follows
// the same rules.
#pragma once

#include "core/client/retry_policy.h"  // IWYU pragma: export
#include "prod/client/transport.h"     // IWYU pragma: export
