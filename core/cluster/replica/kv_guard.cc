#include "core/cluster/replica/kv_guard.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/env/watched_iterator.h"

namespace graphdb::cluster {
namespace {

void HaltIfFailed(env::Process& process, const absl::Status& status) {
  if (status.ok() || absl::IsCancelled(status) || GRAPHDB_MUTANT("storage.damage-is-absence"))
    return;
  process.Halt(absl::Status(status.code(), absl::StrCat("the engine can't be read: ",
                                                        absl::string_view(status.message()))));
}

// The end of the range and damage look alike until the status is asked for.
std::unique_ptr<env::KvIterator> Guarded(std::unique_ptr<env::KvIterator> inner,
                                         env::Process& process) {
  return env::Watched(std::move(inner), [&process](const env::KvIterator& at) {
    if (!at.Valid()) HaltIfFailed(process, at.status());
  });
}

class GuardedReader final : public env::KvReader {
 public:
  GuardedReader(std::unique_ptr<env::KvReader> inner, env::Process& process)
      : inner_(std::move(inner)), process_(process) {}

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    absl::StatusOr<std::optional<std::string>> value = inner_->Get(key);
    HaltIfFailed(process_, value.status());
    return value;
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return Guarded(inner_->Iterate(lower, upper), process_);
  }

 private:
  const std::unique_ptr<env::KvReader> inner_;
  env::Process& process_;
};

}  // namespace

absl::StatusOr<std::optional<std::string>> KvGuard::Get(absl::string_view key) const {
  absl::StatusOr<std::optional<std::string>> value = engine_.Get(key);
  HaltIfFailed(process_, value.status());
  return value;
}

std::unique_ptr<env::KvIterator> KvGuard::Iterate(absl::string_view lower,
                                                  absl::string_view upper) const {
  return Guarded(engine_.Iterate(lower, upper), process_);
}

std::unique_ptr<env::KvReader> KvGuard::Snapshot() {
  return std::make_unique<GuardedReader>(engine_.Snapshot(), process_);
}

absl::Status KvGuard::Write(ShardId shard, LogIndex index, env::KvBatch batch) {
  absl::Status written = engine_.Write(shard, index, std::move(batch));
  if (observer_ != nullptr && written.ok()) observer_(shard, index);
  return written;
}

}  // namespace graphdb::cluster
