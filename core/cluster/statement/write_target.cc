#include "core/cluster/statement/write_target.h"

#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/graph/index_key.h"
#include "core/shard/unique_keys.h"
#include "core/storage/keys.h"
#include "core/storage/slots.h"

namespace graphdb::cluster::statement {
namespace {

// Null unless it is an integer or a string.
graph::Value KeyValueOf(const cypher::NamedNode::Operand& operand, const v1::MapValue& parameters) {
  if (operand.literal.is_integer()) return graph::Value::Integer(operand.literal.integer());
  if (operand.literal.is_string()) return graph::Value::String(operand.literal.string());
  for (const v1::MapEntry& entry : parameters.entries()) {
    if (entry.key() != operand.parameter) continue;
    if (entry.value().has_int_value()) return graph::Value::Integer(entry.value().int_value());
    if (entry.value().has_string_value()) return graph::Value::String(entry.value().string_value());
  }
  return {};
}

}  // namespace

std::optional<Slot> SlotWrittenBy(const v1::BatchRequest& batch) {
  if (batch.ops_size() != 1) return std::nullopt;
  const v1::ElementOp& op = batch.ops(0);
  if (op.has_update_node()) return storage::SlotOfRaw(op.update_node().id());
  if (op.has_append_to_list()) return storage::SlotOfRaw(op.append_to_list().id());
  if (op.has_add_integer()) return storage::SlotOfRaw(op.add_integer().id());
  if (op.has_delete_node() && !op.delete_node().detach()) {
    return storage::SlotOfRaw(op.delete_node().id());
  }
  return std::nullopt;
}

std::optional<Slot> SlotById(const cypher::NamedNode& node, const v1::MapValue& parameters) {
  if (!node.id.has_value()) return std::nullopt;
  const graph::Value value = KeyValueOf(*node.id, parameters);
  if (value.is_integer()) return storage::SlotOfRaw(static_cast<uint64_t>(value.integer()));
  uint64_t id = 0;
  if (value.is_string() && absl::SimpleAtoi(value.string(), &id)) return storage::SlotOfRaw(id);
  return std::nullopt;
}

std::optional<Slot> SlotByUniqueKey(const cypher::NamedNode& node, const v1::MapValue& parameters,
                                    const txn::ConstraintTable& constraints) {
  graph::PropertyMap known;
  for (const auto& [name, operand] : node.properties) {
    if (!constraints.Mentions(name)) continue;
    graph::Value value = KeyValueOf(operand, parameters);
    if (!value.is_null()) known.emplace(name, std::move(value));
  }
  if (known.empty()) return std::nullopt;
  for (const std::string& label : node.labels) {
    for (const v1::KeySet& set : constraints.PartOf(label).key_sets()) {
      if (set.label() != label || set.retired() || set.complete_from() == 0) continue;
      const std::optional<std::string> exact =
          graph::ExactKeyOf(known, {set.properties().begin(), set.properties().end()});
      if (exact.has_value()) {
        return storage::SlotOfKey(shard::UniqueKeyOf(*exact, set.generation()));
      }
    }
  }
  return std::nullopt;
}

}  // namespace graphdb::cluster::statement
