#include "core/cluster/control/schema_store.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/cluster/control/version_gate.h"
#include "core/graph/schema_rules.h"
#include "core/shard/large_schema.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::cluster::schema {

uint32_t VersionFor(const std::vector<graph::IndexDefinition>& definitions) {
  if (graph::HasWideVectorIndex(definitions))
    return shard::VersionWith(&shard::Features::wide_vector_indexes);
  if (definitions.size() > graph::kEarlyIndexesMax)
    return shard::VersionWith(&shard::Features::large_schemas);
  if (graph::HasLaterAnalyzer(definitions))
    return shard::VersionWith(&shard::Features::later_analyzers);
  return graph::AreBasic(definitions) ? shard::VersionWith(&shard::Features::indexes)
                                      : shard::VersionWith(&shard::Features::index_kinds);
}

Task<absl::StatusOr<v1::MetaStateView>> AwaitIndexVersion(const control::Context& context,
                                                          uint32_t needed) {
  const char* subject = "these kinds of indexes and constraints need";
  if (needed == shard::VersionWith(&shard::Features::indexes))
    subject = "indexes and constraints need";
  if (needed == shard::VersionWith(&shard::Features::later_analyzers))
    subject = "a full-text index with analyzer version 2 needs";
  if (needed == shard::VersionWith(&shard::Features::wide_vector_indexes)) {
    subject =
        "a list of more than 256 definitions or a vector index with several labels or with "
        "properties for filters needs";
  }
  return control::AwaitClusterVersion(context, subject, needed);
}

Task<absl::StatusOr<v1::Schema>> Update(const control::Context& context, Edit edit,
                                        std::optional<v1::IndexScope> scope) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await context.MetaState(scope));
  for (;;) {  // each round ends the loop, awaits the version, or follows a change of the schema
    v1::MetaRequest request;
    v1::Schema& next = *request.mutable_put_schema()->mutable_schema();
    next = Successor(meta.schema());
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool changed, edit(&next));
    if (!changed) co_return meta.schema();
    if (!shard::FeaturesOf(meta).indexes) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(
          meta, co_await AwaitIndexVersion(context, shard::VersionWith(&shard::Features::indexes)));
      continue;
    }
    std::sort(next.mutable_indexes()->begin(), next.mutable_indexes()->end(),
              [](const v1::SchemaIndex& a, const v1::SchemaIndex& b) {
                return a.definition().name() < b.definition().name();
              });
    if (next.has_large()) {
      v1::PutSchema change = shard::Difference(meta.schema(), std::move(next));
      *request.mutable_put_schema() = std::move(change);
    }
    if (scope.has_value()) *request.mutable_scope() = *scope;
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaResponse response,
                                co_await context.router.AskMeta(std::move(request)));
    meta = std::move(*response.mutable_state());
  }
}

v1::IndexScope ScopeOf(const std::string& name, const std::optional<std::string>& label) {
  v1::IndexScope scope;
  scope.add_names(name);
  if (label.has_value()) scope.add_labels(*label);
  return scope;
}

v1::IndexScope ScopeOfUniqueness() {
  v1::IndexScope scope;
  scope.set_unique(true);
  return scope;
}

size_t IndexesMax(shard::Features features) {
  return features.large_schemas ? graph::kIndexesMax : graph::kEarlyIndexesMax;
}

absl::Status CheckRoom(const v1::Schema& schema, const v1::IndexDefinition& added,
                       shard::Features features) {
  const v1::LargeSchema size = schema.has_large() ? schema.large() : shard::SummaryOf(schema);
  if (size.count() >= IndexesMax(features)) {
    return absl::ResourceExhaustedError(absl::StrCat(
        "limit schema.indexes_max (", IndexesMax(features), ") is exceeded",
        features.large_schemas ? "" : "; more indexes and constraints need cluster version 11"));
  }
  return graph::CheckSchemaBytes(size.count() + 1, size.bytes() + added.ByteSizeLong());
}

v1::Schema Successor(v1::Schema schema) {
  schema.set_revision(schema.revision() + 1);
  return schema;
}

Task<absl::Status> Offer(const control::Context& context, v1::Schema next) {
  v1::MetaRequest request;
  *request.mutable_put_schema()->mutable_schema() = std::move(next);
  co_return (co_await context.router.AskMeta(std::move(request))).status();
}

Task<absl::StatusOr<control::ControlReplies>> Publish(const control::Context& context,
                                                      v1::Schema schema) {
  v1::ShardControl control;
  *control.mutable_schema() = std::move(schema);
  control.mutable_schema()->clear_requests();
  if (!control.schema().has_large())
    co_return co_await control::ControlAll(context, std::move(control));
  control.set_brief(true);
  shard::KeepRecentDefinitions(control.mutable_schema());
  GRAPHDB_CO_ASSIGN_OR_RETURN(control::ControlReplies replies,
                              co_await control::ControlAll(context, control));
  if (!control::AnyRefused(replies)) co_return replies;
  GRAPHDB_COVER("schema.published_whole");
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await context.MetaState());
  *control.mutable_schema() = std::move(*meta.mutable_schema());
  control.mutable_schema()->clear_requests();
  co_return co_await control::ControlAll(context, std::move(control));
}

const v1::SchemaIndex* FindIndex(const v1::Schema& schema, absl::string_view name) {
  for (const v1::SchemaIndex& index : schema.indexes()) {
    if (index.definition().name() == name) return &index;
  }
  return nullptr;
}

void RemoveIndex(const std::string& name, v1::Schema* schema) {
  const v1::SchemaIndex* const index = FindIndex(*schema, name);
  for (v1::KeySet& set : *schema->mutable_key_sets()) {
    if (index != nullptr && index->definition().unique() && !index->definition().relationships() &&
        index->definition().label() == set.label() &&
        absl::c_equal(index->definition().properties(), set.properties())) {
      set.set_retired(true);
    }
  }
  auto& indexes = *schema->mutable_indexes();
  indexes.erase(std::remove_if(indexes.begin(), indexes.end(),
                               [&](const auto& one) { return one.definition().name() == name; }),
                indexes.end());
}

bool RetireKeySets(v1::Schema* schema, const std::set<uint64_t>& kept) {
  bool changed = false;
  for (v1::KeySet& set : *schema->mutable_key_sets()) {
    if (kept.contains(set.generation()) && txn::FindConstraint(*schema, set) != nullptr) continue;
    changed = changed || !set.retired();
    set.set_retired(true);
  }
  for (v1::SchemaIndex& index : *schema->mutable_indexes()) {
    changed = changed || index.has_duplicates();
    index.clear_has_duplicates();
  }
  return changed;
}

Task<absl::Status> RetireKeySets(const control::Context& context) {
  const Edit retire = [](v1::Schema* next) { return RetireKeySets(next); };
  co_return (co_await Update(context, retire)).status();
}

}  // namespace graphdb::cluster::schema
