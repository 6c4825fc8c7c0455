#include "sim/oracles/txn_watch.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/shard/index/elements.h"
#include "core/shard/node_filter.h"
#include "core/shard/records.h"
#include "core/shard/unique_keys.h"
#include "core/storage/element_keys.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"
#include "sim/oracles/former_keys.h"
#include "sim/oracles/key_elements.h"

namespace graphdb::sim {
namespace {

constexpr storage::Tag kVersionedTags[] = {storage::Tag::kNode, storage::Tag::kEdge,
                                           storage::Tag::kRelationship, storage::Tag::kUniqueKey};

}  // namespace

// Transactions as messages name them.
class TxnWatch::Names {
 public:
  explicit Names(const std::vector<WriteOutcome>& writes) {
    for (const WriteOutcome& write : writes) {
      operations_.emplace(Request{write.session, write.sequence},
                          OpName(write.client, write.invoked));
    }
  }

  std::string Of(Timestamp start, const Txn& txn) const {
    const auto operation = operations_.find(txn.request);
    return absl::StrCat("the transaction started at ", start.value(),
                        operation == operations_.end() ? "" : " for ",
                        operation == operations_.end() ? "" : operation->second);
  }

 private:
  std::map<Request, std::string> operations_;  // of the clients under load
};

// All versions of an engine and those that were collected, by logical key.
class TxnWatch::Versions {
 public:
  explicit Versions(const TxnWatch& watch) : watch_(watch), rewrites_(watch.rewrites_) {}

  absl::Status Read(const env::KvReader& engine, const CollectWatch::Versions& collected) {
    for (const auto& [key, value] : collected) GRAPHDB_RETURN_IF_ERROR(Add(key, value));
    const FormerKeys former(engine);
    for (const auto& [key, value] : watch_.unique_keys_) {
      if (former.Includes(key)) GRAPHDB_RETURN_IF_ERROR(Add(key, value));
    }
    for (const storage::Tag tag : kVersionedTags) {
      const storage::KeyRange all =
          storage::LogicalRange(tag, storage::SlotSet::All().ranges().front());
      const auto it = engine.Iterate(all.begin, all.end);
      for (; it->Valid(); it->Next()) {
        GRAPHDB_RETURN_IF_ERROR(Add(it->key(), it->value()));
      }
      GRAPHDB_RETURN_IF_ERROR(it->status());
    }
    return absl::OkStatus();
  }

  bool Has(const std::string& key, Timestamp ts) const {
    const auto found = versions_.find(key);
    return IsRewritten(key, ts) || (found != versions_.end() && found->second.count(ts) > 0);
  }
  // The version that the write made, or left in place, is there, and is explained now.
  bool Explain(const v1::TxnWrite& write, Timestamp ts) {
    if (!Has(write.key(), ts)) return false;
    std::map<Timestamp, Version>& versions = versions_[write.key()];
    const auto later = versions.upper_bound(ts);
    if (later == versions.begin()) return false;
    auto& [at, there] = *std::prev(later);
    there.explained |= at == ts;
    env::KvBatch written;
    if (write.tombstone()) {
      storage::PutTombstone(&written, write.key(), ts);
    } else {
      storage::PutVersion(&written, write.key(), ts, write.value());
    }
    return there.bytes == written.ops().front().value;
  }
  // A rewrite of the key with a timestamp between the two.
  std::optional<std::pair<std::string, Timestamp>> RewriteBetween(const std::string& key,
                                                                  Timestamp after,
                                                                  Timestamp before) const {
    for (auto it = rewrites_.lower_bound({after.Next(), storage::Tag{}, 0});
         it != rewrites_.end() && std::get<Timestamp>(*it) < before; ++it) {
      const Timestamp ts = std::get<Timestamp>(*it);
      if (IsRewritten(key, ts)) return std::make_pair(key, ts);
    }
    return std::nullopt;
  }
  // A version of a key of [begin, end) with a timestamp between the two.
  std::optional<std::pair<std::string, Timestamp>> Between(const std::string& begin,
                                                           const std::string& end, Timestamp after,
                                                           Timestamp before) const {
    for (auto it = versions_.lower_bound(begin); it != versions_.end() && it->first < end; ++it) {
      const auto version = it->second.upper_bound(after);
      if (version == it->second.end() || version->first >= before) continue;
      return std::make_pair(it->first, version->first);
    }
    return std::nullopt;
  }
  // An element that was written between the two, and matched a filter at the first or the second.
  std::optional<std::pair<std::string, Timestamp>> Phantom(const shard::NodeFilters& filters,
                                                           Timestamp after,
                                                           Timestamp before) const {
    const storage::KeyRange nodes = storage::NodeRange(storage::SlotSet::All().ranges().front());
    // Edges sort before nodes.
    for (auto it = versions_.lower_bound(shard::AnyIsFor(filters, true) ? "" : nodes.begin);
         !filters.empty() && it != versions_.end() && it->first < nodes.end; ++it) {
      const auto matches = [&](const Version& version) {
        return version.bytes.size() > 1 &&
               shard::RecordMatches(filters, it->first, version.bytes.substr(1)).value_or(true);
      };
      const auto first = it->second.upper_bound(after);
      const auto end = it->second.lower_bound(before);
      if (first == end) continue;
      const bool left = first != it->second.begin() && matches(std::prev(first)->second);
      if (left || matches(std::prev(end)->second)) return std::make_pair(it->first, first->first);
    }
    return std::nullopt;
  }
  MaybeViolation CheckCounts(const std::vector<GraphCount>& told) const {
    std::vector<GraphCount> there;
    for (const GraphCount& one : told) there.push_back({one.at, 0, 0});
    for (const auto& [key, versions] : versions_) {
      const absl::StatusOr<storage::LogicalKey> element = storage::ParseLogicalKey(key);
      if (!element.ok()) continue;
      const bool node = element->tag == storage::Tag::kNode;
      // Of the three entries of a relationship one counts.
      if (!node && (element->tag != storage::Tag::kEdge || !element->outgoing)) continue;
      for (GraphCount& count : there) {
        if (SeenAt(key, versions, count.at)) ++(node ? count.nodes : count.edges);
      }
    }
    for (size_t i = 0; i < told.size(); ++i) {
      if (told[i] == there[i]) continue;
      return Violation{"transactions",
                       absl::StrCat("a client was told that at timestamp ", told[i].at.value(),
                                    " the graph has ", told[i].nodes, " nodes and ", told[i].edges,
                                    " relationships, but the stored versions give ", there[i].nodes,
                                    " and ", there[i].edges),
                       WithValues(SizeText(there[i].nodes, there[i].edges),
                                  SizeText(told[i].nodes, told[i].edges))};
    }
    return std::nullopt;
  }
  MaybeViolation Unexplained() const {
    for (const auto& [key, versions] : versions_) {
      for (const auto& [ts, version] : versions) {
        if (version.explained) continue;
        return Violation{"transactions",
                         absl::StrCat(storage::DescribeKey(key), " has a version at ", ts.value(),
                                      " that no transaction wrote"),
                         {.elements = ElementsOfKey(key)}};
      }
    }
    return std::nullopt;
  }

 private:
  struct Version {
    std::string bytes;       // as the engine had them
    bool explained = false;  // a transaction wrote it
  };
  bool IsRewritten(const std::string& key, Timestamp ts) const {
    return storage::IsElementKey(key) &&
           rewrites_.contains({ts, storage::TagOfKey(key), shard::IdAt(key).value()});
  }
  static bool SeenAt(const std::string& key, const std::map<Timestamp, Version>& versions,
                     Timestamp at) {
    const auto after = versions.upper_bound(at);
    if (after == versions.begin()) return false;
    const auto tombstone = storage::IsTombstone(key, std::prev(after)->second.bytes);
    return tombstone.ok() && !*tombstone;
  }
  absl::Status Add(absl::string_view engine_key, absl::string_view bytes) {
    absl::string_view key;
    Timestamp ts;
    if (!storage::SplitVersionedKey(engine_key, &key, &ts)) {
      return absl::DataLossError("a stored version has a truncated key");
    }
    const auto built = watch_.built_keys_.find(std::string(engine_key));
    if (built != watch_.built_keys_.end() && built->second == bytes) return absl::OkStatus();
    versions_[std::string(key)].emplace(ts, Version{std::string(bytes), false});
    return absl::OkStatus();
  }

  const TxnWatch& watch_;
  const std::set<Rewrite>& rewrites_;
  std::map<std::string, std::map<Timestamp, Version>> versions_;
};

void TxnWatch::OnCommitted(ShardId group, LogIndex index, const DecisionView& decision) {
  const bool resolves = decision.resolves != Timestamp();
  const Timestamp start = resolves ? decision.resolves : decision.txn;
  if (start == Timestamp() && group != kMetaGroup) NoteBuiltKeys(decision.command);
  if (start == Timestamp()) return;
  Txn& txn = txns_[start];
  if (!resolves) txn.request = {decision.session, decision.sequence};
  if (decision.part != nullptr) txn.parts.emplace(std::pair(group, decision.piece), decision.part);
  if (decision.pieces > 0) txn.pieces[group] = decision.pieces;
  if (decision.commit_ts == Timestamp()) return;
  txn.commits.insert(decision.commit_ts);
  if (decision.one_shard && txn.first_alone == Timestamp()) txn.first_alone = decision.commit_ts;
  if (decision.one_shard) txn.alone.emplace(decision.commit_ts, Entry(group, index));
  txn.resolved = txn.resolved || resolves;
}

void TxnWatch::NoteBuiltKeys(absl::string_view command) {
  v1::ShardCommand parsed;
  if (!parsed.ParseFromArray(command.data(), static_cast<int>(command.size()))) return;
  const v1::AddKeys& add = parsed.control().add_keys();
  ByteReader in(add.keys());
  uint16_t slot = 0;
  Hash128 hash;
  uint64_t holder = 0;
  while (in.Big16(&slot) && in.Big64(&hash.high) && in.Big64(&hash.low) && in.Big64(&holder)) {
    const std::string key = storage::UniqueKey(hash, add.generation());
    built_keys_[storage::VersionedKey(key, Timestamp(add.timestamp()))] =
        storage::VersionValue(shard::EncodeHolder(ElementId(holder)));
  }
}

void TxnWatch::OnApplied(ShardId group, LogIndex index, const env::KvBatch& batch) {
  stored_versions_[{group, index}] |= absl::c_any_of(batch.ops(), [](const env::KvBatch::Op& op) {
    return op.kind == env::KvBatch::Kind::kPut && op.key.size() >= storage::kKeyHeadBytes &&
           absl::c_linear_search(kVersionedTags, storage::TagOfKey(op.key));
  });
  const storage::KeyRange journal = storage::ShardKeyRange(storage::Tag::kJournal, group);
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind != env::KvBatch::Kind::kPut) continue;
    if (op.key.size() > storage::kKeyHeadBytes && storage::IsUniqueKey(op.key)) {
      unique_keys_.emplace(op.key, op.value);
    }
    if (!journal.Contains(op.key)) continue;
    const auto record = shard::DecodeRecord<v1::JournalRecord>("journal record", op.value);
    if (!record.ok()) continue;
    const Timestamp ts(LoadBig64(op.key.data() + journal.begin.size()));
    for (const uint64_t id : record->rewritten_nodes()) {
      rewrites_.emplace(ts, storage::Tag::kNode, id);
      rewrite_log_->Add(ts, /*relationship=*/false, id);
    }
    for (const uint64_t id : record->rewritten_relationships()) {
      rewrites_.emplace(ts, storage::Tag::kEdge, id);
      rewrite_log_->Add(ts, /*relationship=*/true, id);
    }
    stored_versions_[{group, index}] = true;
  }
}

bool TxnWatch::WasRefused(const Txn& txn, Timestamp commit) const {
  const auto [first, end] = txn.alone.equal_range(commit);
  return first != end && !txn.resolved && std::all_of(first, end, [this](const auto& copy) {
           const auto applied = stored_versions_.find(copy.second);
           return applied != stored_versions_.end() && !applied->second;
         });
}

std::vector<v1::TxnWrite> TxnWatch::WritesOf(const Txn& txn) {
  std::vector<v1::TxnWrite> writes;
  for (const auto& [shard, part] : txn.parts) {
    writes.insert(writes.end(), part->writes().begin(), part->writes().end());
  }
  return writes;
}

std::string TxnWatch::FindEffect(const Txn& txn, Versions* versions, Timestamp* commit,
                                 Clue* clue) const {
  const std::vector<v1::TxnWrite> writes = WritesOf(txn);
  std::set<Timestamp> effects;
  for (const v1::TxnWrite& write : writes) {
    for (const Timestamp ts : txn.commits) {
      if (versions->Has(write.key(), ts) && !WasRefused(txn, ts)) effects.insert(ts);
    }
  }
  if (effects.size() > 1) {
    *clue = WithValues("one commit timestamp",
                       absl::StrCat(effects.begin()->value(), " and ", effects.rbegin()->value()));
    return absl::StrCat("took effect twice, at ", effects.begin()->value(), " and at ",
                        effects.rbegin()->value());
  }
  if (effects.empty()) {
    *commit = Timestamp();
    if (!txn.resolved || writes.empty()) return "";
    *clue = WithValues(absl::StrCat(writes.size(), " stored writes"), "none");
    return "was resolved as committed, but none of its writes is stored";
  }
  *commit = *effects.begin();
  if (txn.first_alone != Timestamp() && txn.first_alone != *commit) {
    *clue = WithValues("no commit after a refusal", absl::StrCat("a commit at ", commit->value()));
    return absl::StrCat("took effect at ", commit->value(), ", but had been refused at ",
                        txn.first_alone.value());
  }
  for (const v1::TxnWrite& write : writes) {
    if (versions->Explain(write, *commit)) continue;
    return absl::StrCat("took effect at ", commit->value(), ", but its write of ",
                        storage::DescribeKey(write.key()), " is missing or altered");
  }
  return "";
}

std::string TxnWatch::CheckLimit(const Txn& txn, Clue* clue) const {
  size_t keys = 0, bytes = 0, keys_read = 0, ranges = 0, of_a_shard = 0;
  for (const v1::TxnWrite& write : WritesOf(txn)) {
    if (storage::IsUniqueKey(write.key())) continue;  // the limits do not count them
    ++keys;
    bytes += write.key().size() + write.value().size();
  }
  for (const auto& [shard, part] : txn.parts) {
    for (const std::string& key : part->read_keys()) keys_read += storage::IsUniqueKey(key) ? 0 : 1;
    ranges += static_cast<size_t>(part->read_ranges_size());
    of_a_shard = std::max(of_a_shard, part->ByteSizeLong());
  }
  const struct {
    size_t amount;
    const char* what;
    const char* limit;
    uint64_t most;
  } accounts[] = {
      {keys, "keys written", "txn.write_keys_max", limits_.write_keys_max},
      {bytes, "bytes written", "txn.write_bytes_max", limits_.write_bytes_max},
      {keys_read, "keys read", "txn.read_keys_max", limits_.read_keys_max},
      {ranges, "ranges read", "txn.read_ranges_max", limits_.read_ranges_max},
      {of_a_shard, "bytes for one shard", "txn.commit_bytes_max", limits_.commit_bytes_max},
  };
  for (const auto& account : accounts) {
    if (account.amount <= account.most) continue;
    *clue = WithValues(AtMost(account.most), absl::StrCat(account.amount, " ", account.what));
    return absl::StrCat("took effect with ", account.amount, " ", account.what, "; ", account.limit,
                        " is ", account.most);
  }
  return "";
}

std::string TxnWatch::CheckPieces(const Txn& txn, Clue* clue) const {
  for (const auto& [shard, pieces] : txn.pieces) {
    for (uint32_t piece = 0; piece < pieces; ++piece) {
      const std::string name = absl::StrCat("piece ", piece, " on shard ", shard.value());
      const auto found = txn.parts.find({shard, piece});
      if (found == txn.parts.end()) return absl::StrCat("took effect without its ", name);
      const v1::TxnPart& part = *found->second;
      const int items = part.writes_size() + part.read_keys_size() + part.read_ranges_size();
      if (static_cast<uint64_t>(items) <= limits_.piece_keys) continue;
      *clue = WithValues(AtMost(limits_.piece_keys), items, {.groups = {shard}});
      return absl::StrCat("took effect with ", items, " keys and ranges in its ", name);
    }
  }
  return "";
}

std::string TxnWatch::WriterOf(const std::string& key, Timestamp ts, const Names& names) const {
  for (const auto& [start, txn] : txns_) {
    if (txn.commits.count(ts) == 0) continue;
    for (const v1::TxnWrite& write : WritesOf(txn)) {
      if (write.key() == key) return names.Of(start, txn);
    }
  }
  return "no known transaction";
}

std::string TxnWatch::CheckTouched(Timestamp start, Timestamp commit, const Txn& txn,
                                   const Versions& versions, const Names& names) const {
  const auto describe = [&](const auto& version) -> std::string {
    if (!version) return "";
    return absl::StrCat("committed at ", commit.value(),
                        ", but data that it read or wrote changed after it started\n    ",
                        storage::DescribeKey(version->first), " has a version at ",
                        version->second.value(), ", written by ",
                        WriterOf(version->first, version->second, names));
  };
  const auto changed = [&](const std::string& begin, const std::string& end) {
    return describe(versions.Between(begin, end, start, commit));
  };
  // No logical key is a prefix of another.
  const auto key_changed = [&](const std::string& key) {
    const std::string wrong = changed(key, key + '\0');
    return wrong.empty() ? describe(versions.RewriteBetween(key, start, commit)) : wrong;
  };
  std::string wrong;
  for (const auto& [shard, part] : txn.parts) {
    for (const v1::TxnWrite& write : part->writes()) {
      // The versions of a retired set may be removed at once, and a blank relies on none.
      const bool blank =
          storage::IsUniqueKey(write.key()) && !write.tombstone() && write.value().empty();
      if (wrong.empty() && !blank) wrong = key_changed(write.key());
    }
    for (const std::string& key : part->read_keys()) {
      if (wrong.empty()) wrong = key_changed(key);
    }
    for (const v1::KeyRange& range : part->read_ranges()) {
      if (wrong.empty()) wrong = changed(range.begin(), range.end());
    }
    if (wrong.empty()) wrong = describe(versions.Phantom(part->read_filters(), start, commit));
    for (const v1::KeyRange& range : part->vacated()) {
      if (wrong.empty()) wrong = changed(range.begin(), range.end());
    }
  }
  return wrong;
}

MaybeViolation TxnWatch::Check(const env::KvReader& engine, const CollectWatch::Versions& collected,
                               const std::vector<WriteOutcome>& writes,
                               const std::vector<GraphCount>& counts, bool holds_copies) const {
  Versions versions(*this);
  const absl::Status read = versions.Read(engine, collected);
  if (!read.ok()) return Violation{"transactions", std::string(read.message())};
  const Names names(writes);
  std::map<Request, Timestamp> carried_out;
  for (const auto& [start, txn] : txns_) {
    Timestamp commit;
    Clue clue;
    std::string wrong = FindEffect(txn, &versions, &commit, &clue);
    if (wrong.empty() && commit == Timestamp()) continue;
    if (wrong.empty()) wrong = CheckLimit(txn, &clue);
    if (wrong.empty()) wrong = CheckPieces(txn, &clue);
    if (wrong.empty()) wrong = CheckTouched(start, commit, txn, versions, names);
    const auto [before, first] = carried_out.emplace(txn.request, start);
    if (wrong.empty() && !first) {
      wrong = absl::StrCat("took effect, as did the transaction started at ",
                           before->second.value(), ": both belong to request ", txn.request.second,
                           " of session ", txn.request.first);
    }
    if (wrong.empty()) continue;
    clue.txn = start;
    return Violation{"transactions", absl::StrCat(names.Of(start, txn), " ", wrong), clue};
  }
  if (MaybeViolation violation = versions.Unexplained(); violation && !holds_copies)
    return violation;
  return versions.CheckCounts(counts);
}

}  // namespace graphdb::sim
