#include "core/shard/large_schema.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/records.h"

namespace graphdb::shard {
namespace {

constexpr Threshold kSmallSchemaIndexes{"small-schema-indexes", 32};
constexpr Threshold kRecentDefinitions{"recent-definitions", 8};

using NameSet = std::set<absl::string_view>;

std::string DefinitionKey(ShardId group, absl::string_view name) {
  return storage::ShardKey(storage::Tag::kShardMeta, group, absl::StrCat("definition/", name));
}

NameSet RecentNames(const v1::Schema& schema) {
  NameSet names;
  for (const v1::LargeSchema::Change& change : schema.large().recent()) names.insert(change.name());
  return names;
}

template <typename Predicate>
void RemoveDefinitionsIf(v1::Schema* schema, Predicate predicate) {
  auto& all = *schema->mutable_indexes();
  all.erase(std::remove_if(all.begin(), all.end(), predicate), all.end());
}

// The position of the first definition whose name is not below `name`.
int PositionOfName(const v1::Schema& whole, const std::string& name) {
  const auto is_before = [&name](const v1::SchemaIndex& index) {
    return index.definition().name() < name;
  };
  const auto& all = whole.indexes();
  return static_cast<int>(absl::c_partition_point(all, is_before) - all.begin());
}

bool HasNameAt(const v1::Schema& whole, int at, const std::string& name) {
  return at < whole.indexes_size() && whole.indexes(at).definition().name() == name;
}

}  // namespace

bool IsLarge(const v1::Schema& schema) {
  return schema.has_large() || static_cast<size_t>(schema.indexes_size()) > kSmallSchemaIndexes();
}

absl::Status LoadAllDefinitions(const env::KvReader& reader, ShardId group, v1::Schema* schema) {
  if (!schema->partial()) return absl::OkStatus();
  schema->clear_indexes();
  schema->clear_partial();
  const storage::KeyRange range = storage::PrefixRange(DefinitionKey(group, ""));
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(range.begin, range.end);
  for (; it->Valid(); it->Next()) {
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("definition", it->value(), schema->add_indexes()));
  }
  return it->status();
}

absl::Status LoadRecentDefinitions(const env::KvReader& reader, ShardId group, v1::Schema* schema) {
  for (const absl::string_view name : RecentNames(*schema)) {
    GRAPHDB_RETURN_IF_ERROR(LoadDefinition(reader, group, std::string(name), schema));
  }
  return absl::OkStatus();
}

absl::Status LoadDefinition(const env::KvReader& reader, ShardId group, const std::string& name,
                            v1::Schema* schema) {
  const auto is_it = [&name](const v1::SchemaIndex& one) {
    return one.definition().name() == name;
  };
  if (!schema->partial() || absl::c_any_of(schema->indexes(), is_it)) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(
      auto stored, GetRecord<v1::SchemaIndex>(reader, "definition", DefinitionKey(group, name)));
  if (stored.has_value()) *schema->add_indexes() = *std::move(stored);
  return absl::OkStatus();
}

const v1::SchemaIndex* FindInWhole(const v1::Schema& whole, const std::string& name) {
  const int at = PositionOfName(whole, name);
  return HasNameAt(whole, at, name) ? &whole.indexes(at) : nullptr;
}

void KeepRecentDefinitions(v1::Schema* schema) {
  GRAPHDB_CHECK(schema->has_large());
  const NameSet recent = RecentNames(*schema);
  RemoveDefinitionsIf(schema, [&recent](const v1::SchemaIndex& index) {
    return !recent.contains(index.definition().name());
  });
  schema->set_partial(true);
}

void AddExcerpt(const v1::Schema& whole, const v1::IndexScope& scope, v1::Schema* head) {
  GRAPHDB_CHECK(!whole.partial() && head->partial() && head->indexes().empty());
  NameSet labels(scope.labels().begin(), scope.labels().end());
  for (const std::string& name : scope.names()) {
    const v1::SchemaIndex* const named = FindInWhole(whole, name);
    if (named != nullptr) labels.insert(named->definition().label());
  }
  std::vector<const v1::SchemaIndex*> recent;
  for (const v1::LargeSchema::Change& change : whole.large().recent()) {
    recent.push_back(FindInWhole(whole, change.name()));
  }
  for (const v1::SchemaIndex& index : whole.indexes()) {
    if (absl::c_linear_search(recent, &index) || (scope.unique() && index.definition().unique()) ||
        labels.contains(index.definition().label())) {
      *head->add_indexes() = index;
    }
  }
}

v1::PutSchema Difference(const v1::Schema& before, v1::Schema next) {
  std::map<absl::string_view, const v1::SchemaIndex*> earlier;
  for (const v1::SchemaIndex& index : before.indexes()) earlier[index.definition().name()] = &index;
  RemoveDefinitionsIf(&next, [&earlier](const v1::SchemaIndex& index) {
    const auto known = earlier.extract(index.definition().name());
    return !known.empty() && known.mapped()->SerializeAsString() == index.SerializeAsString();
  });
  v1::PutSchema change;
  for (const auto& [name, index] : earlier) change.add_dropped(std::string(name));
  next.set_partial(true);
  *change.mutable_schema() = std::move(next);
  return change;
}

void MergeDifference(const v1::PutSchema& change, v1::Schema* whole) {
  auto& all = *whole->mutable_indexes();
  for (const std::string& name : change.dropped()) {
    const int at = PositionOfName(*whole, name);
    if (HasNameAt(*whole, at, name)) all.DeleteSubrange(at, 1);
  }
  for (const v1::SchemaIndex& index : change.schema().indexes()) {
    const int at = PositionOfName(*whole, index.definition().name());
    if (!HasNameAt(*whole, at, index.definition().name())) {
      all.Add();
      std::rotate(all.pointer_begin() + at, all.pointer_end() - 1, all.pointer_end());
    }
    all[at] = index;
  }
  GRAPHDB_CHECK_SIM(absl::c_adjacent_find(all, [](const auto& a, const auto& b) {
                      return a.definition().name() >= b.definition().name();
                    }) == all.end());
}

void StoreDifference(ShardId group, const v1::PutSchema& change, env::KvBatch* batch) {
  for (const std::string& name : change.dropped()) batch->Delete(DefinitionKey(group, name));
  for (const v1::SchemaIndex& index : change.schema().indexes()) {
    batch->Put(DefinitionKey(group, index.definition().name()), EncodeRecord(index));
  }
}

absl::Status NoteDifference(const env::KvReader& reader, const v1::PutSchema& change,
                            v1::LargeSchema* summary) {
  std::vector<std::string> names(change.dropped().begin(), change.dropped().end());
  for (const v1::SchemaIndex& index : change.schema().indexes()) {
    names.push_back(index.definition().name());
    summary->set_count(summary->count() + 1);
    summary->set_bytes(summary->bytes() + index.definition().ByteSizeLong());
  }
  for (std::string& name : names) {
    GRAPHDB_ASSIGN_OR_RETURN(
        const auto replaced,
        GetRecord<v1::SchemaIndex>(reader, "definition", DefinitionKey(kMetaGroup, name)));
    if (replaced.has_value()) {
      summary->set_count(summary->count() - 1);
      summary->set_bytes(summary->bytes() - replaced->definition().ByteSizeLong());
    }
    v1::LargeSchema::Change* const recent = summary->add_recent();
    recent->set_revision(change.schema().revision());
    recent->set_name(std::move(name));
  }
  const int excess = summary->recent_size() - static_cast<int>(kRecentDefinitions());
  if (excess <= 0) return absl::OkStatus();
  summary->set_recent_from(summary->recent(excess - 1).revision());
  summary->mutable_recent()->DeleteSubrange(0, excess);
  return absl::OkStatus();
}

v1::LargeSchema SummaryOf(const v1::Schema& whole) {
  GRAPHDB_CHECK(!whole.partial());
  v1::LargeSchema summary;
  summary.set_recent_from(whole.revision());
  summary.set_count(static_cast<uint32_t>(whole.indexes_size()));
  for (const v1::SchemaIndex& index : whole.indexes()) {
    summary.set_bytes(summary.bytes() + index.definition().ByteSizeLong());
  }
  return summary;
}

}  // namespace graphdb::shard
