#include "core/txn/client/constraint_table.h"

#include <utility>

#include "core/base/check.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::txn {

ConstraintTable::ConstraintTable(std::shared_ptr<const v1::Schema> schema)
    : schema_(std::move(schema)) {
  GRAPHDB_CHECK(!schema_->partial());
  for (const v1::SchemaIndex& index : schema_->indexes()) {
    if (!IsEnforced(index)) continue;
    const auto& names = index.definition().properties();
    properties_.insert(names.begin(), names.end());
    enforces_[index.definition().relationships() ? 1 : 0] = true;
    if (schema_->has_large()) *by_label_[index.definition().label()].add_indexes() = index;
  }
  for (const v1::KeySet& set : schema_->key_sets()) {
    properties_.insert(set.properties().begin(), set.properties().end());
    by_generation_.emplace(set.generation(), &set);
    if (schema_->has_large()) *by_label_[set.label()].add_key_sets() = set;
  }
}

ConstraintTable::Parts ConstraintTable::PartsFor(const std::vector<std::string>& labels) const {
  Parts parts = {&PartOf("")};  // the empty label stands for every node
  if (by_label_.empty()) return parts;
  for (const std::string& label : labels) {
    const auto part = by_label_.find(label);
    if (part != by_label_.end() && !label.empty()) parts.push_back(&part->second);
  }
  return parts;
}

const v1::Schema& ConstraintTable::PartOf(const std::string& label) const {
  if (!schema_->has_large()) return *schema_;
  const auto part = by_label_.find(label);
  return part == by_label_.end() ? v1::Schema::default_instance() : part->second;
}

const v1::KeySet* ConstraintTable::SetOf(uint64_t generation) const {
  const auto set = by_generation_.find(generation);
  return set == by_generation_.end() ? nullptr : set->second;
}

}  // namespace graphdb::txn
