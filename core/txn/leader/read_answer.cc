#include "core/txn/leader/read_answer.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/env/memory_only.h"
#include "core/storage/dead_spans.h"

namespace graphdb::txn {
namespace {

// A step is a search of the engine. These take about as long.
constexpr size_t kEntriesPerStep = 16;  // that an iterator passes, or that the node cache has
constexpr size_t kCachedBytesPerStep = 4u << 10;
constexpr size_t kCachedPostingsPerStep = 64;

// A reader whose calls fail after a number of steps.
class MeteredReader final : public env::KvReader {
 public:
  MeteredReader(const env::KvReader& inner, uint32_t steps)
      : inner_(inner), entries_left_(static_cast<int64_t>(steps * kEntriesPerStep)) {}

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    if (!Step()) return Exhausted();
    return inner_.Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    Step();
    return std::make_unique<Iterator>(*this, inner_.Iterate(lower, upper));
  }
  storage::DeadSpans* dead_spans() const override { return inner_.dead_spans(); }
  bool exhausted() const { return entries_left_ < 0; }

 private:
  class Iterator final : public env::KvIterator {
   public:
    Iterator(const MeteredReader& meter, std::unique_ptr<env::KvIterator> inner)
        : meter_(meter), inner_(std::move(inner)), cut_(meter.exhausted()) {}

    void Seek(absl::string_view key) override {
      cut_ = !meter_.Step();
      if (!cut_) inner_->Seek(key);
    }
    bool Valid() const override { return !cut_ && inner_->Valid(); }
    void Next() override {
      cut_ = !meter_.Step(1);
      if (!cut_) inner_->Next();
    }
    absl::string_view key() const override { return inner_->key(); }
    absl::string_view value() const override { return inner_->value(); }
    absl::Status status() const override { return cut_ ? Exhausted() : inner_->status(); }
    uint64_t passed_deletions() const override { return cut_ ? 0 : inner_->passed_deletions(); }

   private:
    const MeteredReader& meter_;
    const std::unique_ptr<env::KvIterator> inner_;
    bool cut_;
  };

  static absl::Status Exhausted() { return absl::CancelledError(""); }
  bool Step(int64_t entries = kEntriesPerStep) const { return (entries_left_ -= entries) >= 0; }

  const env::KvReader& inner_;
  mutable int64_t entries_left_;
};

// The meter counts only the work of the engine, so a query with patterns or many clauses is large,
// and so is one that has to rank or to change long cached lists.
bool MayHaveFewPostings(const v1::TermSearch& search, const shard::SearchAids& aids,
                        uint32_t steps_max) {
  constexpr size_t kQueryBytesMax = 128;
  const v1::TermRanking& ranking = search.ranking();
  if (!search.has_ranking() || ranking.query().size() > kQueryBytesMax) return false;
  if (aids.terms.has_value()) {
    const shard::LentTerms& lent = *aids.terms;
    const bool only_counts =
        !ranking.has_slots() && !ranking.only_shard() && lent.complete() && lent.commits.empty();
    if (!only_counts && lent.postings() > steps_max * kCachedPostingsPerStep) return false;
    if (lent.complete()) return true;
  }
  const auto is_plain = [](const v1::TermSearch::Pattern& pattern) {
    return pattern.regex().empty() && pattern.similar_to().empty();
  };
  return !ranking.has_slots() &&
         std::all_of(search.patterns().begin(), search.patterns().end(), is_plain) &&
         aids.superseded != nullptr && aids.superseded->complete();
}

bool MayBeSmall(const shard::StoredRead& read, Timestamp ts, const shard::ReadOptions& options,
                uint32_t steps_max) {
  if (read.search.has_value() && (!read.search->program().empty() || read.search->has_vectors())) {
    return false;
  }
  if (read.search.has_value() && read.search->has_terms()) {
    return read.search->from().empty() &&
           MayHaveFewPostings(read.search->terms(), *options.aids, steps_max);
  }
  if (read.search.has_value() && read.search->has_constraint()) return false;
  if (read.for_copy && !read.ranges.empty()) return false;
  if (read.image.has_value() &&
      (read.image->part() != v1::ImageRead::CHANGES || !read.image->from().empty())) {
    return false;
  }
  // The page before it was full, so an attempt on the event loop would probably be wasted.
  if (read.search.has_value() && read.search->from().size() > 1 &&
      read.search->limit() > steps_max) {
    return false;
  }
  size_t steps = read.keys.size();
  if (steps > 1 && options.nodes != nullptr) {
    const size_t cached = options.nodes->Prefetch(read.keys);
    steps -= cached - cached / kEntriesPerStep;
  }
  size_t cached_bytes = 0;
  size_t scans = 0;
  for (const storage::KeyRange& range : read.ranges) {
    const std::optional<size_t> bytes = options.cache->BytesOf(range.begin, ts);
    cached_bytes += bytes.value_or(0);
    if (!bytes.has_value()) ++scans;
  }
  steps += scans + scans / 2;  // for lists of eight edges
  return steps + cached_bytes / kCachedBytesPerStep <= steps_max;
}

v1::ShardResponse ResponseOf(absl::StatusOr<v1::ReadResponse> answer) {
  v1::ShardResponse response;
  if (answer.ok()) {
    *response.mutable_read() = *std::move(answer);
  } else {
    response.set_status(v1::SHARD_INVALID);
    response.set_message(std::string(answer.status().message()));
  }
  return response;
}

// A snapshot with a loan of the engine's dead spans.
class SnapshotWithSpans final : public env::KvReader {
 public:
  explicit SnapshotWithSpans(const LocalReplica& replica)
      : snapshot_(replica.options().take_snapshot()),
        lender_(replica.engine().dead_spans()),
        spans_(lender_ == nullptr ? nullptr : lender_->Lend()) {}

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    return snapshot_->Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return snapshot_->Iterate(lower, upper);
  }
  storage::DeadSpans* dead_spans() const override { return spans_.get(); }
  void ReturnSpans() {
    if (lender_ != nullptr) lender_->TakeBack(*spans_);
  }
  // Nothing may be read afterwards.
  std::unique_ptr<env::KvReader> Release() { return std::move(snapshot_); }

 private:
  std::unique_ptr<env::KvReader> snapshot_;
  storage::DeadSpans* const lender_;  // may be null
  const std::unique_ptr<storage::DeadSpans> spans_;
};

// Everything that the worker uses.
struct LargeRead {
  explicit LargeRead(SearchLoan lent) : loan(std::move(lent)) {}

  SearchLoan loan;
  shard::StoredRead read;
  shard::ReadOptions options;
  std::unique_ptr<SnapshotWithSpans> snapshot;
  std::unique_ptr<storage::AdjacencyCache> cache;
  std::unique_ptr<storage::NodeCache> nodes;  // may be null
};

}  // namespace

void AnswerRead(LocalReplica& replica, uint64_t id, shard::StoredRead read, Timestamp ts) {
  shard::ReadOptions options{.shard = replica.options().shard,
                             .entries_max = replica.options().read_entries_max,
                             .bytes_max = replica.options().read_bytes_max,
                             .shortest = GRAPHDB_BUGGIFY("txn.short_read"),
                             .run_program = replica.options().run_program,
                             .cache = &replica.cache(),
                             .nodes = replica.options().nodes};
  SearchLoan loan(replica.searches(), replica.engine(), options.shard, read, ts);
  options.aids = loan.aids();
  const auto reply = [&](absl::StatusOr<v1::ReadResponse> answer) {
    loan.Note(answer);
    loan.Return(read);
    replica.outbox().Emit(shard_effect::Reply{id, ResponseOf(std::move(answer))});
  };
  if (replica.options().take_snapshot == nullptr) {
    return reply(shard::ReadStored(replica.engine(), read, ts, options));
  }
  if (MayBeSmall(read, ts, options, replica.options().inline_read_steps)) {
    const MeteredReader metered(replica.engine(), replica.options().inline_read_steps);
    env::MemoryOnly memory(replica.engine());
    absl::StatusOr<v1::ReadResponse> answer = shard::ReadStored(metered, read, ts, options);
    if (memory.End()) {
      GRAPHDB_COVER("txn.read_needs_disk");
    } else if (!metered.exhausted()) {
      return reply(std::move(answer));
    }
  }
  GRAPHDB_COVER("txn.read_on_worker");
  const auto large = std::make_shared<LargeRead>(std::move(loan));
  large->snapshot = std::make_unique<SnapshotWithSpans>(replica);
  large->cache = replica.cache().Lend(read.ranges, ts);
  if (replica.options().nodes != nullptr) large->nodes = replica.options().nodes->Lend(read.keys);
  large->read = std::move(read);
  large->options = std::move(options);
  large->options.cache = large->cache.get();
  large->options.nodes = large->nodes.get();
  large->options.aids = large->loan.aids();
  replica.outbox().Emit(shard_effect::ReplyFromWorker{
      id,
      [large, ts] {
        auto answer = shard::ReadStored(*large->snapshot, large->read, ts, large->options);
        large->loan.Note(answer);
        return ResponseOf(std::move(answer));
      },
      [large, &cache = replica.cache(), nodes = replica.options().nodes] {
        cache.TakeBack(*large->cache);
        large->loan.Return(large->read, large->snapshot->Release());
        large->snapshot->ReturnSpans();
        if (nodes != nullptr) nodes->TakeBack(*large->nodes);
      }});
}

}  // namespace graphdb::txn
