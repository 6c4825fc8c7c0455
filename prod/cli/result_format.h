// ResultFormat: turns the result of one statement into a table, JSON or CSV, a few rows at a time.
//
// Invariants:
//   1. The text of JSON and CSV does not depend on when Flush is called. A table's columns are as
//      wide as the rows up to the next Flush need.
//   2. The text of a result that has been broken off cannot be taken for a complete one.
//
// Not synchronised.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "prod/client/client.h"

namespace graphdb::cli {

struct ResultStyle {
  std::string format;           // "table", "json" or "csv"
  size_t width = 0;             // limits tables to this many columns of the terminal; 0: no limit
  bool guard_formulas = true;   // in CSV, an apostrophe precedes what a spreadsheet would evaluate
  bool escape_control = false;  // in CSV, for a terminal
};

class ResultFormat {
 public:
  using Write = absl::FunctionRef<void(absl::string_view)>;

  // `columns` is empty for a statement that returns nothing.
  static std::unique_ptr<ResultFormat> Make(const ResultStyle& style,
                                            const std::vector<std::string>& columns);
  virtual ~ResultFormat() = default;

  // Holds the row until the next Flush, and returns about how much memory that takes.
  virtual size_t Add(const v1::Row& row) = 0;
  virtual void Flush(Write write) = 0;
  // One of these follows the last Flush.
  virtual std::string End(const client::QueryResult& result) const = 0;
  virtual std::string BreakOff() const = 0;
  // What goes to standard error after End.
  virtual std::string Remarks(const client::QueryResult& /*result*/) const { return ""; }
};

}  // namespace graphdb::cli
