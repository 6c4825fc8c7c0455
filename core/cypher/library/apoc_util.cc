// apoc.util: assertions, digests and pauses.
#include <md5.h>
#include <sha1.h>
#include <sha2.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/text_chunks.h"
#include "core/cypher/library/text_format.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace library {
namespace {

// Libraries find their own message by the words that Neo4j puts before it.
absl::Status Validated(EvalContext& context, absl::string_view call, const Datum* args) {
  if (!IsTruthy(args[0])) return absl::OkStatus();
  const DatumList values = ItemsOf(args[2]);
  std::string message = PlainText(args[1]);
  if (!values.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(message, FormatText(context, call, message, values));
  }
  return RuntimeError(
      "ProcedureError", "ProcedureCallFailed",
      absl::StrCat(call, " failed. Caused by: java.lang.RuntimeException: ", message));
}

Result ValidatePredicate(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_RETURN_IF_ERROR(Validated(context, "apoc.util.validatePredicate", args));
  return Datum::Boolean(true);
}

Task<absl::Status> Validate(ProcedureCall& call) {
  const std::array<Datum, 3> args = {call[0], call[1], call[2]};
  co_return Validated(call.eval(), call.name(), args.data());
}

Task<absl::Status> Sleep(ProcedureCall& call) {
  constexpr double kSliceMs = 50;  // after which a statement that has been stopped ends
  for (double left = call[0].number(); left > 0; left -= kSliceMs) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await call.host().Sleep(
        Duration::Milliseconds(static_cast<int64_t>(std::min(left, kSliceMs)))));
  }
  co_return absl::OkStatus();
}

template <typename State, auto kInit, auto kUpdate, auto kEnd>
Result Digest(EvalContext& context, const Datum* args, size_t) {
  State state;
  kInit(&state);
  const auto add = [&state](absl::string_view chunk) {
    kUpdate(&state, reinterpret_cast<const uint8_t*>(chunk.data()), chunk.size());
    return absl::OkStatus();
  };
  for (const Datum& item : args[0].list()) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context, item));
    GRAPHDB_RETURN_IF_ERROR(ForEachChunk(context, JavaText(item, /*null_text=*/""), add));
  }
  std::array<char, SHA512_DIGEST_STRING_LENGTH> digest = {};
  return Text(kEnd(&state, digest.data()));
}

Result Version(EvalContext&, const Datum*, size_t) { return Text("5.26.0"); }

constexpr FunctionSpec kApocUtilFunctions[] = {
    Apoc("apoc.util.md5(values :: LIST<ANY>) :: STRING",
         "The MD5 digest of the joined values, in hexadecimal.",
         Digest<MD5_CTX, MD5Init, MD5Update, MD5End>),
    Apoc("apoc.util.sha1(values :: LIST<ANY>) :: STRING",
         "The SHA-1 digest of the joined values, in hexadecimal.",
         Digest<SHA1_CTX, SHA1Init, SHA1Update, SHA1End>),
    Apoc("apoc.util.sha256(values :: LIST<ANY>) :: STRING",
         "The SHA-256 digest of the joined values, in hexadecimal.",
         Digest<SHA2_CTX, SHA256Init, SHA256Update, SHA256End>),
    Apoc("apoc.util.sha512(values :: LIST<ANY>) :: STRING",
         "The SHA-512 digest of the joined values, in hexadecimal.",
         Digest<SHA2_CTX, SHA512Init, SHA512Update, SHA512End>),
    Apoc("apoc.util.validatePredicate(predicate :: BOOLEAN | NULL, message :: STRING | NULL, "
         "params :: LIST<ANY> | NULL) :: BOOLEAN",
         "Fails with a formatted message if the predicate is true, and is true otherwise.",
         ValidatePredicate, kGuards),
    Apoc("apoc.version() :: STRING", "The release of APOC that GraphDB follows.", Version),
};

constexpr BuiltinProcedure kApocUtilProcedures[] = {
    {"apoc.util.sleep(duration :: INTEGER | FLOAT)", ProcedureMode::kRead,
     "Waits for so many milliseconds.", Sleep, kRepeatable},
    {"apoc.util.validate(predicate :: BOOLEAN | NULL, message :: STRING | NULL, params :: "
     "LIST<ANY> | NULL)",
     ProcedureMode::kRead, "Fails with a formatted message if the predicate is true.", Validate,
     kRepeatable},
};

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> ApocUtilFunctions() { return library::kApocUtilFunctions; }
absl::Span<const BuiltinProcedure> ApocUtilProcedures() { return library::kApocUtilProcedures; }

}  // namespace graphdb::cypher
