// Stops the build for an untested version of gRPC. Every file that relies on more than gRPC's
// stable interface includes this header, so its users are the list to review for an upgrade.
#pragma once

#include <grpcpp/version_info.h>

static_assert(GRPC_CPP_VERSION_MAJOR == 1 && GRPC_CPP_VERSION_MINOR == 51,
              "GraphDB relies on internals of gRPC 1.51; review the files that include "
              "prod/rpc/grpc_version.h before allowing another version");
