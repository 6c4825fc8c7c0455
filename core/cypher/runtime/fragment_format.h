// What passes between a plan and RunFragment.
//
// A program is a v1::QueryRequest. Its text is a statement that begins with kFragmentPrologue and
// uses at most the relationships of its nodes, so the parser and the analyzer validate it.
//
// An output is a v1::QueryRows. If it has no column names, it holds the rows of the program.
// Otherwise the shard could not compute them within its limits or met an error, and each row holds
// one of the nodes; the gateway then processes them itself.
//
// A serialized expression tree would save the parsing, but would be a second format to validate and
// to keep compatible between releases.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace graphdb::cypher {

inline constexpr absl::string_view kFragmentPrologue = "UNWIND $nodes AS n WITH n";
inline constexpr absl::string_view kFragmentNodes = "nodes";
inline constexpr absl::string_view kFragmentLimit = "rows";  // the parameter of its LIMIT

// What exceeds one of these is computed by the gateway.
inline constexpr size_t kFragmentTextBytesMax = 16u << 10;
inline constexpr size_t kFragmentProgramBytesMax = 64u << 10;
inline constexpr size_t kFragmentOutputBytesMax = 4u << 20;
inline constexpr uint32_t kFragmentDepthMax = 20;  // of expressions and values

}  // namespace graphdb::cypher
