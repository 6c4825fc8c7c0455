#include "core/cypher/library/label_filter.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace graphdb::cypher::library {
namespace {

std::vector<std::string> RequiredLabels(absl::string_view text) {
  if (text == "*") return {};
  std::vector<std::string> labels(1);
  while (!text.empty()) {
    if (absl::ConsumePrefix(&text, "\\:")) {
      labels.back() += ':';
    } else if (absl::ConsumePrefix(&text, ":")) {
      labels.emplace_back();
    } else {
      labels.back() += text.front();
      text.remove_prefix(1);
    }
  }
  std::erase(labels, "");
  return labels;
}

}  // namespace

LabelFilter::LabelFilter(absl::string_view text) {
  for (absl::string_view part : absl::StrSplit(text, '|', absl::SkipWhitespace())) {
    part = absl::StripAsciiWhitespace(part);
    const bool has_sign = absl::StrContains("+->/", part[0]);
    const NodeRole role = has_sign ? static_cast<NodeRole>(part[0]) : NodeRole::kAllowed;
    roles_[role].push_back(RequiredLabels(part.substr(has_sign ? 1 : 0)));
  }
}

bool LabelFilter::Matches(NodeRole role, const DatumList& labels) const {
  const auto has = [&labels](const std::string& label) {
    return std::ranges::any_of(labels,
                               [&label](const Datum& own) { return own.string() == label; });
  };
  const auto has_all = [&has](const auto& all) { return std::ranges::all_of(all, has); };
  const auto alternatives = roles_.find(role);
  return alternatives != roles_.end() && std::ranges::any_of(alternatives->second, has_all);
}

}  // namespace graphdb::cypher::library
