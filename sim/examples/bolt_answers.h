// Runs the steps of examples over Bolt: builds the messages, checks everything in the answers that
// does not depend on the statement, and converts the rest to the form of the client protocol.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "proto/client.pb.h"
#include "sim/bolt/transcript.h"
#include "sim/bolt/wire.h"
#include "sim/examples/error_class.h"

namespace graphdb::sim {

// How a driver runs one statement.
struct BoltStyle {
  int version = 58;  // ten times the major version, plus the minor one
  bool asks_for_utc = false;
  bool in_transaction = false;
  int64_t fetch_size = -1;

  WireDialect dialect() const { return {version >= 50, version >= 50 || asks_for_utc}; }
};

struct BoltAnswer {
  v1::QueryRows rows;
  std::string type;                  // of the statement: r, w, rw or s
  std::optional<v1::Value> failure;  // with sorted keys
};

BoltStyle DrawBoltStyle(Random& rng);
BoltDialogue StatementDialogue(const v1::QueryRequest& query, const BoltStyle& style, Random& rng);
// An error says how the server has broken the protocol. The transcript is not broken.
absl::StatusOr<BoltAnswer> ReadStatementAnswers(const BoltTranscript& transcript,
                                                const v1::QueryRequest& query,
                                                const BoltStyle& style);
// The text of the FAILURE that reports `error`.
std::string ExpectedFailure(const ErrorClass& error, const std::string& message, int version);
// Null if the map has no such key.
const v1::Value& EntryOf(const v1::Value& map, absl::string_view key);

// A dialogue in the notation of case files, and the answers to it.
std::optional<BoltDialogue> ParseDialogue(absl::string_view text, Random& rng);
std::string TranscriptText(const BoltTranscript& transcript, absl::string_view dialogue);

}  // namespace graphdb::sim
