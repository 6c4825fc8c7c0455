// apoc.load.json, which reads the files and URLs that LOAD CSV may read.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/status_macros.h"
#include "core/cypher/error.h"
#include "core/cypher/import_location.h"
#include "core/cypher/library/json.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"
#include "core/cypher/procedure_call.h"
#include "core/env/csv_files.h"

namespace graphdb::cypher {
namespace library {
namespace {

constexpr size_t kFileBytesMax = 64u << 20;  // json_file_bytes_max

absl::Status Failure(const absl::Status& status) {
  return RuntimeError("ExternalResourceFailed", "LoadJson", std::string(status.message()));
}

// A list of maps yields these, and any other value is wrapped in a map.
absl::Status YieldMaps(ProcedureCall& call, const Datum& value, bool as_array) {
  const DatumList items = ItemsOf(value);
  const auto is_map = [](const Datum& item) { return item.is_map(); };
  if (!as_array && !std::all_of(items.begin(), items.end(), is_map))
    return call.Yield({Datum::Map({{"result", value}})});
  for (const Datum& item : items) GRAPHDB_RETURN_IF_ERROR(call.Yield({item}));
  return absl::OkStatus();
}

template <bool kAsArray>
Task<absl::Status> LoadJson(ProcedureCall& call) {
  const absl::StatusOr<std::string> location =
      ImportLocation(call.name(), call[0], call.options().csv_files, /*scheme_optional=*/true);
  if (!location.ok()) co_return Failure(location.status());
  const size_t leaves_loop = call.options().limits.yield_rows;  // reading may block
  GRAPHDB_CO_RETURN_IF_ERROR(co_await call.Work(leaves_loop));
  const absl::StatusOr<std::string> text =
      call.options().csv_files->ReadText(*location, kFileBytesMax);
  if (!text.ok()) co_return Failure(text.status());
  GRAPHDB_CO_RETURN_IF_ERROR(call.Hold(text->size()));
  for (absl::string_view rest = absl::StripAsciiWhitespace(*text); !rest.empty();
       rest = absl::StripAsciiWhitespace(rest)) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum whole,
                                TakeJson(call.eval(), call.name(), rest, /*whole=*/false));
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum value,
                                SelectJson(call.name(), whole, call[1].string()));
    GRAPHDB_CO_RETURN_IF_ERROR(YieldMaps(call, value, kAsArray));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await call.Work(1));
  }
  co_return absl::OkStatus();
}

constexpr BuiltinProcedure kProcedures[] = {
    {"apoc.load.json(url :: STRING, path = \"\" :: STRING, config = {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kRead,
     "Yields the maps of a JSON file that LOAD CSV may read, or those at a path such as $.items. "
     "The file may hold several values, and at most 64 MiB.",
     LoadJson<false>, kReadsFiles},
    {"apoc.load.jsonArray(url :: STRING, path = \"\" :: STRING, config = {} :: MAP) :: (value :: "
     "ANY)",
     ProcedureMode::kRead, "As apoc.load.json, but yields each item of a list, whatever its type.",
     LoadJson<true>, kReadsFiles},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocLoadProcedures() { return library::kProcedures; }

}  // namespace graphdb::cypher
