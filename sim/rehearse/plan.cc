#include "sim/rehearse/plan.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace graphdb::sim::rehearse {

std::string SelectionText(const Selection& selection) {
  if (!selection.has_value()) return "all";
  std::string text;
  for (const uint32_t number : *selection) {
    if (!selection->contains(number - 1)) {
      absl::StrAppend(&text, text.empty() ? "" : ",", number);
    } else if (!selection->contains(number + 1)) {
      absl::StrAppend(&text, "-", number);
    }
  }
  return text.empty() ? "none" : text;
}

bool ParseSelection(absl::string_view text, uint32_t number_max, Selection* selection) {
  selection->reset();
  if (text == "all") return true;
  std::set<uint32_t>& numbers = selection->emplace();
  if (text == "none") return true;
  for (const absl::string_view range : absl::StrSplit(text, ',')) {
    const std::vector<absl::string_view> ends = absl::StrSplit(range, absl::MaxSplits('-', 1));
    uint32_t first = 0;
    uint32_t last = 0;
    if (!absl::SimpleAtoi(ends.front(), &first) || !absl::SimpleAtoi(ends.back(), &last) ||
        first == 0 || first > last || last > number_max) {
      return false;
    }
    while (first <= last) numbers.insert(first++);
  }
  return true;
}

}  // namespace graphdb::sim::rehearse
