// format(), and its inverse.
#include "core/cypher/library/functions_format.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/iso_text.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/library/duration_pattern.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/temporal_format.h"
#include "core/cypher/library/temporal_scan.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

using graph::Temporal;
using graph::TemporalKind;

absl::StatusOr<TemporalPattern> StrictPattern(TemporalKind kind, const std::string& format) {
  const bool of_duration = kind == TemporalKind::kDuration;
  absl::StatusOr<TemporalPattern> pattern = CompilePattern(
      format, of_duration ? PatternDialect::kDuration : PatternDialect::kJavaTime, /*strict=*/true);
  if (!pattern.ok()) return AsArgumentError(pattern.status());
  return pattern;
}

absl::StatusOr<Datum> FormatWithPattern(EvalContext&, const Datum* args, size_t count) {
  const Temporal& value = args[0].temporal();
  if (count == 1) return Datum::String(IsoText(value));
  if (args[1].is_null()) return Datum();
  GRAPHDB_ASSIGN_OR_RETURN(const TemporalPattern pattern,
                           StrictPattern(value.kind, args[1].string()));
  if (value.is_duration()) return Datum::String(FormatInUnits(value, pattern));
  absl::StatusOr<std::string> text = FormatTemporal(value, pattern);
  if (!text.ok()) return AsArgumentError(text.status());
  return Datum::String(*std::move(text));
}

absl::StatusOr<Temporal> ScanKind(TemporalKind kind, const std::string& text,
                                  const TemporalPattern& pattern) {
  if (kind == TemporalKind::kDuration) return ScanInUnits(text, pattern);
  GRAPHDB_ASSIGN_OR_RETURN(ScannedTemporal scanned, ScanTemporal(text, pattern, {}, 0));
  if (HasDate(kind) ? !scanned.given.date : !scanned.given.time) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the format '", pattern.text, "' does not determine a ", HasDate(kind) ? "date" : "time"));
  }
  Temporal value = std::move(scanned.value);
  // A time that is not determined is midnight in UTC.
  if (!scanned.given.time) value = {.days = value.days};
  value.kind = kind;
  if (!HasDate(kind)) value.days = 0;
  if (!HasTime(kind)) value.seconds = value.nanos = 0;
  if (!HasZone(kind)) value.offset = 0;
  if (kind != TemporalKind::kDateTime) value.zone.clear();
  return value;
}

constexpr FunctionSpec kFormatFunctions[] = {
    Bound("Temporal",
          "format(value :: DATE | LOCAL TIME | ZONED TIME | LOCAL DATETIME | ZONED DATETIME | "
          "DURATION, [pattern :: STRING]) :: STRING",
          "A temporal value as text, in a pattern such as 'dd.MM.yyyy' or else in ISO 8601.",
          FormatWithPattern),
};

}  // namespace

absl::StatusOr<Datum> ParseWithPattern(TemporalKind kind, const Datum& text, const Datum& format) {
  if (!text.is_string() || !format.is_string()) {
    return BadArgument(absl::StrCat(graph::TemporalKindName(kind), "() with a pattern"),
                       text.is_string() ? format : text);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const TemporalPattern pattern, StrictPattern(kind, format.string()));
  absl::StatusOr<Datum> value = TemporalResult(ScanKind(kind, text.string(), pattern));
  return value.ok() ? value : WithNeo4jCode(value.status(), kNeo4jSyntaxError);
}

absl::Span<const FunctionSpec> FormatFunctions() { return kFormatFunctions; }

}  // namespace graphdb::cypher
