// BoltEntry: passes the requests of Bolt sessions to the write proxy, and lets them finish when the
// proxy stops.
//
// The loop's thread only.
#pragma once

#include <cstddef>

#include "absl/functional/any_invocable.h"
#include "core/env/scheduler.h"
#include "core/migrate/live/write_proxy.h"

namespace graphdb::prod {

class BoltEntry {
 public:
  using Reply = migrate::WriteProxy::Reply;
  using Backlog = migrate::WriteProxy::Backlog;

  BoltEntry(migrate::WriteProxy& proxy, env::Scheduler& loop) : proxy_(proxy), loop_(loop) {}

  void Handle(v1::ClientRequest request, Reply reply, Backlog backlog);
  // Refuses new statements and transactions, and calls `done` when the running ones have ended.
  void Drain(absl::AnyInvocable<void()> done);

 private:
  void AwaitQuiet(absl::AnyInvocable<void()> done);

  migrate::WriteProxy& proxy_;
  env::Scheduler& loop_;
  size_t running_ = 0;  // requests; one of them lasts as long as each open transaction
  bool busy_since_check_ = false;
  bool draining_ = false;
};

}  // namespace graphdb::prod
