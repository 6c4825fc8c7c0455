// How ShardLeader answers a read that may be served: on the deterministic thread if that takes few
// steps of the engine, and otherwise from a snapshot on a worker.
#include <memory>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/txn/shard_leader_impl.h"

namespace graphdb::txn {
namespace {

// A range that is in the adjacency cache takes no step of the engine, but its copy takes time.
constexpr size_t kInlineRangesMax = 16;

// A reader whose calls fail after a number of steps.
class MeteredReader final : public env::KvReader {
 public:
  MeteredReader(const env::KvReader& inner, uint32_t steps) : inner_(inner), steps_left_(steps) {}

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    if (!Step()) return Exhausted();
    return inner_.Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    Step();
    return std::make_unique<Iterator>(*this, inner_.Iterate(lower, upper));
  }
  bool exhausted() const { return steps_left_ < 0; }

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
      cut_ = !meter_.Step();
      if (!cut_) inner_->Next();
    }
    absl::string_view key() const override { return inner_->key(); }
    absl::string_view value() const override { return inner_->value(); }
    absl::Status status() const override { return cut_ ? Exhausted() : inner_->status(); }

   private:
    const MeteredReader& meter_;
    const std::unique_ptr<env::KvIterator> inner_;
    bool cut_;
  };

  static absl::Status Exhausted() { return absl::CancelledError(""); }
  bool Step() const { return --steps_left_ >= 0; }

  const env::KvReader& inner_;
  mutable int64_t steps_left_;
};

bool MayBeSmall(const shard::StoredRead& read, uint32_t steps) {
  const bool runs_program = read.search.has_value() && !read.search->program().empty();
  return read.keys.size() <= steps && read.ranges.size() <= kInlineRangesMax && !runs_program;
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

// Everything that the worker uses.
struct LargeRead {
  shard::StoredRead read;
  shard::ReadOptions options;
  std::unique_ptr<env::KvReader> snapshot;
  std::unique_ptr<storage::AdjacencyCache> cache;
};

}  // namespace

void ShardLeader::Impl::AnswerRead(uint64_t id, Read read, Timestamp ts) {
  shard::ReadOptions options{.shard = options_.shard,
                             .entries_max = options_.read_entries_max,
                             .bytes_max = options_.read_bytes_max,
                             .shortest = GRAPHDB_BUGGIFY("txn.short_read"),
                             .run_program = options_.run_program,
                             .cache = &cache_};
  if (options_.take_snapshot == nullptr) {
    return Emit(shard_effect::Reply{id, ResponseOf(shard::ReadStored(engine_, read, ts, options))});
  }
  if (MayBeSmall(read, options_.inline_read_steps)) {
    const MeteredReader metered(engine_, options_.inline_read_steps);
    absl::StatusOr<v1::ReadResponse> answer = shard::ReadStored(metered, read, ts, options);
    if (!metered.exhausted()) return Emit(shard_effect::Reply{id, ResponseOf(std::move(answer))});
  }
  GRAPHDB_COVER("txn.read_on_worker");
  const auto large = std::make_shared<LargeRead>();
  large->snapshot = options_.take_snapshot();
  large->cache = cache_.Lend(read.ranges, ts);
  large->read = std::move(read);
  large->options = std::move(options);
  large->options.cache = large->cache.get();
  Emit(shard_effect::ReplyFromWorker{id,
                                     [large, ts] {
                                       return ResponseOf(shard::ReadStored(
                                           *large->snapshot, large->read, ts, large->options));
                                     },
                                     [large, &cache = cache_] { cache.TakeBack(*large->cache); }});
}

}  // namespace graphdb::txn
