// Converts a property value of the original Milestone 2 to a GraphDB value
// (docs/operating/milestone2-data.md, "Values").
//
// Thread-safe, but for the report.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/graph/value.h"
#include "prod/milestone2/report.h"
#include "prod/milestone2/source_element.h"

namespace graphdb::milestone2 {

// Counts each conversion in the report. A null result stands for no property.
// kDataLoss for an unknown tag and for data that does not fit its tag.
absl::StatusOr<graph::Value> ConvertValue(const SourceValue& value, Report* report);

// "integer", "list of strings", ...
std::string TagName(uint64_t tag);

}  // namespace graphdb::milestone2
