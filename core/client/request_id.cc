#include "core/client/request_id.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"

namespace graphdb::client {
namespace {

std::string SequenceText(uint32_t sequence) {
  return sequence == 1 ? "" : absl::StrFormat("%08x", sequence);
}

uint32_t Checksum(const RequestId& id, const std::string& statement,
                  const v1::MapValue& parameters) {
  return Crc32c(absl::StrCat(id.dated ? "dated " : "", id.session, " ", id.issued_unix_s, " ",
                             statement.size(), " ", statement, parameters.SerializeAsString(),
                             SequenceText(id.sequence)));
}

}  // namespace

RequestId RequestId::Make(uint64_t session, uint32_t sequence, uint32_t issued_unix_s,
                          const std::string& statement, const v1::MapValue& parameters) {
  RequestId id{.session = session, .issued_unix_s = issued_unix_s, .sequence = sequence};
  id.checksum = Checksum(id, statement, parameters);
  return id;
}

absl::StatusOr<RequestId> RequestId::Parse(const std::string& text, const std::string& statement,
                                           const v1::MapValue& parameters) {
  RequestId id;
  if ((text.size() != 32 && text.size() != 40) || !absl::c_all_of(text, absl::ascii_isxdigit) ||
      !absl::SimpleHexAtoi(text.substr(0, 16), &id.session) ||
      !absl::SimpleHexAtoi(text.substr(16, 8), &id.issued_unix_s) ||
      !absl::SimpleHexAtoi(text.substr(24, 8), &id.checksum) ||
      (text.size() == 40 && !absl::SimpleHexAtoi(text.substr(32), &id.sequence))) {
    return absl::InvalidArgumentError(
        absl::StrCat("--request-id: got '", text,
                     "', expected the 32 hexadecimal digits that `exec` printed (40 in a script)"));
  }
  id.dated = Checksum(id, statement, parameters) == id.checksum;
  if (Checksum(id, statement, parameters) != id.checksum) {
    return absl::InvalidArgumentError(
        "--request-id: the id is mistyped, or it was issued for a different statement or different "
        "parameters; repeat the original command unchanged");
  }
  return id;
}

std::string RequestId::ToString() const {
  return absl::StrFormat("%016x%08x%08x%s", session, issued_unix_s, checksum,
                         SequenceText(sequence));
}

ResumedWrite RequestId::ResumeAt(int64_t now_unix_ms) const {
  // The client's shortest backoff. Nodes infer a retry's age from it (shard::AttemptShowsAge).
  constexpr int64_t kMillisecondsPerAttempt = 5;
  const int64_t elapsed_ms = now_unix_ms - int64_t{issued_unix_s} * 1000;
  const auto attempt = std::clamp<int64_t>(elapsed_ms / kMillisecondsPerAttempt, 1, INT32_MAX);
  return {session, sequence, static_cast<uint32_t>(attempt), TimeOfIssue()};
}

ResumedWrite RequestId::OvertakeAt(int64_t now_unix_ms) const {
  ResumedWrite write = ResumeAt(now_unix_ms);
  ++write.attempt;
  return write;
}

StopOutcome StopWrite(const ResumedWrite& write, ResumeCall call) {
  // This is planned as a write, so the cluster looks for earlier attempts of its request.
  const std::optional<v1::QueryRows> result = call(write, "UNWIND [] AS nothing CREATE ()");
  if (!result.has_value()) return StopOutcome::kUnknown;
  const bool counted =
      result->counters().ByteSizeLong() != 0 && !GRAPHDB_MUTANT("rule-T7.stop-sees-commit");
  return counted || !result->columns().empty() ? StopOutcome::kCommitted : StopOutcome::kStopped;
}

}  // namespace graphdb::client
