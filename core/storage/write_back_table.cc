#include "core/storage/write_back_table.h"

#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/env/failed_reader.h"
#include "core/env/memory_only.h"

namespace graphdb::storage {
namespace {

using Op = env::KvBatch::Op;
using Kind = env::KvBatch::Kind;

constexpr size_t kBatchesPerTableMin = 4;

size_t BytesOf(const Op& op) { return op.key.size() + op.value.size(); }

absl::StatusOr<bool> MayHold(const env::KvEngine& engine, absl::string_view key) {
  env::MemoryOnly memory(engine);
  const absl::StatusOr<std::optional<std::string>> stored = engine.Get(key);
  if (memory.End()) return !GRAPHDB_MUTANT("rule-L11.refusal-is-no-absence");
  GRAPHDB_RETURN_IF_ERROR(stored.status());
  return stored->has_value();
}

}  // namespace

// The entries of the table in a range, on top of the engine's.
class WriteBackTable::MergedIterator final : public env::KvIterator {
 public:
  // `first` is the first entry in the range, and lies below `upper`.
  MergedIterator(std::shared_ptr<const Entries> entries, Entries::const_iterator first,
                 absl::string_view upper, std::unique_ptr<env::KvIterator> stored)
      : entries_(std::move(entries)),
        first_(first),
        end_(entries_->lower_bound(upper)),
        next_(first),
        stored_(std::move(stored)),
        passed_deletions_(stored_->passed_deletions()) {
    Settle();
  }

  void Seek(absl::string_view key) override {
    stored_->Seek(key);
    passed_deletions_ = stored_->passed_deletions();
    if (key <= first_->first) {
      next_ = first_;
    } else {
      next_ = end_ != entries_->end() && key >= end_->first ? end_ : entries_->lower_bound(key);
    }
    Settle();
  }
  void Next() override {
    GRAPHDB_CHECK_SIM(Valid());
    passed_deletions_ = 0;
    if (source_ == Source::kTable) {
      ++next_;
    } else {
      StepStored();
    }
    Settle();
  }
  bool Valid() const override { return source_ != Source::kNone; }
  absl::string_view key() const override { return key_; }
  absl::string_view value() const override {
    return source_ == Source::kTable ? absl::string_view(*next_->second.value) : stored_->value();
  }
  absl::Status status() const override { return stored_->status(); }
  uint64_t passed_deletions() const override { return passed_deletions_; }

 private:
  enum class Source : uint8_t { kNone, kTable, kEngine };

  void StepStored() {
    stored_->Next();
    passed_deletions_ += stored_->passed_deletions();
  }

  // Moves to the first key of either side that is not deleted. Damage in the engine ends the
  // iteration, because it may hide a key below the table's next one.
  void Settle() {
    source_ = Source::kNone;
    while (stored_->Valid() || (next_ != end_ && stored_->status().ok())) {
      int order = -1;
      if (stored_->Valid()) {
        key_ = stored_->key();
        order = next_ == end_ ? 1 : absl::string_view(next_->first).compare(key_);
      }
      if (order > 0) {
        source_ = Source::kEngine;
        return;
      }
      if (order == 0 && !GRAPHDB_MUTANT("rule-L10.hides-stored")) {
        StepStored();
      } else if (!next_->second.value.has_value()) {
        ++next_;
      } else {
        key_ = next_->first;
        source_ = Source::kTable;
        return;
      }
    }
  }

  const std::shared_ptr<const Entries> entries_;
  const Entries::const_iterator first_;
  const Entries::const_iterator end_;
  Entries::const_iterator next_;
  const std::unique_ptr<env::KvIterator> stored_;
  uint64_t passed_deletions_;
  Source source_ = Source::kNone;
  absl::string_view key_;
};

class WriteBackTable::MergedReader final : public env::KvReader {
 public:
  MergedReader(std::shared_ptr<Entries> entries, std::unique_ptr<env::KvReader> stored)
      : entries_(std::move(entries)), stored_(std::move(stored)) {}

  static absl::StatusOr<std::optional<std::string>> Get(const Entries& entries,
                                                        const env::KvReader& stored,
                                                        absl::string_view key) {
    const auto found = entries.find(key);
    if (found != entries.end()) return found->second.value;
    return stored.Get(key);
  }
  static std::unique_ptr<env::KvIterator> Iterate(const std::shared_ptr<Entries>& entries,
                                                  const env::KvReader& stored,
                                                  absl::string_view lower,
                                                  absl::string_view upper) {
    const auto first = entries->lower_bound(lower);
    if (first == entries->end() || first->first >= upper) return stored.Iterate(lower, upper);
    return std::make_unique<MergedIterator>(entries, first, upper, stored.Iterate(lower, upper));
  }

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    return Get(*entries_, *stored_, key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return Iterate(entries_, *stored_, lower, upper);
  }

 private:
  const std::shared_ptr<Entries> entries_;
  const std::unique_ptr<env::KvReader> stored_;
};

absl::StatusOr<std::optional<std::string>> WriteBackTable::Get(absl::string_view key) const {
  return MergedReader::Get(*entries_, engine_, key);
}

std::unique_ptr<env::KvIterator> WriteBackTable::Iterate(absl::string_view lower,
                                                         absl::string_view upper) const {
  return MergedReader::Iterate(entries_, engine_, lower, upper);
}

std::unique_ptr<env::KvReader> WriteBackTable::Peek() {
  return std::make_unique<MergedReader>(entries_, engine_.Snapshot());
}

bool WriteBackTable::Takes(const env::KvBatch& batch) const {
  if (batch.ops().size() > limits_.keys / kBatchesPerTableMin) return false;
  size_t bytes = 0;
  for (const Op& op : batch.ops()) {
    if (op.kind == Kind::kDeleteRange) return false;
    bytes += BytesOf(op);
  }
  return bytes <= limits_.bytes / kBatchesPerTableMin;
}

bool WriteBackTable::TryCollect(ShardId shard, env::KvBatch* batch) {
  if (entries_.use_count() > 1) entries_ = std::make_shared<Entries>(*entries_);
  GRAPHDB_CHECK_EQ(entries_.use_count(), 1) << "an open iterator would see a later write";
  std::vector<Entries::iterator> places;
  places.reserve(batch->ops().size());
  for (const Op& op : batch->ops()) {
    const auto place = places.emplace_back(entries_->lower_bound(op.key));
    if (place != entries_->end() && place->second.shard != shard && place->first == op.key) {
      return false;
    }
  }
  auto place = places.begin();
  for (Op& op : std::move(*batch).TakeOps()) {
    bytes_ += BytesOf(op);
    const bool puts = op.kind == Kind::kPut;
    Entry& entry =
        entries_->try_emplace(*place++, std::move(op.key), Entry{{}, shard, puts})->second;
    GRAPHDB_CHECK(entry.shard == shard) << "the key would become durable with another shard";
    entry.value = puts ? std::optional(std::move(op.value)) : std::nullopt;
  }
  return true;
}

absl::Status WriteBackTable::Write(ShardId shard, LogIndex index, env::KvBatch batch) {
  GRAPHDB_RETURN_IF_ERROR(failure_);
  GRAPHDB_CHECK(entries_->size() < limits_.keys && bytes_ < limits_.bytes);
  if (!Takes(batch)) {
    if (!GRAPHDB_MUTANT("rule-L10.drains-before-bypass")) GRAPHDB_RETURN_IF_ERROR(Drain());
    GRAPHDB_CHECK(last_indexes_.empty()) << "a batch would overtake collected ones";
    return engine_.Write(shard, index, std::move(batch));
  }
  while (!TryCollect(shard, &batch)) GRAPHDB_RETURN_IF_ERROR(Drain());
  last_indexes_[shard] = index;
  if (entries_->size() >= limits_.keys || bytes_ >= limits_.bytes) return Drain();
  DrainLater();
  return absl::OkStatus();
}

void WriteBackTable::DrainLater() {
  if (std::exchange(drain_scheduled_, true)) return;
  scheduler_.After(limits_.delay, "kv.drain", [this] {
    drain_scheduled_ = false;
    if (engine_.Stalled() && !last_indexes_.empty()) return DrainLater();
    Drain().IgnoreError();  // A failure has halted the process.
  });
}

absl::Status WriteBackTable::Drain() {
  if (last_indexes_.empty() || !failure_.ok()) return failure_;
  const absl::Status written = WriteCollected();
  if (!written.ok()) {
    failure_ = absl::Status(written.code(), absl::StrCat("the engine cannot be written: ",
                                                         absl::string_view(written.message())));
    process_.Halt(failure_);
    return failure_;
  }
  GRAPHDB_CHECK(written.ok()) << written;
  entries_ = std::make_shared<Entries>();
  last_indexes_.clear();
  bytes_ = 0;
  return absl::OkStatus();
}

// A lookup that the engine's filters answer costs less than a deletion, which reads would have to
// pass until a compaction removes it.
absl::Status WriteBackTable::WriteCollected() {
  FlatMap<ShardId, env::KvBatch> batches;
  for (const auto& [key, entry] : *entries_) {
    GRAPHDB_CHECK_SIM(last_indexes_.count(entry.shard) == 1);
    if (entry.value.has_value()) {
      batches[entry.shard].Put(key, *entry.value);
      continue;
    }
    if (entry.began_with_put) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool stored, MayHold(engine_, key));
      if (!stored || GRAPHDB_MUTANT("rule-L10.deletes-stored")) {
        GRAPHDB_COVER("storage.write_cancelled");
        continue;
      }
    }
    batches[entry.shard].Delete(key);
  }
  for (const auto& [shard, index] : last_indexes_) {
    GRAPHDB_RETURN_IF_ERROR(engine_.Write(shard, index, std::move(batches[shard])));
  }
  return absl::OkStatus();
}

std::unique_ptr<env::KvReader> WriteBackTable::Snapshot() {
  if (GRAPHDB_MUTANT("rule-L10.drains-before-snapshot") || Drain().ok()) return engine_.Snapshot();
  return std::make_unique<env::FailedReader>(failure_);
}

// After a failure, `done` is dropped with the halted process.
void WriteBackTable::RequestFlush(Done done) {
  if (GRAPHDB_MUTANT("rule-L10.drains-before-flush") || Drain().ok()) {
    GRAPHDB_CHECK(failure_.ok());
    engine_.RequestFlush(std::move(done));
  }
}

void WriteBackTable::Ingest(ShardId shard, LogIndex index, std::unique_ptr<env::SortedLoad> load,
                            Done done) {
  if (Drain().ok()) engine_.Ingest(shard, index, std::move(load), std::move(done));
}

}  // namespace graphdb::storage
