// NodeProgram: the part of a statement that a shard runs over the nodes that it has found, so that
// only the output crosses the network. core/cypher writes the program and interprets it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/element.h"

namespace graphdb::graph {

// What one run of a program may read; beyond it, the shard returns the nodes unprocessed.
inline constexpr size_t kProgramRelationshipsMax = 100'000;

// Returns the outgoing or the incoming relationships of a node of the page, of one type or of all
// if `type` is empty. Incoming ones have no properties, because another shard stores those.
using ReadRelationships = std::function<absl::StatusOr<std::vector<Relationship>>(
    ElementId node, Direction direction, absl::string_view type)>;

// A pure function that any thread may call. Its error ends the statement; only the code and the
// message reach the gateway. `relationships` may be null.
using RunNodeProgram = std::function<absl::StatusOr<std::string>(
    absl::string_view program, std::vector<Node> nodes, const ReadRelationships& relationships)>;

}  // namespace graphdb::graph
