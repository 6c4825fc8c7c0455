// gRPC's hook for new sockets. Version 1.51 exports it, but no installed header declares it.
#pragma once

#include <grpc/support/sync.h>

#include "prod/rpc/grpc_version.h"

// NOLINTBEGIN(readability-identifier-naming): the names are gRPC's.
struct grpc_socket_mutator;
struct grpc_mutate_socket_info {
  int fd;
  int usage;  // 0: an outgoing connection, 1: a listener, 2: an accepted connection
};
struct grpc_socket_mutator_vtable {
  bool (*mutate_fd)(int fd, grpc_socket_mutator* mutator);
  int (*compare)(grpc_socket_mutator* a, grpc_socket_mutator* b);
  void (*destroy)(grpc_socket_mutator* mutator);
  bool (*mutate_fd_2)(const grpc_mutate_socket_info* info, grpc_socket_mutator* mutator);
};
struct grpc_socket_mutator {
  const grpc_socket_mutator_vtable* vtable;
  gpr_refcount refcount;
};
void grpc_socket_mutator_init(grpc_socket_mutator* mutator,
                              const grpc_socket_mutator_vtable* vtable);
void grpc_socket_mutator_unref(grpc_socket_mutator* mutator);
// NOLINTEND(readability-identifier-naming)
