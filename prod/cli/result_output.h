// ResultPrinter: prints the results of statements while their rows arrive, in bounded memory.
// Notifications go to standard error in every format.
//
//   absl::Status status = printer.End(client->Query(text, parameters, read_only, &printer));
//
// Invariants:
//   1. Nothing is printed until the statement has succeeded or its rows exceed kHeldBytesMax.
//   2. If the statement is retried after that, the new rows must begin with the printed ones. What
//      is printed is thus the result of the last attempt, or is marked as incomplete.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/hash128.h"
#include "prod/cli/console.h"
#include "prod/cli/output_spool.h"
#include "prod/cli/result_format.h"
#include "prod/client/client.h"

namespace graphdb::cli {

inline constexpr size_t kHeldBytesMax = size_t{16} << 20;  // cli.held_bytes_max

class ResultPrinter final : public client::RowReceiver {
 public:
  struct Options {
    ResultStyle style;
    bool script = false;  // its results form one array in JSON
    // A reader that goes away must not stop the statement halfway.
    bool may_write = true;
  };

  ResultPrinter(const Console& console, Options options);

  void BeginAttempt() override;
  void OnRows(const std::vector<std::string>& columns, const v1::QueryRows& rows) override;
  // Ends the output of a statement. Returns its error, or one that says why rows are missing.
  absl::Status End(const absl::StatusOr<client::QueryResult>& result);
  // Completes the output, also after a failure.
  void Finish();

 private:
  // The first rows of an attempt.
  struct Prefix {
    uint64_t rows = 0;
    Hash128 hash = {};

    bool operator==(const Prefix&) const = default;
  };
  struct Statement {
    std::unique_ptr<ResultFormat> format;
    size_t held_bytes = 0;
    std::unique_ptr<OutputSpool> spool;  // set once rows are being printed; it uses `format`
    Prefix taken;                        // held, spooled or printed
    Prefix received;                     // of the present attempt
    bool diverged = false;
  };

  void StartPrinting();
  // What separates the result from the previous one.
  const char* Separator(bool has_columns);
  absl::Status CheckAllPrinted(const client::QueryResult& result) const;

  const Console& console_;
  const Options options_;
  Statement statement_;
  bool printed_ = false;
  bool broken_off_ = false;
};

}  // namespace graphdb::cli
