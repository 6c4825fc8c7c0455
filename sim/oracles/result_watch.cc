#include "sim/oracles/result_watch.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cluster/replica/applied_record.h"
#include "core/shard/import_target.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"
#include "core/txn/client/transaction_listener.h"
#include "core/txn/leader/read_listener.h"
#include "sim/oracles/quiet_engine.h"
#include "sim/oracles/read_answers.h"
#include "sim/oracles/stored_versions.h"
#include "sim/oracles/version_log.h"

namespace graphdb::sim {
namespace {

constexpr int64_t kFirstScanCredit = 5'000;  // in entries of the engine; each event adds one
constexpr size_t kWaitingClaimsMax = 50'000;

bool ChangesVersions(const env::KvBatch::Op& op) {
  if (op.key.size() < storage::kKeyHeadBytes || op.kind == env::KvBatch::Kind::kDelete)
    return false;
  const storage::Tag tag = storage::TagOfKey(op.key);
  return tag == storage::Tag::kNode || tag == storage::Tag::kEdge ||
         tag == storage::Tag::kRelationship || tag == storage::Tag::kUniqueKey;
}

// What a transaction that may write has read.
struct TransactionReads {
  ReadData data;
  // The sizes of `data` at the savepoint.
  size_t kept_keys = 0;
  size_t kept_ranges = 0;
  size_t kept_filters = 0;
};

}  // namespace

bool AdvancesKeyLoad(ShardId shard, const v1::ShardStateRecord& before, const env::KvBatch& batch) {
  const env::KvBatch::Op* const stored = LastOpOn(batch, shard::StateKey(shard));
  if (stored == nullptr) return false;
  const auto after = shard::DecodeRecord<v1::ShardStateRecord>("shard state", stored->value);
  const auto bytes = [](const v1::KeyLoad& load) { return load.SerializeAsString(); };
  return after.ok() && !std::ranges::equal(before.indexes().key_loads(),
                                           after->indexes().key_loads(), {}, bytes, bytes);
}

class ResultWatch::Impl {
 public:
  explicit Impl(World& world) : world_(world) {}

  const World& world() const { return world_; }
  bool RunsNode() const { return IsNodeActor(world_.loop().running()); }
  std::map<Timestamp, TransactionReads>& transactions() { return transactions_; }

  void OnBatch(NodeId node, ShardId group, LogIndex index, const env::KvBatch& batch) {
    if (world_.Corrupted(node)) Stop();
    if (stopped_ || !IsNewEntry(group, index, batch)) return;
    if (group == kMetaGroup || std::ranges::none_of(batch.ops(), ChangesVersions)) return;
    const v1::ShardStateRecord state = StoredState(*world_.engine(node), group);
    if (shard::ReceivesCopies(state)) return log_.NoteCopy();
    if (AdvancesKeyLoad(group, state, batch)) return;
    for (const env::KvBatch::Op& op : batch.ops()) {
      if (!ChangesVersions(op)) continue;
      absl::string_view key;
      Timestamp ts;
      if (op.kind == env::KvBatch::Kind::kDeleteRange) {
        log_.NoteCopy();
      } else if (storage::SplitVersionedKey(op.key, &key, &ts)) {
        log_.Add(group, index, key, ts, op.value);
      }
    }
  }

  // A worker may answer after the engine has changed. Null if the node is down.
  std::shared_ptr<const env::KvReader> TakeSnapshot() {
    const env::KvReader* const engine = world_.engine(NodeOf(world_.loop().running()));
    if (engine == nullptr) return nullptr;
    return const_cast<SimEngine*>(static_cast<const SimEngine*>(engine))->Peek();
  }

  void OnServed(const env::KvReader& snapshot, ShardId shard, const v1::ReadRequest& request,
                const v1::ReadResponse& response) {
    const NodeId node = NodeOf(world_.loop().running());
    if (world_.Corrupted(node)) Stop();
    if (violation_ || !world_.Up(node) || world_.Corrupted(node)) return;
    const QuietEngine quiet(world_, node);
    const uint64_t events = world_.loop().events_dispatched();
    credit_ += static_cast<int64_t>(events - std::exchange(credited_events_, events));
    violation_ = CheckAnswer(snapshot, shard, request, response, &credit_);
    if (violation_) {
      absl::StrAppend(&violation_->message, "\n    on ", NodeName(node), " at ",
                      FormatTime(world_.now()));
      violation_->clue.nodes = {node};
    }
    if (stopped_ || request.copied() || request.import_token() != 0) return;
    const auto applied = cluster::ReadApplied(snapshot, shard).value_or(std::nullopt);
    if (!applied.has_value()) return;
    log_.ClaimRead(shard, applied->index, Timestamp(request.read_ts()),
                   DataOfAnswer(request, response));
    if (log_.claims() > kWaitingClaimsMax) Judge(kWaitingClaimsMax / 2);
  }

  void ClaimUnchanged(Timestamp start, Timestamp through, bool commits, ReadData data) {
    if (!stopped_) log_.ClaimUnchanged(start, through, commits, std::move(data));
  }

  MaybeViolation Verdict() {
    Judge(log_.claims());
    return violation_;
  }

 private:
  // Whether the batch is that of an entry which no replica has applied before.
  bool IsNewEntry(ShardId group, LogIndex index, const env::KvBatch& batch) {
    Group& known = groups_[group];
    if (known.record_key.empty()) known.record_key = cluster::AppliedRecordKey(group);
    const env::KvBatch::Op* const record = LastOpOn(batch, known.record_key);
    if (record == nullptr || record->kind != env::KvBatch::Kind::kPut) return false;
    const absl::StatusOr<cluster::AppliedRecord> applied = cluster::DecodeApplied(record->value);
    if (!applied.ok()) return false;
    const bool is_new = index.value() >= known.terms.size();
    if (is_new) known.terms.resize(index.value() + 1);
    const Term before = std::exchange(known.terms[index.value()], applied->term);
    if (before != Term() && before != applied->term) Stop();
    return is_new;
  }

  void Judge(size_t claims) {
    MaybeViolation violation = log_.Judge(claims);
    if (!violation_) violation_ = std::move(violation);
  }

  // The replicas no longer share one history. The claims so far are still judged.
  void Stop() { stopped_ = true; }

  struct Group {
    std::string record_key;
    std::vector<Term> terms;  // of the applied entries, by index
  };

  World& world_;
  std::map<ShardId, Group> groups_;
  std::map<Timestamp, TransactionReads> transactions_;  // by start
  VersionLog log_;
  int64_t credit_ = kFirstScanCredit;
  uint64_t credited_events_ = 0;
  bool stopped_ = false;
  MaybeViolation violation_;  // the first one
};

// The process has one listener, and a migration has two worlds. Each call is for the world in which
// a node is running.
class ResultWatch::Listener final : public txn::ReadListener, public txn::TransactionListener {
 public:
  static Listener& Get() {
    static Listener listener;  // LINT-OK(mutable-global): the watches of the present run
    return listener;
  }

  void Add(Impl* watch) {
    watches_.push_back(watch);
    txn::read_listener = this;
    txn::transaction_listener = this;
  }
  void Remove(Impl* watch) { std::erase(watches_, watch); }
  Impl* Of(const World& world) const {
    const auto found = std::ranges::find(watches_, &world, [](Impl* one) { return &one->world(); });
    return found == watches_.end() ? nullptr : *found;
  }

  ReadListener::OnAnswer OnServe(ShardId shard, v1::ReadRequest request) override {
    Impl* const watch = Running();
    if (watch == nullptr || request.unchanged_since() != 0) return nullptr;
    std::shared_ptr<const env::KvReader> snapshot = watch->TakeSnapshot();
    if (snapshot == nullptr) return nullptr;
    return [this, watch, shard, snapshot = std::move(snapshot),
            request = std::move(request)](const v1::ReadResponse& response) {
      if (Running() == watch) watch->OnServed(*snapshot, shard, request, response);
    };
  }

  void OnBegin(Timestamp start, bool read_only) override {
    Impl* const watch = Running();
    if (watch == nullptr) return;
    // A build of unique keys reads nodes without validation, at its transaction's timestamp.
    watch->transactions().erase(start);
    if (!read_only) watch->transactions().try_emplace(start);
  }

  void OnReceive(const v1::ReadRequest& request, const v1::ReadResponse& response) override {
    TransactionReads* const reads = Find(Timestamp(request.read_ts()));
    if (reads == nullptr || request.unchanged_since() != 0) return;
    // A blank or a value that is released is not relied on, so only the read set can tell.
    if (!request.keys().empty() && storage::IsUniqueKey(request.keys(0))) return;
    AddKeysAndRanges(request, response, &reads->data);
    // A census scans a whole label, and relies only on the values that OnSearch names.
    const v1::SearchNodes& search = request.search();
    if (!search.filter().properties().empty() && search.from().size() <= 1) {
      AddFilter(search.filter(), &reads->data);
    }
  }

  void OnSearch(Timestamp start, const v1::NodeFilter& filter) override {
    if (TransactionReads* const reads = Find(start)) AddFilter(filter, &reads->data);
  }

  void OnSavepoint(Timestamp start) override {
    TransactionReads* const reads = Find(start);
    if (reads == nullptr) return;
    reads->kept_keys = reads->data.keys.size();
    reads->kept_ranges = reads->data.ranges.size();
    reads->kept_filters = reads->data.filters.size();
  }

  void OnUndo(Timestamp start) override {
    TransactionReads* const reads = Find(start);
    if (reads == nullptr) return;
    reads->data.keys.resize(reads->kept_keys);
    reads->data.ranges.resize(reads->kept_ranges);
    reads->data.filters.resize(reads->kept_filters);
  }

  void OnMove(Timestamp start, Timestamp to,
              const std::set<std::string, storage::KeyLess>& keys) override {
    TransactionReads* const reads = Find(start);
    if (reads == nullptr) return;
    ReadData data = reads->data;
    data.keys.insert(data.keys.end(), keys.begin(), keys.end());
    Running()->ClaimUnchanged(start, to, /*commits=*/false, std::move(data));
    Running()->transactions()[to] = std::move(*reads);
    OnDiscard(start);
  }

  void OnCommit(Timestamp start, Timestamp commit) override {
    TransactionReads* const reads = Find(start);
    if (reads == nullptr) return;
    Running()->ClaimUnchanged(start, commit.Prev(), /*commits=*/true, std::move(reads->data));
    OnDiscard(start);
  }

  void OnDiscard(Timestamp start) override {
    if (Impl* const watch = Running()) watch->transactions().erase(start);
  }

 private:
  // Every shard answers the same search.
  static void AddFilter(const v1::NodeFilter& filter, ReadData* data) {
    if (data->filters.empty() ||
        data->filters.back().SerializeAsString() != filter.SerializeAsString()) {
      data->filters.push_back(filter);
    }
  }

  Impl* Running() const {
    const auto found = std::ranges::find_if(watches_, &Impl::RunsNode);
    return found == watches_.end() ? nullptr : *found;
  }

  TransactionReads* Find(Timestamp start) const {
    Impl* const watch = Running();
    if (watch == nullptr) return nullptr;
    const auto found = watch->transactions().find(start);
    return found == watch->transactions().end() ? nullptr : &found->second;
  }

  std::vector<Impl*> watches_;
};

ResultWatch::ResultWatch(World& world) : impl_(std::make_unique<Impl>(world)) {
  Listener::Get().Add(impl_.get());
}

ResultWatch::~ResultWatch() { Listener::Get().Remove(impl_.get()); }

void ResultWatch::OnBatch(NodeId node, ShardId group, LogIndex index, const env::KvBatch& batch) {
  impl_->OnBatch(node, group, index, batch);
}

MaybeViolation ResultWatch::VerdictOn(const World& world) {
  Impl* const watch = Listener::Get().Of(world);
  return watch == nullptr ? std::nullopt : watch->Verdict();
}

}  // namespace graphdb::sim
