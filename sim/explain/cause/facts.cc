#include "sim/explain/cause/facts.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/shard/records.h"
#include "core/storage/mvcc.h"
#include "google/protobuf/text_format.h"
#include "proto/live.pb.h"
#include "sim/explain/brief.h"
#include "sim/explain/cause/wording.h"
#include "sim/explain/story.h"
#include "sim/oracles/key_text.h"

namespace graphdb::sim::cause {
namespace {

using google::protobuf::FieldDescriptor;
using Proto = google::protobuf::Message;
using Kind = Fact::Kind;

// The values of a state record by their paths, such as "live.role.epoch". An item of a list is a
// key with an empty value, so that its position does not matter.
using Fields = std::map<std::string, std::string>;

void Flatten(const Proto& root, const std::string& root_path, Fields* fields) {
  std::vector<std::pair<const Proto*, std::string>> open = {{&root, root_path}};
  while (!open.empty()) {
    const auto [message, prefix] = open.back();
    open.pop_back();
    const google::protobuf::Reflection& reflection = *message->GetReflection();
    std::vector<const FieldDescriptor*> present;
    reflection.ListFields(*message, &present);
    for (const FieldDescriptor* field : present) {
      const std::string path = absl::StrCat(prefix, field->name());
      const bool nested = field->type() == FieldDescriptor::TYPE_MESSAGE;
      if (field->is_repeated()) {
        for (int i = 0; nested && i < reflection.FieldSize(*message, field); ++i) {
          const Proto& item = reflection.GetRepeatedMessage(*message, field, i);
          fields->emplace(Brief(absl::StrCat(path, " { ", item.ShortDebugString(), " }")), "");
        }
      } else if (nested) {
        open.emplace_back(&reflection.GetMessage(*message, field), path + ".");
      } else if (field->type() != FieldDescriptor::TYPE_BYTES) {
        google::protobuf::TextFormat::PrintFieldValueToString(*message, field, -1,
                                                              &(*fields)[path]);
      }
    }
  }
}

Fields FieldsOf(ShardId group, absl::string_view record) {
  v1::ShardStateRecord shard;
  v1::MetaStateView meta;
  v1::LiveState migration;
  Proto* const state = group == kMetaGroup ? static_cast<Proto*>(&meta) : &shard;
  Fields fields;
  if (!shard::ParseRecord("state", record, state).ok()) return fields;
  shard.clear_prepared();  // The entries themselves say what is prepared.
  Flatten(*state, "", &fields);
  if (migration.ParseFromString(meta.live().state())) Flatten(migration, "migration.", &fields);
  return fields;
}

bool IsTimestamp(absl::string_view path) {
  constexpr absl::string_view kEnds[] = {"timestamp",    "through", "read_floor",
                                         "dedupe_floor", "closed",  "_below"};
  return absl::c_any_of(kEnds, [path](absl::string_view end) { return absl::EndsWith(path, end); });
}

void AddStateChanges(const Fields& before, const Fields& after, Fact* fact) {
  for (const auto& [path, value] : after) {
    const auto old = before.find(path);
    const bool fresh = old == before.end();
    if (!fresh && old->second == value) continue;
    Fact::Part part{value.empty() ? "adds " + path
                                  : absl::StrCat("sets ", path, fresh ? "" : " from " + old->second,
                                                 " to ", value)};
    const bool passes = IsTimestamp(path) &&
                        absl::SimpleAtoi(fresh ? "0" : old->second, &part.above) &&
                        absl::SimpleAtoi(value, &part.through);
    if (!passes) part.through = 0;
    fact->parts.push_back(std::move(part));
  }
  for (const auto& [path, value] : before) {
    if (!after.contains(path)) fact->parts.push_back({"removes " + path});
  }
}

// Versions and the records of requests. The other keys are derived from these or from the entry.
void AddOperation(ShardId group, const env::KvBatch::Op& op, Fact* fact) {
  if (op.kind == env::KvBatch::Kind::kDeleteRange) return;
  const bool put = op.kind == env::KvBatch::Kind::kPut;
  const bool fence = shard::FenceAgeRange(group).Contains(op.key);
  absl::string_view key;
  Timestamp ts;
  if (fence || shard::DedupeAgeRange(group).Contains(op.key)) {
    const shard::RequestAge age = shard::ParseAgeKey(op.key).value_or(shard::RequestAge());
    fact->parts.push_back(
        {absl::StrCat(put ? "stores" : "drops", fence ? " the retry fence" : " the result",
                      " of request ", age.sequence, " of session ", age.session)});
  } else if (storage::SplitVersionedKey(op.key, &key, &ts) && storage::ParseLogicalKey(key).ok()) {
    fact->kind = Kind::kData;
    if (put) fact->newest = std::max(fact->newest, ts);
    fact->parts.push_back(
        {put ? absl::StrCat(KeyInWords(key), " is ", ValueInWords(op.key, op.value))
             : absl::StrCat("removes the version of ", KeyInWords(key), " at timestamp ",
                            ts.value())});
  }
}

Fact FactOf(const Journal& journal, const Write& write, Fields* state) {
  Fact fact{write.first ? Kind::kState : Kind::kReplica,
            write.at,
            ActorOf(journal, write.db, write.node),
            {{WriteText(journal, write)}}};
  if (!write.first) return fact;
  for (const env::KvBatch::Op& op : write.batch.ops()) {
    AddOperation(write.group, op, &fact);
    if (op.key != shard::StateKey(write.group)) continue;
    const Fields before = std::exchange(*state, FieldsOf(write.group, op.value));
    AddStateChanges(before, *state, &fact);
  }
  const raft::Entry* const entry = journal.EntryOf(write);
  v1::ShardCommand command;
  if (entry == nullptr || entry->kind != raft::EntryKind::kNormal || write.group == kMetaGroup ||
      !command.ParseFromString(entry->data))
    return fact;
  if (command.has_prepare() || command.has_resolve() || command.has_finish())
    fact.kind = Kind::kData;
  for (const v1::RetryRecord& retry : command.control().apply_copy().retries()) {
    fact.parts.push_back(
        {absl::StrCat("carries request ", retry.sequence(), " of session ", retry.session())});
  }
  return fact;
}

Fact FactOf(const Journal& journal, const ReplicaState& state) {
  const ActorId node = ActorOf(journal, state.db, state.node);
  std::string text = absl::StrCat(ActorName(node),
                                  state.deleted ? " deletes its replica of "
                                  : state.leads ? " leads "
                                                : " has a replica of ",
                                  GroupText(journal, state.db, state.group), " in term ",
                                  state.term.value(), " with ", ConfigText(state.config));
  return {Kind::kReplica, state.at, node, {{std::move(text)}}};
}

// The name of a piece ends with "/KIND-FROM-TO-TIME", and that of a part adds ".NUMBER".
Fact FactOf(const ObjectChange& object) {
  const std::string name = object.name.substr(object.name.rfind('/') + 1);
  const std::vector<absl::string_view> fields = absl::StrSplit(name, absl::ByAnyChar("-."));
  Fact::Part part{name};
  if (fields.size() >= 4 && absl::SimpleAtoi(fields[1], &part.above) &&
      absl::SimpleAtoi(fields[2], &part.through)) {
    part.text = absl::StrCat(fields.size() > 4 ? "a part of " : "", "the ", fields[0],
                             " piece above ", part.above, " through timestamp ", part.through);
    if (fields[0] == "full") part.above = part.through;
  }
  part.text.insert(0, object.stored ? "the backup stores " : "the backup removes ");
  return {Kind::kObject, object.at, kWorldActor, {part}};
}

}  // namespace

std::vector<Fact> ListFacts(const Journal& journal, const Recording& recording) {
  std::vector<Fact> facts;
  std::map<std::pair<Db, ShardId>, Fields> states;
  for (const Write& write : journal.writes()) {
    if (write.first || write.kind == Write::Kind::kInstalled || write.kind == Write::Kind::kOther) {
      facts.push_back(FactOf(journal, write, &states[{write.db, write.group}]));
    }
  }
  for (const ReplicaState& state : journal.replicas()) facts.push_back(FactOf(journal, state));
  for (const ObjectChange& object : journal.objects()) facts.push_back(FactOf(object));
  for (const RecordedOp& op : recording.ops()) {
    // The story finds the requests that address elements by their ids.
    if (absl::StartsWith(op.text, "ops {")) continue;
    facts.push_back({Kind::kRequest,
                     op.invoked,
                     op.client,
                     {{absl::StrCat(ActorName(op.client), " sends: ", Brief(op.text))}}});
  }
  for (const RecordedMark& mark : journal.remarks()) {
    const Kind kind = mark.kind == TraceEvent::Kind::kProbe ? Kind::kProbe
                      : mark.kind == TraceEvent::Kind::kLog ? Kind::kLine
                                                            : Kind::kRequest;
    // These lines repeat faults, steps, requests and elections, which the story has already.
    const bool repeats = !(IsNodeActor(mark.actor) || IsSourceActor(mark.actor)) ||
                         absl::StrContains(mark.text, "world: ") ||
                         absl::StrContains(mark.text, ": leads term ");
    if ((kind == Kind::kLine && repeats) || absl::StartsWith(mark.text, "at ")) continue;
    facts.push_back({kind, mark.at, mark.actor, {{DescribeMark(mark)}}});
  }
  return facts;
}

}  // namespace graphdb::sim::cause
