// The notation of values in case files. It shares no code with the product's printers and parsers.
//
// Different values have different texts, except that elements are shown without their ids. To
// check an id, store it in a property named `id`, `start` or `end`: a property that equals that
// field of its element is shown as `=`.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "proto/client.pb.h"

namespace graphdb::sim {

struct CivilDate {
  int64_t year = 1970;
  int64_t month = 1;
  int64_t day = 1;
};

int64_t DaysInMonth(int64_t year, int64_t month);
// Both count days since 1970-01-01.
int64_t DayNumber(CivilDate date);
CivilDate DateOfDay(int64_t day_number);

std::string ExampleText(const v1::Value& value);
// Takes a null, boolean, number, string, list or map from the start of `text`.
std::optional<v1::Value> TakeExampleValue(absl::string_view* text);

// Whether `text` equals `pattern`, in which `**` stands for any text.
bool MatchesPattern(absl::string_view text, absl::string_view pattern);

}  // namespace graphdb::sim
