#include "prod/cli/csv_import/json_list.h"

#include <cmath>
#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "nlohmann/json.hpp"

namespace graphdb::cli::csv {
namespace {

using Json = nlohmann::json;

constexpr double kExactIntegerMax = 0x1p53;

// The parser reads an integer of more than 64 bits as a float. `has_exponent` is false if the text
// shows that a float so large must have been one.
bool AddNumber(const Json& item, bool as_float, bool has_exponent, v1::Value* value) {
  if (!as_float) {
    value->set_int_value(item.get<int64_t>());
    return !item.is_number_unsigned() || item.get<uint64_t>() <= INT64_MAX;
  }
  value->set_float_value(item.get<double>());
  return std::fabs(value->float_value()) < kExactIntegerMax ||
         (item.is_number_float() && has_exponent);
}

}  // namespace

bool ParseJsonList(absl::string_view text, v1::ListValue* list) {
  if (!absl::StartsWith(text, "[") || !absl::EndsWith(text, "]")) return false;
  // The parser would take a zero byte for the end of the text.
  if (absl::StrContains(text, '\0')) return false;
  const Json items = Json::parse(text.begin(), text.end(), nullptr, /*allow_exceptions=*/false);
  if (!items.is_array()) return false;
  const bool floats =
      absl::c_any_of(items, [](const Json& item) { return item.is_number_float(); });
  const bool has_exponent = text.find_first_of("eE") != absl::string_view::npos;
  list->Clear();
  for (const Json& item : items) {
    if (item.is_string() && items.front().is_string()) {
      list->add_items()->set_string_value(item.get<std::string>());
    } else if (item.is_boolean() && items.front().is_boolean()) {
      list->add_items()->set_bool_value(item.get<bool>());
    } else if (!item.is_number() || !items.front().is_number() ||
               !AddNumber(item, floats, has_exponent, list->add_items())) {
      return false;
    }
  }
  return true;
}

}  // namespace graphdb::cli::csv
