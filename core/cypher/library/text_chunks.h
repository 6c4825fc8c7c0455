// Work on a long text in chunks of a few kilobytes, between which the statement can be stopped.
//
// A chunk ends where neither Unicode normalization nor case mapping looks across. Only a text that
// has no such place for text_run_bytes_max bytes is cut between any two code points.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <cstddef>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher {

// Visits an empty text once. The first chunk is not counted as work, because the call has been.
absl::Status ForEachChunk(EvalContext& context, absl::string_view text,
                          absl::FunctionRef<absl::Status(absl::string_view)> visit);

// Joins what `map` makes of the chunks.
absl::StatusOr<std::string> MapChunks(EvalContext& context, absl::string_view text,
                                      absl::FunctionRef<std::string(absl::string_view)> map);

absl::Status ForEachCodePoint(EvalContext& context, absl::string_view text,
                              absl::FunctionRef<absl::Status(char32_t)> visit);

absl::StatusOr<size_t> CountCodePoints(EvalContext& context, absl::string_view text);

}  // namespace graphdb::cypher
