// ProcedureCall: what the body of a built-in procedure sees of one call.
//
// A body writes the graph only by running statements, and usually reads it so too. They are part of
// the calling statement: they share its transaction, its memory budget and its timeout, and they
// may do only what the procedure's mode allows.
//
// A body that accessed records itself would have to repeat what the operators do for validation,
// constraints, indexes and memory.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/cypher/api/query.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher {

class ProcedureCall {
 public:
  struct Table {
    std::vector<std::string> columns;
    std::vector<DatumList> rows;

    // Each row as a map by column.
    DatumList Maps() && {
      DatumList maps;
      for (DatumList& row : rows) {
        DatumMap map;
        for (size_t i = 0; i < columns.size(); ++i) map[columns[i]] = std::move(row[i]);
        maps.push_back(Datum::Map(std::move(map)));
      }
      return maps;
    }
  };
  struct Outcome {
    absl::Status error;  // if it is not OK, the transaction has had no effect
    Counters counters;
    int64_t sum = 0;  // of the integers in the first column
  };
  using TakeRows = std::function<Task<absl::Status>(Table)>;
  // The rest of a call that yields its rows as the statement asks for them.
  class Stream {
   public:
    virtual ~Stream() = default;
    // Yields the next few rows, or none. False if there are no more after these.
    virtual txn::AsyncOr<bool> Advance() = 0;
  };

  virtual ~ProcedureCall() = default;

  virtual absl::string_view name() const = 0;
  // An argument, as BindArguments leaves it. Only one that its signature allows to be is null.
  virtual const Datum& operator[](size_t i) const = 0;
  virtual EvalContext& eval() = 0;
  virtual const ExecuteOptions& options() const = 0;
  ExecutionHost& host() const { return *options().host; }

  // For reads that no statement can express, and the values of the elements that they find.
  virtual txn::GraphTransaction& transaction() = 0;
  virtual Datum NodeById(ElementId id) = 0;
  virtual Datum Adopt(graph::Relationship relationship) = 0;

  // The statement takes no more rows of this call.
  virtual uint64_t rows_wanted() const = 0;
  // One value for each column of the signature.
  virtual absl::Status Yield(DatumList row) = 0;
  // For a procedure that only reads: the call goes on with `rest` after its body has returned.
  virtual void Continue(std::unique_ptr<Stream> rest) = 0;
  // Counts memory that the body holds until it ends. The tables below have been counted.
  virtual absl::Status Hold(size_t bytes) = 0;
  // As ExecutionContext::Work.
  virtual Task<absl::Status> Work(size_t rows) = 0;

  // Runs the procedure's own statement, in which $0, $1 and so on stand for `values`.
  virtual txn::AsyncOr<Table> Run(std::string text, DatumList values) = 0;
  // Runs a statement that the caller has written. An error has its position in that text.
  virtual txn::AsyncOr<Table> RunGiven(std::string text, DatumMap parameters) = 0;

  // These two are for kOwnTransactions, and take statements that the caller has written.
  // Hands the rows of a read to `take`, in tables of at most `rows_max` rows. It sees nothing that
  // RunApart writes meanwhile.
  virtual Task<absl::Status> ReadGiven(std::string text, DatumMap parameters, size_t rows_max,
                                       TakeRows take) = 0;
  // Runs a statement in a transaction of its own, and commits that. Within an explicit transaction
  // it becomes a part of that one instead, and its error is the result.
  // The statement runs once for each map in `runs`, whose entries are further parameters.
  // `rows` is as in InnerTransaction.
  virtual txn::AsyncOr<Outcome> RunApart(std::string text, DatumMap parameters, DatumList runs,
                                         size_t rows) = 0;

  void Warn(Notification notification) const { host().Notify(std::move(notification)); }
  // Monotonic nanoseconds, and the whole seconds that have passed since such a time.
  int64_t Now() const { return host().Nanoseconds(); }
  Datum SecondsSince(int64_t begun) const {
    return Datum::Integer((Now() - begun) / graph::kNanosPerSecond);
  }

  // GCC 12 cannot compile a braced list inside co_await.
  template <typename... Values>
  txn::AsyncOr<Table> Query(std::string text, const Values&... values) {
    return Run(std::move(text), DatumList{values...});
  }
};

}  // namespace graphdb::cypher
