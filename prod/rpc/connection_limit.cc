#include "prod/rpc/connection_limit.h"

#include <grpc/support/log.h>
#include <grpcpp/grpcpp.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "prod/rpc/socket_mutator.h"

namespace graphdb::prod {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int kAcceptedConnection = 2;
constexpr auto kRecountAfter = std::chrono::milliseconds(100);
constexpr auto kLogEvery = std::chrono::minutes(1);

ino_t InodeOf(int descriptor) {
  struct stat info {};
  return fstat(descriptor, &info) == 0 && S_ISSOCK(info.st_mode) ? info.st_ino : 0;
}

// gRPC does not report closed connections, so they are found by their descriptors.
class Limiter : public grpc_socket_mutator {
 public:
  Limiter(size_t most, size_t share) : grpc_socket_mutator{}, most_(most), share_(share) {}

  void Accepted(int descriptor) {
    rlimit files{RLIM_INFINITY, RLIM_INFINITY};
    getrlimit(RLIMIT_NOFILE, &files);
    const size_t limit = std::min<size_t>(most_, files.rlim_cur / share_);
    const Clock::time_point now = Clock::now();
    const std::lock_guard<std::mutex> lock(mutex_);
    open_.erase(descriptor);
    if (open_.size() >= limit && now >= recount_at_) {
      std::erase_if(open_, [](const auto& known) { return InodeOf(known.first) != known.second; });
      if (open_.size() >= limit) recount_at_ = now + kRecountAfter;
    }
    if (open_.size() < limit) {
      open_[descriptor] = InodeOf(descriptor);
      return;
    }
    shutdown(descriptor, SHUT_RDWR);
    if (now < log_at_) return;
    log_at_ = now + kLogEvery;
    gpr_log(GPR_ERROR, "refusing connections: a port has reached its limit of %zu", limit);
  }

 private:
  const size_t most_;
  const size_t share_;
  std::mutex mutex_;
  std::map<int, ino_t> open_;  // guarded by mutex_, as are the next two
  Clock::time_point recount_at_;
  Clock::time_point log_at_;
};

// A result of false would make gRPC stop listening.
bool Mutate(const grpc_mutate_socket_info* info, grpc_socket_mutator* mutator) {
  if (info->usage == kAcceptedConnection) static_cast<Limiter*>(mutator)->Accepted(info->fd);
  return true;
}

int Compare(grpc_socket_mutator* a, grpc_socket_mutator* b) {
  return static_cast<int>(a > b) - static_cast<int>(a < b);
}
void Destroy(grpc_socket_mutator* mutator) { delete static_cast<Limiter*>(mutator); }

constexpr grpc_socket_mutator_vtable kVtable = {nullptr, Compare, Destroy, Mutate};

class LimitOption final : public grpc::ServerBuilderOption {
 public:
  LimitOption(size_t most, size_t share) : most_(most), share_(share) {}

  void UpdateArguments(grpc::ChannelArguments* arguments) override {
    auto* const limiter = new Limiter(most_, share_);
    grpc_socket_mutator_init(limiter, &kVtable);
    arguments->SetSocketMutator(limiter);  // takes the reference
  }
  void UpdatePlugins(
      std::vector<std::unique_ptr<grpc::ServerBuilderPlugin>>* /*plugins*/) override {}

 private:
  const size_t most_;
  const size_t share_;
};

}  // namespace

void LimitConnections(size_t most, size_t share, grpc::ServerBuilder* builder) {
  builder->SetOption(std::make_unique<LimitOption>(most, share));
}

}  // namespace graphdb::prod
