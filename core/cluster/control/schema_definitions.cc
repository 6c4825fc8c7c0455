#include "core/cluster/control/schema_definitions.h"

#include <map>

#include "core/base/hash128.h"
#include "core/base/mutant.h"
#include "core/cluster/control/schema_store.h"
#include "core/graph/schema_rules.h"

namespace graphdb::cluster::schema {
namespace {

class DefinitionsByName {
 public:
  explicit DefinitionsByName(const v1::Schema& schema) {
    for (const v1::SchemaIndex& one : schema.indexes()) all_.emplace(one.definition().name(), &one);
  }

  const v1::SchemaIndex* Find(absl::string_view name) const {
    const auto found = all_.find(name);
    return found == all_.end() ? nullptr : found->second;
  }

 private:
  std::map<absl::string_view, const v1::SchemaIndex*> all_;
};

}  // namespace

bool IsInForce(const v1::SchemaIndex& index) {
  return !graph::IsConstraint(index.definition()) || index.phase() == v1::INDEX_ONLINE ||
         index.phase() == v1::INDEX_REBUILDING;
}

bool Replace(const std::vector<graph::IndexDefinition>& definitions, v1::Schema* next,
             const std::set<uint64_t>& kept) {
  const v1::Schema before = *next;
  bool changed = static_cast<size_t>(before.indexes_size()) != definitions.size();
  const DefinitionsByName earlier(before);
  next->clear_indexes();
  for (const graph::IndexDefinition& definition : definitions) {
    v1::SchemaIndex* const index = next->add_indexes();
    const v1::SchemaIndex* const known = earlier.Find(definition.name);
    if (known != nullptr && IsInForce(*known) && FromProto(known->definition()) == definition) {
      *index = *known;
      continue;
    }
    changed = true;
    // Lookup indexes are not carried, and give way to a definition that has their name.
    if (definition.name == next->lookups().labels() || definition.name == next->lookups().types()) {
      next->clear_lookups();
    }
    *index->mutable_definition() = ToProto(definition);
    index->set_phase(v1::INDEX_REBUILDING);
    index->set_created(next->revision());
    if (definition.is_constraint()) next->set_enforced_since(next->revision());
  }
  return RetireKeySets(next, kept) || changed;
}

absl::Status CheckDefinition(const v1::IndexDefinition& definition) {
  return graph::ValidateDefinition(FromProto(definition));
}

v1::IndexDefinitions InForce(const v1::Schema& schema) {
  std::vector<graph::IndexDefinition> all;
  for (const v1::SchemaIndex& index : schema.indexes()) {
    if (IsInForce(index)) all.push_back(FromProto(index.definition()));
  }
  return ToProto(all);
}

std::vector<graph::IndexDefinition> InForceThroughout(const v1::Schema& before,
                                                      const v1::Schema& after) {
  const DefinitionsByName known(before);
  std::vector<graph::IndexDefinition> definitions;
  for (const v1::SchemaIndex& index : after.indexes()) {
    if (!IsInForce(index) && !GRAPHDB_MUTANT("rule-M6.file-in-force")) continue;
    const v1::SchemaIndex* const earlier = known.Find(index.definition().name());
    const bool throughout =
        earlier != nullptr && earlier->created() == index.created() && IsInForce(*earlier);
    if (throughout || !graph::IsConstraint(index.definition()) ||
        GRAPHDB_MUTANT("rule-M6.file-in-force")) {
      definitions.push_back(FromProto(index.definition()));
    }
  }
  return definitions;
}

v1::IndexDefinitions ForHold(const std::vector<graph::IndexDefinition>& definitions) {
  v1::IndexDefinitions all = ToProto(definitions);
  if (definitions.size() <= graph::kEarlyIndexesMax) return all;
  v1::IndexDefinitions hashed;
  hashed.set_digest(KeyedHash128(Hash128(), all.SerializeAsString()).ToHex());
  return hashed;
}

std::vector<graph::IndexDefinition> OwnIndexes(const v1::MetaStateView& meta) {
  std::vector<graph::IndexDefinition> all;
  for (const v1::SchemaIndex& index : meta.schema().indexes()) {
    all.push_back(FromProto(index.definition()));
  }
  return graph::Without(all, FromProto(meta.copy().indexes()));
}

}  // namespace graphdb::cluster::schema
