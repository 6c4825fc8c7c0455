// ResultPrinter: prints the results of `query` and `exec` as a table, as JSON or as CSV.
// Notifications go to standard error in every format.
//
// Not synchronised.
#pragma once

#include <string>
#include <vector>

#include "prod/cli/console.h"
#include "prod/client/client.h"

namespace graphdb::cli {

struct StatementResult {
  client::QueryResult result;
  std::vector<v1::OperatorProfile> profile;
};

struct CsvStyle {
  bool guard_formulas = true;   // an apostrophe precedes text that a spreadsheet would evaluate
  bool escape_control = false;  // for a terminal
};

class ResultPrinter {
 public:
  // `format` is "table", "json" or "csv". The results of a script form one array in JSON.
  ResultPrinter(const Console& console, std::string format, bool script, CsvStyle style);

  // Limits tables to this many columns of the terminal; 0: no limit.
  void FitTo(size_t width) { width_ = width; }
  void Print(const StatementResult& statement);
  // Completes the output, also after a failure.
  void Finish();

 private:
  void PrintCsv(const StatementResult& statement);

  const Console& console_;
  const std::string format_;
  const bool script_;
  const CsvStyle style_;
  size_t width_ = 0;
  bool printed_ = false;
};

}  // namespace graphdb::cli
