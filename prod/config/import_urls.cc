#include "prod/config/import_urls.h"

#include "absl/strings/match.h"
#include "absl/strings/strip.h"

namespace graphdb::config {

std::vector<std::string> ReadImportUrls(const YamlSection& query, Mistakes* mistakes) {
  constexpr char kKey[] = "import_urls";
  const YAML::Node* const list = query.Find(kKey);
  std::vector<std::string> prefixes;
  if (list == nullptr || list->IsNull()) return prefixes;
  if (!list->IsSequence()) {
    query.AddValue(kKey, "a list such as [\"https://data.example.com/exports/\"]");
    return prefixes;
  }
  for (const YAML::Node& item : *list) {
    const std::string text = item.IsScalar() ? item.Scalar() : "";
    absl::string_view rest = text;
    const bool has_scheme =
        absl::ConsumePrefix(&rest, "https://") || absl::ConsumePrefix(&rest, "http://");
    if (!has_scheme || rest.find_first_of("*@?# ") != absl::string_view::npos) {
      mistakes->AddValue(item, query.PathOf(kKey),
                         "the beginning of an address, such as https://data.example.com/exports/, "
                         "without wildcards");
    }
    prefixes.push_back(rest.empty() || absl::StrContains(rest, '/') ? text : text + "/");
  }
  return prefixes;
}

}  // namespace graphdb::config
