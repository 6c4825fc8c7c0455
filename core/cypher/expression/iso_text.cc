#include "core/cypher/expression/iso_text.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {

std::string FractionText(int32_t nanos) {
  if (nanos == 0) return "";
  const std::string text = absl::StrFormat(".%09d", nanos);
  return text.substr(0, text.find_last_not_of('0') + 1);
}

std::string IsoText(const graph::Temporal& value) {
  if (!HasTime(value.kind)) return graph::TemporalText(value);
  std::string text;
  if (HasDate(value.kind)) text = graph::TemporalText({.days = value.days}) + "T";
  absl::StrAppendFormat(&text, "%02d:%02d:%02d%s", value.seconds / 3600, value.seconds / 60 % 60,
                        value.seconds % 60, FractionText(value.nanos));
  if (HasZone(value.kind)) text += graph::OffsetText(value.offset);
  if (!value.zone.empty()) absl::StrAppend(&text, "[", value.zone, "]");
  return text;
}

}  // namespace graphdb::cypher
