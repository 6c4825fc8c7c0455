#include "prod/server/gateway_threads.h"

#include <pthread.h>

#include <ctime>
#include <utility>

namespace graphdb::prod {

GatewayThreads::GatewayThreads(uint32_t count, const env::LoopEnv& node, EventLoop& node_loop,
                               ThreadPool& pool)
    : node_(node), node_loop_(node_loop) {
  for (uint32_t i = 0; i < count; ++i) threads_.emplace_back(node.clock, pool);
}

env::LoopEnv GatewayThreads::EnvOf(env::LoopId id) {
  Thread& own = threads_.at(id.value() - 1);
  return {node_.clock, own.loop, node_.random, node_.log, &own.workers, node_.csv_files};
}

void GatewayThreads::Send(env::LoopId to, const char* kind, env::Scheduler::Callback message) {
  EventLoop& receiver = to == env::kNodeLoop ? node_loop_ : loop(to);
  receiver.Post(kind, std::move(message));
}

void GatewayThreads::Start() {
  for (Thread& one : threads_) {
    one.thread = std::thread([&loop = one.loop] {
      (void)pthread_setname_np(pthread_self(), "graphdb-gateway");
      loop.Run();
    });
  }
}

void GatewayThreads::Stop() {
  for (Thread& one : threads_) one.loop.Stop();
  for (Thread& one : threads_) {
    if (one.thread.joinable()) one.thread.join();
  }
}

void GatewayThreads::DropAll() {
  for (Thread& one : threads_) one.loop.DropAll();
}

double GatewayThreads::CpuSeconds() {
  double sum = 0;
  for (Thread& one : threads_) {
    clockid_t clock{};
    timespec used{};
    if (one.thread.joinable() && pthread_getcpuclockid(one.thread.native_handle(), &clock) == 0 &&
        clock_gettime(clock, &used) == 0) {
      sum += static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
    }
  }
  return sum;
}

}  // namespace graphdb::prod
