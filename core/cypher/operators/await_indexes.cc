// db.awaitIndex and db.awaitIndexes. Each input row waits once, and then passes.
#include <algorithm>
#include <cmath>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/builtin_procedures.h"
#include "core/cypher/error.h"
#include "core/cypher/operators/subquery.h"
#include "core/cypher/operators/writer.h"

namespace graphdb::cypher {
namespace {

// No statement may run for so long.
constexpr double kAwaitSecondsMax = 1e6;

// Unset if it is not a number of seconds. Scripts for old releases of Neo4j pass it as a string.
std::optional<Duration> TimeoutOf(const Datum& value) {
  double seconds = 0;
  if (value.is_number()) {
    seconds = value.number();
  } else if (!value.is_string() || !absl::SimpleAtod(value.string(), &seconds)) {
    return std::nullopt;
  }
  if (std::isnan(seconds)) return std::nullopt;
  return Duration::Milliseconds(
      static_cast<int64_t>(std::clamp(seconds, 0.0, kAwaitSecondsMax) * 1000));
}

class AwaitIndexes : public Operator {
 public:
  AwaitIndexes(ExecutionContext& context, const CallNode& plan)
      : Operator(context), call_(*plan.call), input_(plan.OpenChild(context)) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(out));
    if (!more || context_.options().on_system_database) co_return more;
    if (context_.options().schema == nullptr) {
      co_return NotSupported(call_.begin, "this procedure in this context");
    }
    for (size_t i = 0; i < out->rows(); ++i) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Wait(out->row(i)));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1));
    }
    co_return true;
  }

 private:
  // The last parameter is the timeout, and a name may precede it.
  Task<absl::Status> Wait(Datum* row) {
    const absl::Span<const BuiltinField> parameters = call_.builtin->arguments;
    DatumList values(parameters.size());
    Writer writer(context_);
    for (size_t i = 0; i < call_.arguments.size(); ++i) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(values[i], co_await writer.Value(*call_.arguments[i], row));
    }
    if (values.back().is_null()) {
      values.back() = Datum::String(std::string(parameters.back().default_value));
    }
    const std::optional<Duration> timeout = TimeoutOf(values.back());
    if (!timeout.has_value()) co_return WrongArgument("a number of seconds", values.back());
    std::optional<std::string> name;
    if (parameters.size() > 1) {
      if (!values[0].is_string()) co_return WrongArgument("the name of an index", values[0]);
      name = values[0].string();
    }
    const absl::Status status =
        co_await context_.options().schema->Await(std::move(name), *timeout);
    co_return WithOffset(status, call_.begin);
  }

  absl::Status WrongArgument(absl::string_view expected, const Datum& got) const {
    return RuntimeError(
        "TypeError", "InvalidArgumentType",
        absl::StrCat(call_.procedure, " takes ", expected, ", not ", WithArticle(got.kind())),
        call_.begin);
  }

  const CallClause& call_;
  const std::unique_ptr<Operator> input_;
};

}  // namespace

std::unique_ptr<Operator> OpenAwaitIndexes(ExecutionContext& context, const CallNode& plan) {
  return std::make_unique<AwaitIndexes>(context, plan);
}

}  // namespace graphdb::cypher
