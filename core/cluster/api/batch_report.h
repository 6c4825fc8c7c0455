// What nodes, proxies and clients share about a statement that runs in batches, above all the
// sentence with which each of its errors begins (rule J2).
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/env/time.h"
#include "proto/client.pb.h"

namespace graphdb::cluster {

inline constexpr absl::string_view kBatchReportHead = "Committed: ";
// The deadline of a call whose timeout applies to each batch.
inline constexpr Duration kOpenEndedCall = Duration::Seconds(int64_t{30} * 24 * 3600);

// False for most statements, which then need not be planned to find out.
inline bool MayRunInBatches(absl::string_view text) {
  return absl::StrContains(absl::AsciiStrToLower(text), "call");
}

// It has no full stop.
inline std::string DescribeBatches(const v1::BatchProgress& progress) {
  const uint64_t batches = progress.batches();
  std::string text(kBatchReportHead);
  if (progress.incomplete() && batches == 0) return text + "an unknown number of batches";
  if (progress.incomplete()) text += "at least ";
  absl::StrAppend(&text, batches, batches == 1 ? " batch" : " batches");
  if (progress.rows() > 0) {
    absl::StrAppend(&text, " with ", progress.rows(), progress.rows() == 1 ? " row" : " rows");
  }
  if (progress.in_doubt() > 0 && !progress.incomplete()) {
    absl::StrAppend(&text, ", and possibly ", progress.in_doubt(), " more ",
                    progress.in_doubt() == 1 ? "batch" : "batches");
  }
  return text;
}

// The message of an error without that sentence, if it has one.
inline absl::string_view WithoutBatchReport(absl::string_view message) {
  const size_t end = message.find(". ");
  const bool has_one = absl::StartsWith(message, kBatchReportHead) && end != message.npos;
  return has_one ? message.substr(end + 2) : message;
}

// Replaces the report that the error may have.
inline void ReportBatches(const v1::BatchProgress& progress, v1::ErrorInfo* error) {
  error->set_message(
      absl::StrCat(DescribeBatches(progress), ". ", WithoutBatchReport(error->message())));
  *error->mutable_batches() = progress;
}

}  // namespace graphdb::cluster
