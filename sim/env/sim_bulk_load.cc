#include "sim/env/sim_bulk_load.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace graphdb::sim {
namespace {

// No shard has this id, and neither do the batches of a restore.
constexpr ShardId kIngestGroup{0xfffdu};

class EntryIterator final : public env::KvIterator {
 public:
  EntryIterator(const SimBulkLoad::Entries& entries, absl::string_view lower,
                absl::string_view upper)
      : entries_(entries), lower_(lower), upper_(upper), at_(entries.lower_bound(lower_)) {}

  void Seek(absl::string_view key) override {
    at_ = entries_.lower_bound(std::max(std::string(key), lower_));
  }
  bool Valid() const override { return at_ != entries_.end() && at_->first < upper_; }
  void Next() override { ++at_; }
  absl::string_view key() const override { return at_->first; }
  absl::string_view value() const override { return at_->second; }
  absl::Status status() const override { return absl::OkStatus(); }

 private:
  const SimBulkLoad::Entries& entries_;
  const std::string lower_;
  const std::string upper_;
  SimBulkLoad::Entries::const_iterator at_;
};

}  // namespace

absl::Status SimBulkLoad::Add(absl::string_view key, absl::string_view value) {
  GRAPHDB_CHECK(!sealed_);
  std::string& kept = entries_[std::string(key)];
  if (value > kept) kept = std::string(value);
  return absl::OkStatus();
}

absl::StatusOr<const env::KvReader*> SimBulkLoad::Seal() {
  sealed_ = true;
  return static_cast<const env::KvReader*>(this);
}

void SimBulkLoad::Ingest(env::KvEngine::Done done) {
  GRAPHDB_CHECK(sealed_);
  scheduler_.Post("bulk_load.ingest", [this, done = std::move(done)]() mutable {
    env::KvBatch batch;
    while (!entries_.empty() && batch.ops().size() < batch_entries_) {
      auto entry = entries_.extract(entries_.begin());
      batch.Put(std::move(entry.key()), std::move(entry.mapped()));
    }
    absl::Status status = engine_.Write(kIngestGroup, LogIndex(1), std::move(batch));
    if (status.ok() && !entries_.empty()) return Ingest(std::move(done));
    done(std::move(status));
  });
}

void SimBulkLoad::RunInParallel(size_t count, absl::FunctionRef<void(size_t)> task) {
  for (size_t i = 0; i < count; ++i) task(i);
}

absl::StatusOr<std::optional<std::string>> SimBulkLoad::Get(absl::string_view key) const {
  const auto found = entries_.find(std::string(key));
  if (found == entries_.end()) return std::optional<std::string>();
  return std::optional<std::string>(found->second);
}

std::unique_ptr<env::KvIterator> SimBulkLoad::Iterate(absl::string_view lower,
                                                      absl::string_view upper) const {
  return std::make_unique<EntryIterator>(entries_, lower, upper);
}

}  // namespace graphdb::sim
