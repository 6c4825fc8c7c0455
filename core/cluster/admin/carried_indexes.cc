#include "core/cluster/admin/carried_indexes.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/admin/delta_keys.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/control/schema_store.h"
#include "core/graph/schema_rules.h"

namespace graphdb::cluster::admin {
namespace {

using Definitions = std::vector<graph::IndexDefinition>;

// Empty if `own` can exist beside the definitions and the data of the file.
std::string WhyItCannotStay(const graph::IndexDefinition& own, const Definitions& file) {
  bool vouched = !own.is_constraint() || GRAPHDB_MUTANT("rule-M6.own-constraint");
  for (graph::IndexDefinition other : file) {
    if (other.name == own.name) return absl::StrCat("but the file has ", graph::Describe(other));
    other.name = own.name;
    vouched |= other == own;
  }
  return vouched ? "" : "which the file's data might violate";
}

}  // namespace

absl::Status CheckOwnIndexes(const v1::MetaStateView& meta, const v1::IndexDefinitions& file) {
  const Definitions theirs = schema::FromProto(file);
  const Definitions own = graph::Without(schema::OwnIndexes(meta), theirs);
  for (const graph::IndexDefinition& one : own) {
    const std::string why = WhyItCannotStay(one, theirs);
    if (why.empty()) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("this cluster has its own ", graph::Describe(one), ", ", why,
                     "; remove it with DROP ", one.is_constraint() ? "CONSTRAINT" : "INDEX",
                     " and create it after the import; nothing was changed"));
  }
  // A file with more definitions than the version allows waits for the next one.
  const size_t most =
      schema::IndexesMax({std::max(meta.cluster_version(), schema::VersionFor(theirs))});
  if (own.size() + theirs.size() <= most) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the file has ", theirs.size(), " indexes and constraints and this cluster ", own.size(),
      " of its own, which exceeds schema.indexes_max (", most, "); nothing was changed"));
}

// CheckOwnIndexes has passed while writes were stopped, so only a definition whose CREATE was never
// acknowledged can be left out here.
Definitions IndexesAfterImport(const v1::MetaStateView& meta) {
  const Definitions theirs = schema::FromProto(meta.copy().next_indexes());
  Definitions all = theirs;
  for (graph::IndexDefinition& own : schema::OwnIndexes(meta)) {
    if (all.size() < schema::IndexesMax(shard::FeaturesOf(meta)) &&
        WhyItCannotStay(own, theirs).empty()) {
      all.push_back(std::move(own));
    }
  }
  std::sort(all.begin(), all.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  return all;
}

Task<absl::Status> AdoptImportedIndexes(const control::Context& context, v1::CopyState copy) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::set<uint64_t> kept,
                              co_await UpdateUniqueKeys(context, copy));
  const bool replaces = copy.has_next_indexes() && !copy.aborted();
  for (;;) {  // repeats only after a change of the schema
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
    if (meta.copy().revision() != copy.revision()) co_return absl::OkStatus();
    v1::Schema next = schema::Successor(meta.schema());
    if (replaces ? schema::Replace(IndexesAfterImport(meta), &next, kept)
                 : schema::RetireKeySets(&next, kept)) {
      if (replaces) GRAPHDB_COVER("cluster.import_changes_indexes");
      GRAPHDB_CO_RETURN_IF_ERROR(co_await schema::Offer(context, std::move(next)));
      continue;
    }
    // A shard may vouch for a retired set until it has this revision.
    const bool concerns_shards = replaces || !meta.schema().key_sets().empty();
    if (meta.schema().revision() == 0 || !concerns_shards) co_return absl::OkStatus();
    co_return (co_await schema::Publish(context, meta.schema())).status();
  }
}

}  // namespace graphdb::cluster::admin
