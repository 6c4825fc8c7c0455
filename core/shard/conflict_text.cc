#include "core/shard/conflict_text.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/shard/index/elements.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {
namespace {

constexpr size_t kNamesInConflictMax = 3;
constexpr size_t kSharedKeysTestedMax = 64;  // of the writes, and of the reads

std::optional<graph::Node> ElementAsOf(const env::KvReader& reader, const std::string& key,
                                       Timestamp ts) {
  if (!storage::IsElementKey(key)) return std::nullopt;
  const auto version = storage::ReadAt(reader, key, ts).value_or(std::nullopt);
  if (!version.has_value() || version->tombstone) return std::nullopt;
  absl::StatusOr<graph::Node> element = DecodeElement(key, version->value);
  return element.ok() ? std::optional(*std::move(element)) : std::nullopt;
}

std::string SubjectOfConflict(const std::string& key, const std::optional<graph::Node>& element) {
  if (IsEdgeKey(key)) {
    const auto edge = storage::ParseLogicalKey(key).value_or(storage::LogicalKey());
    return absl::StrCat("relationship ", edge.relationship.value(), " (:", edge.type, ")");
  }
  std::string name = storage::DescribeForUsers(key);
  if (!element.has_value() || element->labels.empty()) return name;
  return absl::StrCat(name, " (:", absl::StrJoin(element->labels, ":"), ")");
}

std::string JoinFirstNames(const std::set<std::string>& names) {
  std::vector<std::string> first(names.begin(), names.end());
  first.resize(std::min(first.size(), kNamesInConflictMax));
  return absl::StrCat(absl::StrJoin(first, ", "), first.size() < names.size() ? " and others" : "");
}

std::set<std::string> DifferingProperties(const graph::PropertyMap& a,
                                          const graph::PropertyMap& b) {
  std::set<std::string> names;
  for (const auto& [name, value] : a) {
    const auto other = b.find(name);
    if (other == b.end() || other->second != value) names.insert(absl::StrCat("`", name, "`"));
  }
  for (const auto& [name, value] : b) {
    if (!a.contains(name)) names.insert(absl::StrCat("`", name, "`"));
  }
  return names;
}

}  // namespace

std::string DescribeChange(const env::KvReader& reader, const std::string& key,
                           Timestamp start_ts) {
  const std::optional<graph::Node> before = ElementAsOf(reader, key, start_ts);
  const std::optional<graph::Node> now = ElementAsOf(reader, key, kMaxTimestamp);
  std::string verb = "changed ";
  if (before.has_value() != now.has_value()) verb = now.has_value() ? "created " : "deleted ";
  if (before.has_value() && now.has_value()) {
    const std::set<std::string> names = DifferingProperties(before->properties, now->properties);
    if (!names.empty()) absl::StrAppend(&verb, JoinFirstNames(names), " of ");
  }
  return absl::StrCat("another transaction has ", verb,
                      SubjectOfConflict(key, before.has_value() ? before : now));
}

std::string DescribeChangedSearch(const NodeFilters& filters) {
  std::set<std::string> searches;
  for (const v1::NodeFilter& filter : filters) {
    std::string search = filter.label().empty() ? "all nodes" : ":" + filter.label();
    if (!filter.properties().empty()) {
      absl::StrAppend(&search, " by `", absl::StrJoin(filter.properties(), "` and `"), "`");
    }
    searches.insert(std::move(search));
  }
  return absl::StrCat("another transaction has changed the result of ",
                      searches.size() == 1 ? "the search" : "one of the searches", " for ",
                      JoinFirstNames(searches));
}

std::string FindSharedKey(const env::KvReader& reader, const Touched& touched, Timestamp rival) {
  const auto is_written = [&](const std::string& key) {
    const auto intent =
        GetRecord<v1::WriteIntentRecord>(reader, "write intent", WriteIntentKey(key))
            .value_or(std::nullopt);
    return intent.has_value() && intent->start_ts() == rival.value();
  };
  for (size_t i = 0; i < std::min(touched.writes.size(), kSharedKeysTestedMax); ++i) {
    const std::string& key = touched.writes[i]->key();
    if (is_written(key)) return key;
    if (reader.Get(ReadIntentKey(key, rival)).value_or(std::nullopt).has_value()) return key;
  }
  for (size_t i = 0; i < std::min(touched.reads.size(), kSharedKeysTestedMax); ++i) {
    if (is_written(touched.reads[i])) return touched.reads[i];
  }
  return {};
}

std::string DescribeIntent(const env::KvReader& reader, const std::string& key) {
  return absl::StrCat("another transaction is committing and uses ",
                      key.empty()
                          ? "the same data"
                          : SubjectOfConflict(key, ElementAsOf(reader, key, kMaxTimestamp)));
}

}  // namespace graphdb::shard
