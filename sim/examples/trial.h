// ExampleTrial: one execution of one step of a case. It chooses the protocol, builds the request
// and judges the answer.
//
// Invariant: unless the cluster is calm, an answer that a fault can explain is never a mismatch.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/env/random.h"
#include "proto/client.pb.h"
#include "sim/bolt/transcript.h"
#include "sim/examples/bolt_answers.h"
#include "sim/examples/case_file.h"

namespace graphdb::sim {

struct TrialSetting {
  std::string tag;            // makes the names of this execution of the case unique
  std::string anchor;         // a label that exactly one node has
  bool calm = false;          // there is no fault and no other client
  std::string previous = {};  // TrialVerdict::answer of the previous step
};

struct TrialVerdict {
  enum class Kind : uint8_t { kPassed, kAbandoned, kMismatch };

  Kind kind = Kind::kPassed;
  std::string message = {};
  std::string answer = {};  // of a compared step
};

class ExampleTrial {
 public:
  ExampleTrial(ExampleStep step, TrialSetting setting, Random& rng);

  bool writes() const { return step_.writes; }
  const v1::QueryRequest& query() const { return query_; }
  // Has no messages if the step uses the client protocol.
  const BoltDialogue& dialogue() const { return dialogue_; }

  // `error` has a code unless the statement is known to have succeeded.
  TrialVerdict Judge(const v1::ErrorInfo& error, const v1::QueryRows& rows,
                     v1::StatementKind kind) const;
  TrialVerdict Judge(const BoltTranscript& transcript) const;

 private:
  v1::StatementKind ExpectedKind(const v1::QueryRows& rows) const;
  TrialVerdict JudgeRows(const v1::QueryRows& rows) const;
  TrialVerdict JudgeMessage(const std::string& message) const;
  TrialVerdict Compare(absl::string_view actual, absl::string_view pattern) const;
  TrialVerdict Mismatch(absl::string_view actual, absl::string_view expected) const;
  // For an answer that a fault can explain.
  TrialVerdict Disturbed(absl::string_view what) const;

  ExampleStep step_;  // with its macros expanded
  TrialSetting setting_;
  std::optional<size_t> error_offset_;
  v1::QueryRequest query_;
  BoltStyle style_;
  BoltDialogue dialogue_;
};

}  // namespace graphdb::sim
