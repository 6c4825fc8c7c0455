#include "core/cluster/replica/kv_guard.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"

namespace graphdb::cluster {
namespace {

void HaltIfFailed(env::Process& process, const absl::Status& status) {
  if (status.ok() || GRAPHDB_MUTANT("storage.damage-is-absence")) return;
  process.Halt(absl::Status(status.code(), absl::StrCat("the engine can't be read: ",
                                                        absl::string_view(status.message()))));
}

class GuardedIterator final : public env::KvIterator {
 public:
  GuardedIterator(std::unique_ptr<env::KvIterator> inner, env::Process& process)
      : inner_(std::move(inner)), process_(process) {
    Look();
  }

  void Seek(absl::string_view key) override {
    inner_->Seek(key);
    Look();
  }
  bool Valid() const override { return inner_->Valid(); }
  void Next() override {
    inner_->Next();
    Look();
  }
  absl::string_view key() const override { return inner_->key(); }
  absl::string_view value() const override { return inner_->value(); }
  absl::Status status() const override { return inner_->status(); }

 private:
  // The end of the range and damage look alike until the status is asked for.
  void Look() {
    if (!inner_->Valid()) HaltIfFailed(process_, inner_->status());
  }

  const std::unique_ptr<env::KvIterator> inner_;
  env::Process& process_;
};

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
    return std::make_unique<GuardedIterator>(inner_->Iterate(lower, upper), process_);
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
  return std::make_unique<GuardedIterator>(engine_.Iterate(lower, upper), process_);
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
