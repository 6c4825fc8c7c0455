// Console: where a command prints its result and its errors, and how errors become exit statuses.
//
// Not synchronised.
#pragma once

#include <ostream>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "nlohmann/json_fwd.hpp"
#include "prod/exit/exit_code.h"

namespace graphdb::cli {

using prod::ExitCode;
using prod::kOk;
using prod::kRefused;
using prod::kUnavailable;
using prod::kUnknown;
using prod::kUsage;

enum class Format { kTable, kJson, kJsonLines };

struct Console {
  std::ostream& out;
  std::ostream& err;
  Format format = Format::kTable;
};

// Prints one JSON document, indented, or on a single line if the format is kJsonLines. Bytes that
// are not UTF-8 are replaced.
void PrintJson(const nlohmann::ordered_json& json, const Console& console);

// Prints "graphdb-cli: MESSAGE" on the error stream, with control characters escaped.
void PrintError(absl::string_view message, const Console& console);

// Prints `message` as an error and returns `code`.
ExitCode Fail(ExitCode code, absl::string_view message, const Console& console);

// Prints an error that a node or the connection returned, with advice, and returns its exit status.
ExitCode Report(const absl::Status& status, const Console& console);

}  // namespace graphdb::cli
