// GatewayThreads: env::Loops with a thread for each gateway loop.
//
// The node's thread only, except for Send.
#pragma once

#include <cstdint>
#include <deque>
#include <thread>

#include "core/env/loops.h"
#include "prod/env/thread_pool.h"
#include "prod/rpc/queue_loop.h"

namespace graphdb::prod {

class GatewayThreads final : public env::Loops {
 public:
  // `node` has the ports of `node_loop`. Those that all loops share are thread-safe.
  GatewayThreads(uint32_t count, const env::LoopEnv& node, EventLoop& node_loop, ThreadPool& pool);
  ~GatewayThreads() override { Stop(); }

  uint32_t gateway_loops() const override { return static_cast<uint32_t>(threads_.size()); }
  env::LoopEnv EnvOf(env::LoopId id) override;
  void Send(env::LoopId to, const char* kind, env::Scheduler::Callback message) override;

  QueueLoop& loop(env::LoopId id) { return threads_.at(id.value() - 1).loop; }
  void Start();
  // Waits for the events in progress.
  void Stop();
  // After Stop, as EventLoop::DropAll.
  void DropAll();
  // The processor time of all threads. Requires that they run.
  double CpuSeconds();

 private:
  struct Thread {
    Thread(env::Clock& clock, ThreadPool& pool) : loop(&clock), workers(pool, loop) {}

    QueueLoop loop;
    ThreadPool::ForLoop workers;
    std::thread thread;
  };

  const env::LoopEnv node_;
  EventLoop& node_loop_;
  std::deque<Thread> threads_;
};

}  // namespace graphdb::prod
