#include "core/cypher/expression/iso_text.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {

std::string IsoText(const graph::Temporal& value) {
  if (!HasTime(value.kind)) return graph::TemporalText(value);
  std::string text;
  if (HasDate(value.kind)) text = graph::TemporalText({.days = value.days}) + "T";
  absl::StrAppendFormat(&text, "%02d:%02d:%02d", value.seconds / 3600, value.seconds / 60 % 60,
                        value.seconds % 60);
  if (value.nanos != 0) {
    absl::StrAppendFormat(&text, ".%09d", value.nanos);
    text.resize(text.find_last_not_of('0') + 1);
  }
  if (HasZone(value.kind)) text += graph::OffsetText(value.offset);
  if (!value.zone.empty()) absl::StrAppend(&text, "[", value.zone, "]");
  return text;
}

}  // namespace graphdb::cypher
