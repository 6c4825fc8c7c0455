#include "sim/tool/option_reader.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace graphdb::sim {

absl::Status Expected(absl::string_view option, absl::string_view value, absl::string_view what) {
  return absl::InvalidArgumentError(
      absl::StrCat(option, " '", absl::Utf8SafeCEscape(value), "': expected ", what));
}

absl::StatusOr<GivenOptions> TakeOptions(
    const GivenOptions& options, const std::set<std::string>& names,
    const std::function<absl::Status(const std::string& option, const std::string& value)>& take) {
  GivenOptions others;
  for (const GivenOption& option : options) {
    if (names.count(option.name) == 0) {
      others.push_back(option);
    } else {
      GRAPHDB_RETURN_IF_ERROR(take(option.name, option.value));
    }
  }
  return others;
}

}  // namespace graphdb::sim
