#include "sim/model/version_history.h"

#include "absl/strings/str_cat.h"
#include "core/graph/codec.h"
#include "core/graph/proto_convert.h"
#include "core/shard/import_target.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::sim {

void VersionHistory::AddEngine(const env::KvReader& engine) {
  for (const storage::KeyRange& range : shard::VersionRanges(storage::SlotSet::All())) {
    for (const auto it = engine.Iterate(range.begin, range.end); it->Valid(); it->Next())
      Add(it->key(), it->value());
  }
}

void VersionHistory::Add(absl::string_view versioned_key, absl::string_view value) {
  absl::string_view logical;
  Timestamp at;
  if (!storage::SplitVersionedKey(versioned_key, &logical, &at)) return;
  const absl::StatusOr<storage::LogicalKey> key = storage::ParseLogicalKey(logical);
  if (!key.ok()) return;
  if (key->tag != storage::Tag::kNode && !(key->tag == storage::Tag::kEdge && key->outgoing))
    return;
  std::optional<std::string>& record = versions_[std::string(logical)][at];
  if (!storage::IsTombstone(versioned_key, value).value_or(true)) record.emplace(value.substr(1));
}

VersionHistory::State VersionHistory::At(Timestamp at) const {
  State state;
  for (const auto& [key, versions] : versions_) {
    auto newest = versions.upper_bound(at);
    if (newest == versions.begin() || !(--newest)->second.has_value()) continue;
    state.emplace_hint(state.end(), key, Version{newest->first, newest->second});
  }
  return state;
}

std::map<Timestamp, VersionHistory::State> VersionHistory::Commits(Timestamp above,
                                                                   Timestamp through) const {
  std::map<Timestamp, State> commits;
  for (const auto& [key, versions] : versions_) {
    for (const auto& [at, record] : versions) {
      if (at > above && at <= through) commits[at][key] = {at, record};
    }
  }
  return commits;
}

std::optional<std::string> VersionHistory::RecordBefore(const std::string& key,
                                                        Timestamp at) const {
  const auto versions = versions_.find(key);
  if (versions == versions_.end()) return std::nullopt;
  auto earlier = versions->second.lower_bound(at);
  return earlier == versions->second.begin() ? std::nullopt : (--earlier)->second;
}

MaybeViolation CompareStates(absl::string_view oracle, absl::string_view subject,
                             const VersionHistory::State& found,
                             const VersionHistory::State& expected) {
  const auto differs = [&](const std::string& key) {
    const auto text = [&key](const VersionHistory::State& state) -> std::string {
      if (!state.contains(key)) return "none";
      return absl::StrCat("the version of timestamp ", state.at(key).at.value());
    };
    return Mismatch(
        oracle, absl::StrCat(subject, ": ", storage::DescribeForUsers(key)), text(expected),
        text(found) == text(expected) ? "other contents at that timestamp" : text(found));
  };
  for (const auto& [key, version] : expected) {
    if (!found.contains(key) || found.at(key) != version) return differs(key);
  }
  for (const auto& [key, version] : found) {
    if (!expected.contains(key)) return differs(key);
  }
  return std::nullopt;
}

v1::ElementChange ElementOf(const std::string& key, const VersionHistory::Version& version) {
  const storage::LogicalKey parts = storage::ParseLogicalKey(key).value();
  v1::ElementChange change;
  change.set_deleted(!version.record.has_value());
  if (parts.tag == storage::Tag::kNode) {
    graph::Node node{parts.node, {}, {}};
    if (version.record) node = graph::DecodeNode(parts.node, *version.record).value();
    graph::ToProto(node, change.mutable_node());
    return change;
  }
  graph::Relationship edge{parts.relationship, parts.type, parts.node, parts.other, {}};
  if (version.record)
    edge.properties = graph::DecodeRelationshipProperties(*version.record).value();
  graph::ToProto(edge, change.mutable_relationship());
  return change;
}

}  // namespace graphdb::sim
