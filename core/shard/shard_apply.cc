// ShardStateMachine::Apply, and the postconditions that relate an entry's writes to its reads.
#include <google/protobuf/arena.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/env/watched_iterator.h"
#include "core/shard/applier.h"
#include "core/shard/import_target.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/written_values.h"
#include "core/shard/intents.h"
#include "core/shard/live_side.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {
namespace {

constexpr size_t kArenaBlockBytes = 2048;
constexpr size_t kEntryKeyHeadBytes = storage::kKeyHeadBytes + sizeof(uint16_t);

// What an entry has read and written at one key.
struct KeyEffect {
  bool read = false;
  std::optional<std::string> before;
  const env::KvBatch::Op* last = nullptr;

  bool put() const { return last != nullptr && last->kind == env::KvBatch::Kind::kPut; }
  bool deleted() const { return last != nullptr && !put(); }
  const std::string* after() const {
    if (last != nullptr) return put() ? &last->value : nullptr;
    return before.has_value() ? &*before : nullptr;
  }
};
using KeyEffects = std::map<std::string, KeyEffect, std::less<>>;

// Records all point reads, and the scans of the shard's own records and of transaction records.
class RecordingReader final : public env::KvReader {
 public:
  RecordingReader(const env::KvReader& inner, KeyEffects* effects)
      : inner_(inner), effects_(effects) {}
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    absl::StatusOr<std::optional<std::string>> value = inner_.Get(key);
    if (value.ok()) (*effects_)[std::string(key)] = {true, *value};
    return value;
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    std::unique_ptr<env::KvIterator> it = inner_.Iterate(lower, upper);
    const storage::Tag tag = storage::TagOfKey(lower);
    if (tag != storage::Tag::kShardMeta && tag != storage::Tag::kTxnRecord) return it;
    return env::Watched(std::move(it), [effects = effects_](const env::KvIterator& at) {
      if (at.Valid()) (*effects)[std::string(at.key())] = {true, std::string(at.value())};
    });
  }
  storage::DeadSpans* dead_spans() const override { return inner_.dead_spans(); }

 private:
  const env::KvReader& inner_;
  KeyEffects* const effects_;
};

// A costly check. A read of its own would shift the simulator's faults, so it uses only what the
// applier has read. It holds for any commands, and reads no versions, which may be damaged. The
// mutants that it names are left to the oracles whose tests plant them.
class EntryCheck {
 public:
  EntryCheck(ShardId shard, const v1::ShardCommand& command, const ApplyResult& result,
             const env::KvBatch& batch, KeyEffects reads)
      : shard_(shard), command_(command), result_(result), keys_(std::move(reads)) {
    for (const env::KvBatch::Op& op : batch.ops()) {
      if (op.kind == env::KvBatch::Kind::kDeleteRange) continue;
      const Tag tag = storage::TagOfKey(op.key);
      if (tag != Tag::kPropertyIndex && tag != Tag::kLabelIndex) keys_[op.key].last = &op;
      if (op.kind == env::KvBatch::Kind::kPut) ++puts_[tag];
    }
    before_ = Before<v1::ShardStateRecord>(StateKey(shard));
    after_ = After<v1::ShardStateRecord>(StateKey(shard));
  }

  void Run();

 private:
  using Tag = storage::Tag;

  const KeyEffect& At(absl::string_view key) const {
    const auto found = keys_.find(key);
    return found != keys_.end() ? found->second : untouched_;
  }
  const KeyEffect& Known(absl::string_view key) const {
    GRAPHDB_CHECK(At(key).read) << "the entry has not read " << storage::DescribeKey(key);
    return At(key);
  }
  bool Existed(absl::string_view key) const { return Known(key).before.has_value(); }
  // An absent record has its default values.
  template <typename Record>
  static Record Parsed(const std::string* bytes) {
    Record record;
    if (bytes != nullptr) ParseRecord("record", *bytes, &record).IgnoreError();
    return record;
  }
  template <typename Record>
  Record Before(absl::string_view key) const {
    return Parsed<Record>(Existed(key) ? &*At(key).before : nullptr);
  }
  template <typename Record>
  Record After(absl::string_view key) const {
    return Parsed<Record>((At(key).last != nullptr ? At(key) : Known(key)).after());
  }
  int PutsOf(std::initializer_list<Tag> tags) const {
    int sum = 0;
    for (const auto& [tag, count] : puts_) sum += absl::c_linear_search(tags, tag) ? count : 0;
    return sum;
  }
  // With the rewrites that have taken the place of versions.
  int versions() const {
    return PutsOf({Tag::kNode, Tag::kEdge, Tag::kRelationship, Tag::kUniqueKey}) +
           static_cast<int>(rewritten_.size());
  }
  bool raises_floor() const { return after_.start_ts_floor() > before_.start_ts_floor(); }
  bool ListsFilters(const std::string* list) const;

  void CheckOwnRecord(absl::string_view key, const KeyEffect& effect);
  void CheckAge(absl::string_view key, const KeyEffect& effect, bool of_fence) const;
  void CheckMark(absl::string_view key, const KeyEffect& effect) const;
  void CheckTxnRecord(absl::string_view key, const KeyEffect& effect) const;
  void CheckHolds() const;
  void CheckVerdict(const v1::TxnId& txn, const v1::TxnPart& part, bool is_home) const;
  void CheckCommit(const v1::OneShardCommit& commit) const;
  void CheckVersion(const std::string& key, Timestamp ts, const v1::WriteIntentRecord& write) const;
  void CheckPrepare(const v1::Prepare& prepare) const;
  void CheckIntents(const v1::TxnPart& part, const v1::PreparedRecord& keys, uint32_t kinds) const;
  void CheckResolution() const;
  void CheckSummary() const;
  void CheckCarriedRetries(const v1::ApplyCopy& copy) const;

  const ShardId shard_;
  const v1::ShardCommand& command_;
  const ApplyResult& result_;
  KeyEffects keys_;
  const KeyEffect untouched_;
  std::map<Tag, int> puts_;
  v1::ShardStateRecord before_;
  v1::ShardStateRecord after_;
  // What Run finds among the keys.
  std::vector<v1::ShardHold> holds_;
  std::map<std::string, uint64_t> queued_;  // keys with new items of garbage, and when they are due
  std::set<std::pair<Tag, uint64_t>> journaled_;
  std::set<std::pair<Tag, uint64_t>> rewritten_;  // the ids of elements
  bool logs_retry_ = false;
};

void EntryCheck::Run() {
  for (const auto& [key, effect] : keys_) {
    const Tag tag = storage::TagOfKey(key);
    if (tag == Tag::kShardMeta) CheckOwnRecord(key, effect);
    if (tag == Tag::kTxnRecord) CheckTxnRecord(key, effect);
    if (!effect.put()) continue;
    if (tag == Tag::kChangeLog) logs_retry_ |= After<v1::ChangeRecord>(key).has_retry();
    if (tag != Tag::kJournal) continue;
    const auto commit = After<v1::JournalRecord>(key);
    for (const uint64_t id : commit.nodes()) journaled_.emplace(Tag::kNode, id);
    for (const uint64_t id : commit.edge_nodes()) journaled_.emplace(Tag::kEdge, id);
    for (const uint64_t id : commit.rewritten_nodes()) rewritten_.emplace(Tag::kNode, id);
    for (const uint64_t id : commit.rewritten_relationships()) rewritten_.emplace(Tag::kEdge, id);
  }
  GRAPHDB_CHECK(command_.epoch() == before_.epoch() || command_.has_adopt() || puts_.empty());
  if (result_.stale_epoch) return;
  CheckHolds();
  if (command_.has_commit()) CheckCommit(command_.commit());
  if (command_.has_prepare()) CheckPrepare(command_.prepare());
  if (command_.has_resolve()) CheckResolution();
  if (result_.start_ts != Timestamp()) CheckSummary();
  if (!result_.control_refused) CheckCarriedRetries(command_.control().apply_copy());
  if (result_.fence == v1::FENCE_CLEAR || result_.fence == v1::FENCE_PENDING) {
    const v1::Fence& retry = command_.fence();
    const auto fence = After<v1::FenceRecord>(FenceKey(shard_, retry.session(), retry.sequence()));
    GRAPHDB_CHECK(fence.attempt() == retry.attempt() && fence.fence_ts() == retry.fence_ts());
    GRAPHDB_CHECK(!Existed(DedupeKey(shard_, retry.session(), retry.sequence())));
  }
}

void EntryCheck::CheckOwnRecord(absl::string_view key, const KeyEffect& effect) {
  absl::string_view rest = key.substr(kEntryKeyHeadBytes);
  const bool stays = effect.after() != nullptr;
  if (absl::ConsumePrefix(&rest, "age/")) CheckAge(key, effect, /*of_fence=*/false);
  if (absl::ConsumePrefix(&rest, "fence-age/")) CheckAge(key, effect, /*of_fence=*/true);
  if (absl::ConsumePrefix(&rest, "dropped/")) CheckMark(key, effect);
  if (absl::ConsumePrefix(&rest, "hold/") && stays) holds_.push_back(After<v1::ShardHold>(key));
  if (absl::ConsumePrefix(&rest, "prepared/") && stays && raises_floor()) {
    GRAPHDB_CHECK_GE(LoadBig64(rest.data()), after_.start_ts_floor());
  }
  const bool is_fence = absl::ConsumePrefix(&rest, "fence/");
  if (is_fence && effect.deleted()) {
    GRAPHDB_CHECK_LT(Before<v1::FenceRecord>(key).fence_ts(), after_.dedupe_floor());
  } else if ((is_fence || absl::ConsumePrefix(&rest, "dedupe/")) && effect.put()) {
    // Both travel with the stream of a migration (rule M4).
    GRAPHDB_CHECK(logs_retry_ || !HasStream(before_) || !before_.changes().logging() ||
                  command_.has_control());
    if (!is_fence) return;
    const auto was = Before<v1::FenceRecord>(key);
    const auto is = After<v1::FenceRecord>(key);
    GRAPHDB_CHECK(std::pair(is.attempt(), is.fence_ts()) >=
                  std::pair(was.attempt(), was.fence_ts()));
    const uint64_t sequence = LoadBig64(rest.data() + sizeof(uint64_t));
    GRAPHDB_CHECK(
        At(FenceAgeKey(shard_, Timestamp(is.fence_ts()), LoadBig64(rest.data()), sequence)).put());
  } else if (absl::ConsumePrefix(&rest, "garbage/")) {
    const std::pair position(LoadBig64(rest.data()), LoadBig64(rest.data() + sizeof(uint64_t)));
    const v1::CollectionState& queue = after_.collection();
    if (!stays) {
      GRAPHDB_CHECK_LE(position.first, after_.read_floor());
      return;
    }
    GRAPHDB_CHECK(position >= std::pair(queue.head_ts(), queue.head_hash()));
    GRAPHDB_CHECK(after_.collect_due() != 0 && after_.collect_due() <= position.first);
    if (!effect.put()) return;
    const auto record = After<v1::GarbageRecord>(key);
    for (const std::string& item : record.keys()) queued_[item] = position.first;
  }
}

// A result or a fence goes with its age, and leaves a mark (rule T7).
void EntryCheck::CheckAge(absl::string_view key, const KeyEffect& effect, bool of_fence) const {
  const RequestAge age = ParseAgeKey(key).value_or(RequestAge());
  const std::string record = (of_fence ? FenceKey : DedupeKey)(shard_, age.session, age.sequence);
  if (!effect.deleted()) {
    const v1::CollectionState& heads = after_.collection();
    GRAPHDB_CHECK_GE(age.ts.value(), of_fence ? heads.fence_head() : heads.result_head());
    GRAPHDB_CHECK(!effect.put() || At(record).put());
    return;
  }
  GRAPHDB_CHECK_LT(age.ts.value(), after_.dedupe_floor());
  GRAPHDB_CHECK(At(record).deleted() ||
                (of_fence && Before<v1::FenceRecord>(record).fence_ts() != age.ts.value()));
  const auto mark = After<v1::DroppedRecord>(DroppedKey(shard_, age.session));
  GRAPHDB_CHECK_GE(mark.sequence(), age.sequence);
  if (!FeaturesOf(after_).forgotten_sessions || age.sequence == 0) return;
  GRAPHDB_CHECK_GE(mark.issued_unix_s(), Before<v1::AgeRecord>(key).issued_unix_s());
  GRAPHDB_CHECK(mark.held() || !of_fence);
}

// What a mark has covered stays covered, by the mark or by both floors.
void EntryCheck::CheckMark(absl::string_view key, const KeyEffect& effect) const {
  if (effect.last == nullptr) return;
  const auto was = Before<v1::DroppedRecord>(key);
  if (effect.put()) {
    const auto is = After<v1::DroppedRecord>(key);
    GRAPHDB_CHECK(is.sequence() >= was.sequence() && is.issued_unix_s() >= was.issued_unix_s());
    GRAPHDB_CHECK(is.held() || !was.held());
  } else if (FeaturesOf(after_).forgotten_sessions) {
    const v1::ForgottenSessions& floors = after_.collection().forgotten();
    GRAPHDB_CHECK_LE(was.sequence(), floors.sequence());
    GRAPHDB_CHECK_LE(was.issued_unix_s(), floors.issued_unix_s());
    GRAPHDB_CHECK_LT(was.age(), after_.collection().mark_limits().expired_below());
  }
}

// Rule T6.
void EntryCheck::CheckTxnRecord(absl::string_view key, const KeyEffect& effect) const {
  if (effect.last == nullptr && !effect.before.has_value()) return;
  const auto was = Before<v1::TxnRecord>(key);
  if (effect.deleted()) {
    GRAPHDB_CHECK(was.finished() && was.txn().start_ts() < after_.start_ts_floor());
    return;
  }
  const auto is = After<v1::TxnRecord>(key);
  const v1::TxnId& txn = is.txn();
  GRAPHDB_CHECK(!raises_floor() || is.finished() || txn.start_ts() >= after_.start_ts_floor());
  if (command_.has_decide() || command_.has_question()) {
    GRAPHDB_CHECK(result_.state == is.state() && result_.commit_ts.value() == is.commit_ts());
  }
  if (!effect.put()) return;
  GRAPHDB_CHECK(!effect.before || absl::c_equal(was.participant_slots(), is.participant_slots()));
  if (effect.before.has_value() && was.state() != v1::TXN_PENDING) {
    GRAPHDB_CHECK(is.state() == was.state() && is.commit_ts() == was.commit_ts());
    return;
  }
  const KeyEffect& listed =
      At(PendingKey(shard_, txn.session(), txn.sequence(), Timestamp(txn.start_ts())));
  GRAPHDB_CHECK(is.state() == v1::TXN_PENDING ? listed.put() : listed.deleted());
  GRAPHDB_CHECK(!is.finished() ||
                (is.state() == v1::TXN_ABORTED && is.participant_slots().empty()));
  if (is.state() == v1::TXN_COMMITTED) {
    GRAPHDB_CHECK(was.state() == v1::TXN_PENDING &&
                  is.commit_ts() == command_.decide().commit_ts());
    const auto result = After<v1::DedupeRecord>(DedupeKey(shard_, txn.session(), txn.sequence()));
    GRAPHDB_CHECK(result.start_ts() == txn.start_ts() && result.commit_ts() == is.commit_ts() &&
                  result.result() == command_.decide().result());
  }
  if (was.state() == v1::TXN_PENDING && is.state() != v1::TXN_PENDING) CheckResolution();
}

// An entry that reads one hold reads them all, so their summary can be counted again.
void EntryCheck::CheckHolds() const {
  const v1::ChangeLogState& log = after_.changes();
  if (holds_.empty() && log.next_expiry_ms() == before_.changes().next_expiry_ms()) return;
  bool logging = false;
  uint64_t expiry_ms = UINT64_MAX;
  uint64_t versions_from = UINT64_MAX;
  uint64_t bytes_limit = UINT64_MAX;
  for (const v1::ShardHold& hold : holds_) {
    GRAPHDB_CHECK_GT(hold.expires_ms(), log.clock_ms()) << hold.id();
    expiry_ms = std::min(expiry_ms, hold.expires_ms());
    if (hold.over_budget()) continue;
    logging |= hold.keeps_changes() && !hold.has_primary_to();
    versions_from = std::min(versions_from, hold.keeps_versions_from() - 1);
    bytes_limit =
        std::min(bytes_limit, hold.bytes_at_start() + std::max<uint64_t>(hold.budget_bytes(), 1));
  }
  GRAPHDB_CHECK_EQ(log.logging(), logging);
  GRAPHDB_CHECK_EQ(log.next_expiry_ms(), holds_.empty() ? 0 : expiry_ms);
  GRAPHDB_CHECK_EQ(log.versions_from(), versions_from + 1);  // 0, which means none, wraps around
  GRAPHDB_CHECK_EQ(log.bytes_limit(), bytes_limit == UINT64_MAX ? 0 : bytes_limit);
  GRAPHDB_CHECK_LE(log.bytes(), bytes_limit);
}

// A part enters only where nothing forbids it (rules T6 and T7), and a refusal is final.
void EntryCheck::CheckVerdict(const v1::TxnId& txn, const v1::TxnPart& part, bool is_home) const {
  const std::string record =
      TxnRecordKey(Slot(static_cast<uint16_t>(txn.home_slot())), Timestamp(txn.start_ts()));
  const bool is_old = txn.start_ts() < before_.start_ts_floor();
  const bool answered = Existed(DedupeKey(shard_, txn.session(), txn.sequence()));
  if (result_.verdict != v1::VERDICT_DONE || answered) {
    GRAPHDB_CHECK_EQ(versions() + PutsOf({Tag::kWriteIntent, Tag::kReadIntent}), 0);
    GRAPHDB_CHECK(!is_home || answered || is_old || result_.verdict == v1::VERDICT_FENCED ||
                  result_.verdict == v1::VERDICT_REFUSED ||
                  After<v1::TxnRecord>(record).state() == v1::TXN_ABORTED);
    return;
  }
  GRAPHDB_CHECK(!is_old);
  GRAPHDB_CHECK(!is_home || Before<v1::TxnRecord>(record).state() != v1::TXN_ABORTED);
  const auto fence = Before<v1::FenceRecord>(FenceKey(shard_, txn.session(), txn.sequence()));
  GRAPHDB_CHECK(std::pair(txn.attempt(), txn.attempt_ts()) >=
                std::pair(fence.attempt(), fence.fence_ts()));
  const std::string mark = DroppedKey(shard_, txn.session());
  GRAPHDB_CHECK(!Existed(mark) || txn.sequence() > Before<v1::DroppedRecord>(mark).sequence());
  if (versions() + PutsOf({Tag::kWriteIntent}) == 0) return;
  GRAPHDB_CHECK_GE(part.schema_revision(), before_.indexes().enforced_since());
  GRAPHDB_CHECK(!before_.write_fence().enabled() || GRAPHDB_MUTANT("rule-M2.fence-refuses"));
  GRAPHDB_CHECK(!BlocksWrites(before_.import()) || GRAPHDB_MUTANT("rule-M1.import-blocks-writes"));
  GRAPHDB_CHECK(ServesClients(before_) || GRAPHDB_MUTANT("rule-M3.follower-refuses"));
  GRAPHDB_CHECK_GE(txn.start_ts(), before_.live().serves_from());
}

void EntryCheck::CheckCommit(const v1::OneShardCommit& commit) const {
  const v1::TxnId& txn = commit.txn();
  CheckVerdict(txn, commit.part(), /*is_home=*/true);
  const std::string key = DedupeKey(shard_, txn.session(), txn.sequence());
  if (result_.verdict != v1::VERDICT_DONE || Existed(key)) return;
  const Timestamp ts(commit.commit_ts());
  GRAPHDB_CHECK(ts.value() > before_.closed() || GRAPHDB_MUTANT("rule-C2.close"));
  const auto stored = After<v1::DedupeRecord>(key);
  GRAPHDB_CHECK(stored.start_ts() == txn.start_ts() && stored.commit_ts() == ts.value() &&
                stored.result() == commit.result() && result_.commit_ts == ts);
  GRAPHDB_CHECK(At(DedupeAgeKey(shard_, ts, txn.session(), txn.sequence())).put());
  GRAPHDB_CHECK_EQ(versions(), commit.part().writes_size());
  v1::WriteIntentRecord intent;
  for (const v1::TxnWrite& write : commit.part().writes()) {
    intent.set_value(write.value());
    intent.set_tombstone(write.tombstone());
    intent.set_adds(write.create());
    CheckVersion(write.key(), ts, intent);
  }
}

// A client's write is stored, and the queue of garbage and the journal know of it.
void EntryCheck::CheckVersion(const std::string& key, Timestamp ts,
                              const v1::WriteIntentRecord& write) const {
  const KeyEffect& version = At(storage::VersionedKey(key, ts));
  if (storage::IsElementKey(key) &&
      rewritten_.contains({storage::TagOfKey(key), IdAt(key).value()})) {
    GRAPHDB_CHECK(!version.put() && !write.tombstone() && !write.adds());
    GRAPHDB_CHECK_GE(after_.last_rewrite(), ts.value());
    GRAPHDB_CHECK(!before_.changes().logging() && !HasStream(before_));
    return;
  }
  GRAPHDB_CHECK(version.put() &&
                version.last->value == (write.tombstone() ? std::string(1, '\0')
                                                          : storage::VersionValue(write.value())))
      << storage::DescribeKey(key) << " at " << ts;
  if (!FeaturesOf(before_).garbage_queue) {
    GRAPHDB_CHECK(after_.collect_due() != 0 && after_.collect_due() <= ts.value());
  } else if (write.tombstone() || !write.adds()) {
    const bool walks = after_.collection().walk() != v1::CollectionState::NONE;
    GRAPHDB_CHECK(queued_.contains(key) ? queued_.at(key) == ts.value()
                                        : walks && storage::IsUniqueKey(key))
        << storage::DescribeKey(key);
  }
  const Tag tag = storage::TagOfKey(key);
  if (!before_.has_indexes() || (tag != Tag::kNode && tag != Tag::kEdge)) return;
  GRAPHDB_CHECK(journaled_.contains({tag, storage::NodeOfKey(key).value()}));
}

bool EntryCheck::ListsFilters(const std::string* list) const {
  for (size_t at = 0; list != nullptr && at < list->size(); at += sizeof(uint64_t)) {
    if (LoadBig64(list->data() + at) == result_.start_ts.value()) return true;
  }
  return false;
}

void EntryCheck::CheckPrepare(const v1::Prepare& prepare) const {
  const v1::TxnId& txn = prepare.txn();
  const Timestamp start_ts(txn.start_ts());
  CheckVerdict(txn, prepare.part(), prepare.home());
  if (result_.verdict != v1::VERDICT_DONE) return;
  if (Existed(DedupeKey(shard_, txn.session(), txn.sequence()))) return;
  const std::string key = PreparedKey(shard_, start_ts);
  const auto was = Before<v1::PreparedRecord>(key);
  const bool repeated =
      Existed(key) && (!was.has_pieces() || prepare.piece() < was.pieces().applied());
  GRAPHDB_CHECK_NE(At(key).put(), repeated);
  if (repeated) return;
  const auto is = After<v1::PreparedRecord>(key);
  const bool in_pieces = prepare.pieces() > 0;
  const auto keys =
      in_pieces ? After<v1::PreparedRecord>(PieceKey(shard_, start_ts, prepare.piece())) : is;
  GRAPHDB_CHECK(is.closed() == before_.closed() && is.home() == prepare.home() && !IsResolving(is));
  GRAPHDB_CHECK_EQ(is.kinds() & was.kinds(), was.kinds());
  CheckIntents(prepare.part(), keys, before_.has_prepared() ? is.kinds() : UINT32_MAX);
  if (in_pieces) {
    GRAPHDB_CHECK(is.pieces().applied() == prepare.piece() + 1 &&
                  is.pieces().total() == prepare.pieces());
    GRAPHDB_CHECK_EQ(is.pieces().ranges(),
                     was.pieces().ranges() + static_cast<uint32_t>(keys.range_keys_size()));
    GRAPHDB_CHECK(absl::c_includes(is.values().labels(), was.values().labels()));
    GRAPHDB_CHECK(!is.has_values() ||
                  absl::c_includes(is.values().labels(), keys.values().labels()));
  }
  for (const std::string& range : keys.range_keys()) GRAPHDB_CHECK(At(range).put());
  if (prepare.part().read_filters().empty()) return;
  std::string filters = storage::ShardKey(Tag::kFilterIntent, shard_, {});
  const KeyEffect& list = Known(filters);
  PutBig64(&filters, start_ts.value());
  const bool had_some = ListsFilters(list.before.has_value() ? &*list.before : nullptr);
  GRAPHDB_CHECK(ListsFilters(list.after()));
  GRAPHDB_CHECK_EQ(After<v1::FilterIntentRecord>(filters).filters_size(),
                   prepare.part().read_filters_size() +
                       (had_some ? Before<v1::FilterIntentRecord>(filters).filters_size() : 0));
}

// All that the part touches has an intent (rule T1), and `keys` lists exactly those.
void EntryCheck::CheckIntents(const v1::TxnPart& part, const v1::PreparedRecord& keys,
                              uint32_t kinds) const {
  const auto is_held = [&](const std::string& key) {
    if (absl::c_binary_search(keys.write_keys(), key)) {
      return At(WriteIntentKey(key)).put() && (kinds & BitOf(WriteKind(key))) != 0;
    }
    return absl::c_binary_search(keys.read_keys(), key) &&
           At(ReadIntentKey(key, result_.start_ts)).put() && (kinds & BitOf(ReadKind(key))) != 0;
  };
  GRAPHDB_CHECK(absl::c_all_of(part.read_keys(), is_held));
  int ranges = part.read_ranges_size() + part.vacated_size();
  v1::WrittenValues values = keys.values();
  for (const v1::TxnWrite& write : part.writes()) {
    GRAPHDB_CHECK(is_held(write.key())) << storage::DescribeKey(write.key());
    const auto intent = After<v1::WriteIntentRecord>(WriteIntentKey(write.key()));
    GRAPHDB_CHECK(intent.start_ts() == result_.start_ts.value() &&
                  intent.value() == write.value() && intent.tombstone() == write.tombstone() &&
                  (write.create() || !intent.adds()));
    const Tag tag = storage::TagOfKey(write.key());
    if (tag == Tag::kNode && write.tombstone() && !write.vacates()) ++ranges;
    if (write.tombstone()) continue;
    if (tag == Tag::kEdge)
      GRAPHDB_CHECK(is_held(storage::NodeKey(storage::NodeOfKey(write.key()))));
    if (tag == Tag::kNode && keys.has_values()) AddLabels(write.value(), &values).IgnoreError();
  }
  GRAPHDB_CHECK_EQ(values.labels_size(), keys.values().labels_size());
  GRAPHDB_CHECK_EQ(PutsOf({Tag::kWriteIntent}), keys.write_keys_size());
  GRAPHDB_CHECK_EQ(PutsOf({Tag::kReadIntent}), keys.read_keys_size());
  GRAPHDB_CHECK_EQ(PutsOf({Tag::kRangeIntent, Tag::kSlotMeta}), ranges);
  GRAPHDB_CHECK_EQ(keys.range_keys_size(), ranges);
  GRAPHDB_CHECK_EQ(versions(), 0);
}

// The intents of the transaction, or of its last piece, go, and become versions if it committed.
void EntryCheck::CheckResolution() const {
  const Timestamp start_ts = result_.start_ts;
  const std::string key = PreparedKey(shard_, start_ts);
  if (command_.has_prepare() && !Existed(key)) return;
  const auto was = Before<v1::PreparedRecord>(key);
  const v1::PieceProgress& progress = was.pieces();
  const bool commits = (IsResolving(was) ? progress.outcome() : result_.state) == v1::TXN_COMMITTED;
  const Timestamp ts = IsResolving(was) ? Timestamp(progress.commit_ts()) : result_.commit_ts;
  const uint32_t left = was.has_pieces() ? progress.applied() - progress.resolved() - 1 : 0;
  const std::string listing = was.has_pieces() ? PieceKey(shard_, start_ts, left) : key;
  const auto keys = Before<v1::PreparedRecord>(listing);
  GRAPHDB_CHECK(At(listing).after() == nullptr);
  GRAPHDB_CHECK_EQ(versions(), commits ? keys.write_keys_size() : 0);
  for (const std::string& written : keys.write_keys()) {
    GRAPHDB_CHECK(At(WriteIntentKey(written)).deleted());
    if (commits) CheckVersion(written, ts, Before<v1::WriteIntentRecord>(WriteIntentKey(written)));
  }
  for (const std::string& read : keys.read_keys()) {
    GRAPHDB_CHECK(At(ReadIntentKey(read, start_ts)).deleted());
  }
  for (const std::string& range : keys.range_keys()) GRAPHDB_CHECK(At(range).deleted());
  GRAPHDB_CHECK_EQ(absl::c_linear_search(result_.resolved, start_ts), left == 0);
  if (left == 0) {
    GRAPHDB_CHECK(At(key).after() == nullptr);
    GRAPHDB_CHECK(!ListsFilters(Known(storage::ShardKey(Tag::kFilterIntent, shard_, {})).after()));
    return;
  }
  const v1::PieceProgress next = After<v1::PreparedRecord>(key).pieces();
  GRAPHDB_CHECK_EQ(next.applied() - next.resolved(), left);
  GRAPHDB_CHECK(commits ? next.outcome() == v1::TXN_COMMITTED && next.commit_ts() == ts.value()
                        : next.outcome() == v1::TXN_ABORTED);
}

// The summary of the prepared transactions changes exactly as this one's record does.
void EntryCheck::CheckSummary() const {
  const std::string key = PreparedKey(shard_, result_.start_ts);
  if (!before_.has_prepared() || At(key).last == nullptr) return;
  const auto is = After<v1::PreparedRecord>(key);
  const uint32_t had = Existed(key) ? KindsOf(Before<v1::PreparedRecord>(key)) : 0;
  const uint32_t has = At(key).put() ? KindsOf(is) : 0;
  for (int kind = 0; kind < kIntentKinds; ++kind) {
    const auto others = [kind](const v1::PreparedSummary& summary, uint32_t own) {
      return (kind < summary.holders_size() ? summary.holders(kind) : 0) - (own >> kind & 1);
    };
    GRAPHDB_CHECK_EQ(others(after_.prepared(), has), others(before_.prepared(), had)) << kind;
  }
  GRAPHDB_CHECK_EQ(absl::c_binary_search(after_.prepared().in_pieces(), result_.start_ts.value()),
                   is.has_pieces());
}

// Rule M4.
void EntryCheck::CheckCarriedRetries(const v1::ApplyCopy& copy) const {
  for (const v1::RetryRecord& retry : copy.retries()) {
    const uint64_t session = retry.session();
    if (retry.kind() == v1::RetryRecord::COMMITTED) {
      GRAPHDB_CHECK(At(DedupeKey(shard_, session, retry.sequence())).after() != nullptr ||
                    GRAPHDB_MUTANT("rule-M4.carries-results"));
    } else if (retry.kind() == v1::RetryRecord::FENCED) {
      GRAPHDB_CHECK_GE(
          After<v1::FenceRecord>(FenceKey(shard_, session, retry.sequence())).attempt(),
          retry.attempt());
    } else if (retry.kind() == v1::RetryRecord::DROPPED) {
      GRAPHDB_CHECK_GE(After<v1::DroppedRecord>(DroppedKey(shard_, session)).sequence(),
                       retry.sequence());
    } else if (FeaturesOf(after_).forgotten_sessions) {
      const v1::ForgottenSessions& floors = after_.collection().forgotten();
      GRAPHDB_CHECK_GE(floors.sequence(), retry.forgotten().sequence());
      GRAPHDB_CHECK_GE(floors.issued_unix_s(), retry.forgotten().issued_unix_s());
    }
  }
}

}  // namespace

absl::StatusOr<ApplyResult> ShardStateMachine::Apply(Term term, LogIndex index,
                                                     absl::string_view command,
                                                     const env::KvReader& engine,
                                                     env::KvBatch* batch, storage::NodeCache* nodes,
                                                     bool known_valid) const {
  // An arena saves an allocation for each key of a large commit.
  alignas(std::max_align_t) char first_block[kArenaBlockBytes];
  google::protobuf::Arena arena(first_block, sizeof(first_block));
  v1::ShardCommand& parsed = *google::protobuf::Arena::CreateMessage<v1::ShardCommand>(&arena);
  if (!parsed.ParseFromArray(command.data(), static_cast<int>(command.size()))) {
    return absl::DataLossError(absl::StrCat("shard ", shard_.value(), ": malformed entry ",
                                            index.value(), " of term ", term.value()));
  }
  if (parsed.version() != kShardCommandVersion) {
    return absl::UnimplementedError(absl::StrCat("shard ", shard_.value(), ": entry ",
                                                 index.value(), " has version ", parsed.version()));
  }
  if (parsed.has_cluster_version()) {
    GRAPHDB_RETURN_IF_ERROR(CheckClusterVersion(absl::StrCat("shard ", shard_.value()),
                                                parsed.cluster_version().version(), newest_));
  }
  ApplyResult result;
  result.proposer_term = Term(parsed.proposer_term());
  result.proposal = parsed.proposal();
  result.kind = parsed.body_case();
  result.valid = known_valid;
  // The check needs the reads of the validation. The replica that did them has run it.
  const bool checks = CostlyChecksEnabled() && !known_valid;
  KeyEffects reads;
  const RecordingReader recording(engine, &reads);
  Applier applier(shard_, pages_, newest_, checks ? recording : engine, nodes, batch, &result);
  GRAPHDB_RETURN_IF_ERROR(applier.Run(index, parsed));
  if (checks) EntryCheck(shard_, parsed, result, *batch, std::move(reads)).Run();
  return result;
}

}  // namespace graphdb::shard
