// WrittenValues: the labels and index keys that some written nodes have or had before. The journal
// and prepared transactions keep them, so that a search is validated against a large write without
// reading its nodes (rule X3).
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/shard/node_filter.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// txn.validated_nodes_max: nodes that one log entry tests against searches. Validation runs on the
// loop of every replica.
inline constexpr size_t kValidatedNodesMax = 50'000;

using Labels = google::protobuf::RepeatedPtrField<std::string>;

// Appends the index keys of an encoded node to `values`.
absl::Status AddIndexKeys(const v1::IndexState& state, absl::string_view record,
                          v1::WrittenValues* values);
// Merges the labels of an encoded node into those of `values`.
absl::Status AddLabels(absl::string_view record, v1::WrittenValues* values);
void AddLabel(const std::string& label, v1::WrittenValues* values);

// `labels` are sorted.
bool HasLabelOf(const Labels& labels, const NodeFilters& filters);
// True only if none of the nodes matches one of `filters`, before or after the write.
bool RulesOut(const v1::WrittenValues& values, const Labels& labels, const v1::IndexState& state,
              const NodeFilters& filters);

}  // namespace graphdb::shard
