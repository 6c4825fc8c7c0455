// Values, rows and changes of the graph in Cypher's notation, without the ids of new elements.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "proto/client.pb.h"
#include "sim/rehearse/element_change.h"

namespace graphdb::sim::rehearse {

// kCoarse leaves out what may depend on the order in which a plan meets its rows: the order of a
// list, the last digits of a float, and the digits of a UUID.
enum class Detail : uint8_t { kExact, kCoarse };

bool IsUuid(absl::string_view text);

std::string ValueText(const v1::Value& value, Detail detail = Detail::kExact);
std::string MapText(const v1::MapValue& map, Detail detail = Detail::kExact);
std::string RowText(const v1::Row& row, Detail detail = Detail::kExact);
std::vector<std::string> SortedRows(const v1::QueryRows& rows, Detail detail = Detail::kExact);
// The columns and the first rows, each after a line feed and an indentation.
std::string FirstRowsText(const v1::QueryRows& rows);

std::string ElementText(bool relationship, const graph::Node& element,
                        Detail detail = Detail::kExact);
// One line for each element, in sorted order.
std::vector<std::string> DescribeChanges(const Changes& changes, Detail detail = Detail::kExact);

}  // namespace graphdb::sim::rehearse
