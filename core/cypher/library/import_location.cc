#include "core/cypher/library/import_location.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

constexpr absl::string_view kFileScheme = "file:";
constexpr Duration kImportPauseFirst = Duration::Milliseconds(1);
constexpr Duration kImportPauseMax = Duration::Milliseconds(25);

// Decodes the percent escapes of what follows the scheme.
std::string PathOf(absl::string_view url) {
  url.remove_prefix(std::min(url.find_first_not_of('/'), url.size()));
  const auto is_hex = [url](size_t i) {
    return i < url.size() && absl::ascii_isxdigit(static_cast<unsigned char>(url[i]));
  };
  std::string path;
  for (size_t i = 0; i < url.size(); ++i) {
    const bool escape = url[i] == '%' && is_hex(i + 1) && is_hex(i + 2);
    path += escape ? absl::HexStringToBytes(url.substr(i + 1, 2)) : std::string(1, url[i]);
    if (escape) i += 2;
  }
  return path;
}

}  // namespace

absl::StatusOr<std::string> ImportLocation(absl::string_view reader, const Datum& url,
                                           const env::CsvFiles* files, bool scheme_optional) {
  if (files == nullptr) {
    return absl::FailedPreconditionError(absl::StrCat(
        reader, " is disabled; set query.import_dir on the server, or query.import_urls"));
  }
  const absl::string_view text = url.is_string() ? url.string() : absl::string_view();
  if (env::IsWebAddress(text)) return std::string(text);
  if (absl::StartsWithIgnoreCase(text, kFileScheme)) return PathOf(text.substr(kFileScheme.size()));
  if (scheme_optional && !absl::StrContains(text, "://")) return std::string(text);
  return absl::InvalidArgumentError(
      absl::StrCat(reader,
                   " reads only files in query.import_dir, named as 'file:///NAME', and the web "
                   "addresses that query.import_urls allows"));
}

Task<absl::Status> AwaitImport(env::CsvFiles::Requested& file, ExecutionHost& host) {
  // Ends with the time limit of the download or of the statement.
  for (Duration pause = kImportPauseFirst; !file.IsReady();
       pause = std::min(pause * 2, kImportPauseMax)) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await host.Sleep(pause));
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cypher
