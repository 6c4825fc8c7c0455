// Derived data must agree with the stored versions after every log entry, so the check that failed
// at the end of the run can be repeated on earlier states until the responsible entry is found.
#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/coding.h"
#include "core/base/hash128.h"
#include "core/graph/element_digest.h"
#include "core/shard/records.h"
#include "core/shard/shard_map.h"
#include "core/storage/mvcc.h"
#include "sim/explain/cause/inquiry.h"
#include "sim/oracles/index_check.h"

namespace graphdb::sim::cause {
namespace {

using storage::Tag;

constexpr size_t kShardPrefixBytes = storage::kKeyHeadBytes + sizeof(uint16_t);
constexpr size_t kKeysListedMax = 3;

std::vector<IndexFault> FaultsOf(const env::KvReader& store, uint32_t shards, bool mid_commit) {
  return FindIndexFaults(store, shards, mid_commit).value_or(std::vector<IndexFault>());
}

const IndexFault* FindSame(const std::vector<IndexFault>& faults, const IndexFault& fault) {
  const auto found = absl::c_find_if(faults, [&fault](const IndexFault& other) {
    return other.subject == fault.subject &&
           other.violation.clue.elements == fault.violation.clue.elements;
  });
  return found == faults.end() ? nullptr : &*found;
}

// The last write of the database's history before `write`.
uint64_t EventBefore(const Past& past, const Write& write) {
  uint64_t event = 0;
  for (const Write* earlier : past.history(write.db)) {
    if (earlier->position >= write.position) break;
    if (earlier->group == write.group) event = earlier->event;
  }
  return event;
}

std::string DefinitionState(const Past& past, Db db, const std::string& name, size_t position) {
  const v1::MetaStateView meta = past.MetaAt(db, position);
  for (const v1::SchemaIndex& index : meta.schema().indexes()) {
    if (index.definition().name() == name) return v1::IndexPhase_Name(index.phase());
  }
  return "not defined";
}

// Describes the subject of one fault at any position.
class FaultSubject {
 public:
  FaultSubject(const Past& past, Db db, const IndexFault& fault)
      : past_(past), db_(db), fault_(fault), clue_(fault.violation.clue) {}

  std::string Name(size_t position) const {
    if (fault_.kind == IndexFault::Kind::kConstraint) {
      return absl::StrCat("the constraint `", fault_.subject, "` on nodes ",
                          absl::StrJoin(clue_.elements, " and "));
    }
    const std::string on = " on " + GroupText(past_.journal(), db_, clue_.groups[0]);
    if (fault_.kind == IndexFault::Kind::kFilterIntent) {
      return absl::StrCat("the filter intent of transaction ", clue_.txn.value(), on);
    }
    const std::string suffix = fault_.subject.substr(kShardPrefixBytes);
    if (fault_.kind == IndexFault::Kind::kCount) {
      return absl::StrCat("the count of ", suffix[0] == 'n' ? "nodes" : "relationships",
                          suffix.size() > 1 ? " :" : "", suffix.substr(1), on);
    }
    std::optional<v1::ShardIndex> index = IndexAt(position);
    if (!index) index = IndexAt(position - 1);
    const std::string name = IsLabelEntry() ? "the label index"
                             : index        ? absl::StrCat("the index on :", index->label(), "(",
                                                           absl::StrJoin(index->properties(), ", "), ")")
                                            : "an unknown index";
    return absl::StrCat("the entry of node ", clue_.elements.at(0), ", version ",
                        EntryVersion().value(), ", in ", name, on);
  }

  std::string State(size_t position) const {
    if (fault_.kind == IndexFault::Kind::kConstraint) return ConstraintState(position);
    std::optional<std::string> value;
    std::string scan = "as a scan finds";
    past_.WithStoreAt(db_, position, [&](const env::KvReader& store) {
      value = store.Get(fault_.subject).value_or(std::nullopt);
      const std::vector<IndexFault> faults = FaultsOf(store, past_.journal().shards(db_), true);
      if (const IndexFault* wrong = FindSame(faults, fault_)) scan = wrong->violation.message;
    });
    if (fault_.kind == IndexFault::Kind::kCount) {
      if (!past_.ShardAt(db_, clue_.groups[0], position).indexes().counted()) {
        scan = "and the counts are not in use";
      }
      return absl::StrCat(value ? LoadFixed64(value->data()) : 0, ", ",
                          scan.substr(scan.find("but") == scan.npos ? 0 : scan.rfind("but")));
    }
    if (fault_.kind == IndexFault::Kind::kFilterIntent) {
      if (!value) return "absent";
      return scan == "as a scan finds" ? "present, and the transaction is prepared"
                                       : "present, but the transaction is not prepared";
    }
    return absl::StrCat("the entry is ", value ? "present" : "absent", "; ", EntryBasis(position));
  }

 private:
  bool IsLabelEntry() const {
    return fault_.subject[storage::kKeyHeadBytes - 1] == static_cast<char>(Tag::kLabelIndex);
  }

  Timestamp EntryVersion() const {
    absl::string_view rest;
    Timestamp ts;
    return storage::SplitVersionedKey(fault_.subject, &rest, &ts) ? ts : Timestamp();
  }

  std::optional<v1::ShardIndex> IndexAt(size_t position) const {
    uint32_t number = 0;
    ByteReader suffix(absl::ClippedSubstr(fault_.subject, kShardPrefixBytes));
    if (!suffix.Big32(&number)) return std::nullopt;
    const v1::ShardStateRecord state = past_.ShardAt(db_, clue_.groups[0], position);
    for (const v1::ShardIndex& index : state.indexes().indexes()) {
      if (IsLabelEntry() ? index.properties().empty() : index.number() == number) {
        return index;
      }
    }
    return std::nullopt;
  }

  std::string EntryBasis(size_t position) const {
    const std::optional<v1::ShardIndex> index = IndexAt(position);
    const std::string key = storage::NodeKey(ElementId(clue_.elements.at(0)));
    const Version* const version = Stored(past_.VersionsOf(db_, key), EntryVersion(), position);
    const bool stored = version != nullptr && version->ts == EntryVersion();
    return absl::StrCat("the index ",
                        !index           ? "does not exist"
                        : index->built() ? "is built"
                                         : "is being built",
                        "; the version is ", stored ? VersionText(key, version) : "not stored");
  }

  std::string ConstraintState(size_t position) const {
    std::string text = DefinitionState(past_, db_, fault_.subject, position);
    for (const uint64_t id : clue_.elements) {
      const std::string key = storage::NodeKey(ElementId(id));
      absl::StrAppend(
          &text, "; node ", id, " is ",
          VersionText(key, Stored(past_.VersionsOf(db_, key), kMaxTimestamp, position)));
    }
    return text;
  }

  const Past& past_;
  const Db db_;
  const IndexFault& fault_;
  const Clue& clue_;
};

// The maintained digest of a shard and that of its keys, if it maintains one.
std::optional<std::pair<Hash128, Hash128>> DigestsOf(const env::KvReader& store, ShardId shard,
                                                     uint32_t shards) {
  const auto state = shard::GetRecord<v1::ShardStateRecord>(store, "state", shard::StateKey(shard));
  if (!state.ok() || !state->has_value()) return std::nullopt;
  const v1::LiveShard& live = (*state)->live();
  if (!live.has_digest() || live.role().abandoned()) return std::nullopt;
  const shard::ShardMap map = shard::ShardMap::Equal(shards);
  Hash128 sum;
  for (const Tag tag : {Tag::kEdge, Tag::kNode, Tag::kRelationship}) {
    const storage::KeyRange range = storage::LogicalRange(tag, map.Entry(shard).slots.at(0));
    std::string last;
    for (const auto it = store.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
      absl::string_view key;
      Timestamp ts;
      if (!storage::SplitVersionedKey(it->key(), &key, &ts)) continue;
      if (std::exchange(last, std::string(key)) == key) continue;
      if (!live.digest().complete() && key >= live.digest().cursor()) break;
      if (storage::IsTombstone(key, it->value()).value_or(true)) continue;
      std::string bytes;
      PutBytes(&bytes, key);
      absl::StrAppend(&bytes, it->value().substr(1));
      sum.Add(KeyedHash128(graph::kDefaultDigestKey, bytes));
    }
  }
  return std::pair(Hash128{live.digest().high(), live.digest().low()}, sum);
}

// The elements whose newest version the write changes.
std::vector<std::string> ChangesOf(const Past& past, const Write& write) {
  std::vector<std::string> changes;
  for (const auto& [key, versions] : past.keys(write.db)) {
    const Version* const before = Stored(versions, kMaxTimestamp, write.position - 1);
    const Version* const after = Stored(versions, kMaxTimestamp, write.position);
    if (before == after || changes.size() == kKeysListedMax) continue;
    changes.push_back(absl::StrCat("The step changed ", KeyText(key), ": it was ",
                                   VersionText(key, before), ", and is ", VersionText(key, after),
                                   "."));
  }
  return changes;
}

// The longest name of an index or constraint of the run that the message contains.
std::string NamedDefinition(const Inquiry& inquiry) {
  std::string longest;
  for (const Db db : kBothDbs) {
    for (const Write* write : inquiry.past.StateWrites(db, kMetaGroup)) {
      const v1::MetaStateView meta = inquiry.past.MetaAt(db, write->position);
      for (const v1::SchemaIndex& index : meta.schema().indexes()) {
        const std::string& name = index.definition().name();
        const bool named = inquiry.Says("`" + name + "`") || inquiry.Says(" " + name + " ");
        if (named && name.size() > longest.size()) longest = name;
      }
    }
  }
  return longest;
}

// The writes that change the definition's state on the database.
std::vector<const Write*> ChangesOf(const Past& past, Db db, const std::string& name) {
  std::vector<const Write*> changes;
  std::string state = "not defined";
  for (const Write* write : past.StateWrites(db, kMetaGroup)) {
    const std::string next = DefinitionState(past, db, name, write->position);
    if (std::exchange(state, next) != next) changes.push_back(write);
  }
  return changes;
}

}  // namespace

MaybeCause TraceIndexes(const Inquiry& inquiry) {
  const Past& past = inquiry.past;
  const Db db = inquiry.db;
  const uint32_t shards = inquiry.journal.shards(db);
  // A wrong answer can only come from a fault that existed when it was given.
  const uint64_t answered = inquiry.witness.empty() ? 0 : inquiry.AnswerEvent(*inquiry.witness[0]);
  const size_t end = answered == 0 ? kEnd : past.PositionAt(answered);
  std::vector<IndexFault> faults;
  past.WithStoreAt(db, end, [&](const env::KvReader& s) { faults = FaultsOf(s, shards, false); });
  if (faults.empty()) return std::nullopt;
  const auto named = absl::c_find_if(
      faults, [&inquiry](const IndexFault& one) { return inquiry.Says(one.violation.message); });
  const IndexFault& fault = named == faults.end() ? faults.front() : *named;
  const Write* const step = past.FindTurn(db, end, [&](const env::KvReader& store) {
    return FindSame(FaultsOf(store, shards, true), fault) != nullptr;
  });
  if (step == nullptr || step->position == 0) return std::nullopt;
  const FaultSubject subject(past, db, fault);
  Cause cause{subject.Name(step->position),
              {EventBefore(past, *step), subject.State(step->position - 1)},
              inquiry.StepOf(*step),
              subject.State(step->position)};
  inquiry.NoteProposal(*step, &cause);
  return cause;
}

MaybeCause TraceDigest(const Inquiry& inquiry) {
  if (inquiry.clue.groups.empty()) return std::nullopt;
  const Past& past = inquiry.past;
  const Db db = inquiry.db;
  const ShardId shard = inquiry.clue.groups[0];
  const auto is_wrong = [&](const env::KvReader& store) {
    const auto digests = DigestsOf(store, shard, inquiry.journal.shards(db));
    return digests && !(digests->first == digests->second);
  };
  const auto state_at = [&](size_t position) {
    std::string text = "the shard maintains no digest";
    past.WithStoreAt(db, position, [&](const env::KvReader& store) {
      const auto digests = DigestsOf(store, shard, inquiry.journal.shards(db));
      if (!digests) return;
      text = absl::StrCat(digests->first.ToHex(),
                          is_wrong(store) ? ", but its keys give " + digests->second.ToHex()
                                          : ", as its keys give");
    });
    return text;
  };
  bool wrong = false;
  past.WithStoreAt(db, kEnd, [&](const env::KvReader& store) { wrong = is_wrong(store); });
  const Write* const step = wrong ? past.FindTurn(db, kEnd, is_wrong) : nullptr;
  if (step == nullptr || step->position == 0) return std::nullopt;
  return Cause{"the digest that " + GroupText(inquiry.journal, db, shard) + " maintains",
               {EventBefore(past, *step), state_at(step->position - 1)},
               inquiry.StepOf(*step),
               state_at(step->position),
               ChangesOf(past, *step)};
}

MaybeCause TraceDefinition(const Inquiry& inquiry) {
  const std::string name = NamedDefinition(inquiry);
  if (name.empty()) return std::nullopt;
  const Past& past = inquiry.past;
  const auto state_at = [&](size_t position) {
    std::string cluster = DefinitionState(past, Db::kCluster, name, position);
    if (!inquiry.journal.migrates()) return cluster;
    return absl::StrCat(DefinitionState(past, Db::kSource, name, position), " on the source, ",
                        cluster, " on the cluster");
  };
  std::vector<const Write*> changes = ChangesOf(past, Db::kCluster, name);
  for (const Write* write : ChangesOf(past, Db::kSource, name)) changes.push_back(write);
  absl::c_sort(changes, [](const Write* a, const Write* b) { return a->position < b->position; });
  const auto defined = [&](Db db) {
    return DefinitionState(past, db, name, kEnd) != "not defined";
  };
  // A file or a switch should have brought the other side's definitions along.
  const Write* const handover = inquiry.Says("a file") ? nullptr : LastHandover(inquiry);
  const bool differs = handover != nullptr && defined(Db::kCluster) != defined(Db::kSource);
  if (differs && handover->position > changes.back()->position) changes.push_back(handover);
  const Write& step = *changes.back();
  Cause cause{
      absl::StrCat("the definition `", name, "`"),
      {changes.size() > 1 ? changes[changes.size() - 2]->event : 0, state_at(step.position - 1)},
      inquiry.StepOf(step),
      state_at(&step == handover ? kEnd : step.position)};
  cause.proven = differs && &step == handover;
  if (cause.proven)
    cause.notes = {"The step completed the transfer without this definition's change."};
  inquiry.NoteProposal(step, &cause);
  return cause;
}

}  // namespace graphdb::sim::cause
