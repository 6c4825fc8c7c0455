// Monitor: answers /metrics, /healthz, /readyz and the status page of a node.
//
// The node's state is read on the event loop. If the loop does not answer in time, /metrics repeats
// the last sample beside the current values of MachineMetrics.
//
// The functions of Pages are thread-safe; the rest is for the loop's thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/cluster/node/node.h"
#include "core/env/clock.h"
#include "prod/env/event_loop.h"
#include "prod/metrics/history.h"
#include "prod/metrics/http_server.h"
#include "prod/metrics/machine_metrics.h"
#include "prod/metrics/request_metrics.h"
#include "prod/metrics/sample.h"
#include "prod/metrics/status_page.h"

namespace graphdb::prod {

class Monitor {
 public:
  struct Sources {
    std::string node_name;
    std::string version;
    EventLoop* loop = nullptr;
    env::Clock* clock = nullptr;
    cluster::Node* node = nullptr;
    RequestMetrics* requests = nullptr;
    MachineMetrics* machine = nullptr;
    std::function<std::string()> why_not_ready;  // on the loop
    std::function<bool()> is_open;           // on the loop: whether anonymous requests are served
    std::function<void(Sample*)> add_ports;  // on the loop: what the node cannot know
    std::function<MachineSample()> look_at_machine;  // any thread
  };

  explicit Monitor(Sources sources);

  HttpServer::Pages Pages();
  // Answers in a later event.
  void Metrics(absl::AnyInvocable<void(v1::MetricsAnswer)> done);
  // The page /metrics with the last sample. Any thread.
  std::string LastMetricsText();

 private:
  using Answer = std::function<void(const v1::AdminResponse&)>;

  void Tick(Instant due);
  void Collect(absl::AnyInvocable<void(Sample)> done);
  void CollectWith(const cluster::WorkStats& work, absl::AnyInvocable<void(Sample)> done);
  // Calls `done` once, with an empty response if the node's answer takes too long.
  void Ask(const v1::AdminRequest& request, Duration wait, const Answer& done);
  void AskMigration(const Answer& done);
  // Asks the nodes that are heard, and stores the result in `last_`.
  void RefreshHealth(const std::function<void(bool)>& done);
  void CollectView(const std::function<void(StatusView)>& done);

  // Any thread. Unset if the loop does not answer in time.
  template <typename T>
  std::optional<T> OnLoop(std::chrono::milliseconds wait,
                          std::function<void(std::function<void(T)>)> work);
  std::optional<Sample> TakeSample();
  std::string MetricsText();
  absl::Status Ready();
  std::string Status();

  const Sources in_;
  const Instant started_;
  std::map<uint32_t, uint64_t> terms_;  // the last one seen, by group
  uint64_t elections_ = 0;
  Instant history_at_;
  std::atomic<int64_t> tick_due_ms_{0};  // since started_

  std::mutex mutex_;
  Sample last_;      // guarded by mutex_
  History history_;  // guarded by mutex_

  std::mutex page_mutex_;
  std::string page_;  // guarded by page_mutex_, as is the next
  Instant page_at_;
};

}  // namespace graphdb::prod
