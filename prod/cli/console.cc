#include "prod/cli/console.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "core/base/escape.h"
#include "core/base/utf8.h"
#include "nlohmann/json.hpp"
#include "prod/cli/table.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

// A failed TLS handshake looks the same as a node that is down.
void HintAtTls(const std::string& message, const Console& console) {
  if (!absl::StrContains(message, "cannot connect")) return;
  if (absl::StrContains(message, "without TLS")) {
    console.err << "Check that the node is running and that this is its client port. If it uses "
                   "TLS, pass --ca-file, or --config with the node's config file.\n";
  } else {
    console.err << "Check that the node is running, that this is its client port, and that its "
                   "certificate is trusted (--ca-file, GRAPHDB_CA_FILE or the local config).\n";
  }
}

// An error in a statement ends with two lines: an excerpt of the statement and a caret below it.
// Those line breaks are kept, and the caret moves with the escapes. All others are escaped.
void PrintAnswerError(absl::string_view message, const Console& console) {
  const std::vector<absl::string_view> lines = absl::StrSplit(message, '\n');
  if (lines.size() < 3 || absl::StripLeadingAsciiWhitespace(lines.back()) != "^") {
    PrintError(message, console);
    return;
  }
  const absl::string_view excerpt = lines[lines.size() - 2];
  PrintError(message.substr(0, message.size() - lines.back().size() - excerpt.size() - 2), console);
  size_t bytes = 0;
  for (size_t column = 1; column < lines.back().size() && bytes < excerpt.size(); ++column) {
    bytes += std::max<size_t>(DecodeUtf8(excerpt.substr(bytes)).bytes, 1);
  }
  const size_t indent = DisplayWidth(EscapeControl(excerpt.substr(0, bytes)));
  console.err << EscapeControl(excerpt) << "\n" << std::string(indent, ' ') << "^\n";
}

}  // namespace

void PrintJson(const nlohmann::ordered_json& json, const Console& console) {
  const int indent = console.format == Format::kJsonLines ? -1 : 2;
  console.out << json.dump(indent, ' ', false, nlohmann::ordered_json::error_handler_t::replace)
              << "\n";
}

void PrintError(absl::string_view message, const Console& console) {
  console.err << "graphdb-cli: " << EscapeControl(message) << std::endl;
}

ExitCode Fail(ExitCode code, absl::string_view message, const Console& console) {
  PrintError(message, console);
  return code;
}

ExitCode Report(const absl::Status& status, const Console& console) {
  if (status.ok()) return kOk;
  const v1::ErrorInfo error = prod::ToErrorInfo(status);
  PrintAnswerError(error.message(), console);
  const ExitCode code = prod::ExitCodeOfAnswer(status);
  if (code == kUnavailable) HintAtTls(error.message(), console);
  if (absl::IsUnauthenticated(status)) {
    console.err << "Log in with GRAPHDB_USER and GRAPHDB_PASSWORD, with --user and "
                   "--password-file, or with a context.\n";
  }
  if (absl::IsDeadlineExceeded(status)) console.err << "Raise --timeout to allow more time.\n";
  // A node that ends a statement for its duration has been working on it.
  const bool ran_long =
      error.has_batches() || absl::StrContains(error.message(), "timed out after ");
  const bool repeated = absl::StrContains(error.message(), " attempts in ");
  const bool of_a_bucket = absl::StrContains(error.message(), " S3 server");
  if ((absl::IsDeadlineExceeded(status) && (!ran_long || repeated) && !of_a_bucket) ||
      absl::StrContains(error.message(), "no leader")) {
    console.err << "A shard is available only while a majority of its replicas is up; check "
                   "`graphdb-cli cluster status`.\n";
  }
  if (code == kUnavailable) console.err << "Nothing was changed; it is safe to try again.\n";
  return code;
}

}  // namespace graphdb::cli
