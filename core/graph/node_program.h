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

// A pure function that any thread may call. Its error ends the statement; only the code and the
// message reach the gateway.
using RunNodeProgram =
    std::function<absl::StatusOr<std::string>(absl::string_view program, std::vector<Node> nodes)>;

}  // namespace graphdb::graph
