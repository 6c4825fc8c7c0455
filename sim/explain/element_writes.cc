#include "sim/explain/element_writes.h"

#include <algorithm>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

constexpr absl::string_view kIdField = " id: ";

bool IsStatement(const RecordedOp& op) { return absl::StartsWith(op.text, "text: "); }

bool IsWrite(const RecordedOp& op) {
  if (op.request.sequence != 0) return true;
  // A client without a session sends its writes without a sequence number.
  constexpr absl::string_view kVerbs[] = {"{ create_", "{ update_", "{ delete_", "{ append_",
                                          "{ add_",    "CREATE ",   "MERGE ",    "SET ",
                                          "DELETE ",   "REMOVE "};
  return std::any_of(std::begin(kVerbs), std::end(kVerbs),
                     [&op](absl::string_view verb) { return absl::StrContains(op.text, verb); });
}

std::vector<size_t> WritesWhere(const Recording& recording, Duration until,
                                absl::FunctionRef<bool(const RecordedOp&)> matches) {
  std::vector<size_t> writes;
  for (size_t i = 0; i < recording.ops().size(); ++i) {
    const RecordedOp& op = recording.ops()[i];
    if (op.invoked <= until && IsWrite(op) && matches(op)) writes.push_back(i);
  }
  return writes;
}

}  // namespace

std::vector<uint64_t> ElementsAskedBy(const RecordedOp& op) {
  std::vector<uint64_t> ids;
  if (IsStatement(op)) return ids;
  absl::string_view text = op.text;
  for (size_t at = text.find(kIdField); at != text.npos; at = text.find(kIdField)) {
    text.remove_prefix(at + kIdField.size());
    const size_t end = text.find(' ');
    uint64_t id = 0;
    if (end == text.npos || !absl::SimpleAtoi(text.substr(0, end), &id)) continue;
    if (std::find(ids.begin(), ids.end(), id) == ids.end()) ids.push_back(id);
  }
  return ids;
}

bool Deletes(const RecordedOp& op, uint64_t element) {
  return absl::StrContains(op.text, absl::StrCat("delete_node {", kIdField, element, " ")) ||
         absl::StrContains(op.text, absl::StrCat("delete_edge {", kIdField, element, " "));
}

std::vector<size_t> WritesTo(const Recording& recording, uint64_t element, Duration until) {
  const std::string id = absl::StrCat(kIdField, element, " ");
  const std::string value = absl::StrCat("int_value: ", element, " ");
  return WritesWhere(recording, until, [&](const RecordedOp& op) {
    // A statement takes ids as parameters and returns them as integers.
    const std::string& wanted = IsStatement(op) ? value : id;
    return absl::StrContains(op.text, wanted) || absl::StrContains(op.result, wanted);
  });
}

std::vector<size_t> WritesWithTag(const Recording& recording, uint64_t tag, Duration until) {
  const std::string property = absl::StrCat("key: \"tag\" value { int_value: ", tag, " ");
  return WritesWhere(recording, until,
                     [&](const RecordedOp& op) { return absl::StrContains(op.text, property); });
}

}  // namespace graphdb::sim
