#include "prod/cli/stop_write.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

namespace graphdb::cli {
namespace {

// It is planned as a write, so the cluster looks for earlier attempts of its request.
constexpr char kEmptyWrite[] = "UNWIND [] AS nothing CREATE ()";

bool HasWord(absl::string_view text, absl::string_view wanted) {
  for (const absl::string_view word : absl::StrSplit(text, absl::ByAnyChar(" \t\r\n`;"))) {
    if (absl::EqualsIgnoreCase(word, wanted)) return true;
  }
  return false;
}

}  // namespace

std::optional<std::string> StopWrite(client::Client* client, const InterruptedWrite& write,
                                     const std::string& text) {
  // These statements take effect outside the transaction of their request.
  const std::string head = text.substr(0, text.find('('));
  if (HasWord(head, "index") || HasWord(head, "constraint")) {
    return "A change of an index or constraint goes on once it has begun; see SHOW INDEXES.\n";
  }
  client->ResumeWrite(write.session, write.sequence, write.attempt, write.issued_unix_s);
  const absl::StatusOr<client::QueryResult> result = client->Query(kEmptyWrite, {}, false);
  if (!result.ok()) return std::nullopt;
  const bool committed = result->counters.ByteSizeLong() != 0 || !result->columns.empty();
  return committed ? "The write had already committed.\n"
                   : "The statement was stopped, and nothing of it was committed.\n";
}

}  // namespace graphdb::cli
