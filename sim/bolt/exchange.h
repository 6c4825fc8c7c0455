// BoltExchange: what a driver concludes from the answers to one script. It is also the oracle for
// the protocol: each message gets one answer of a kind that the connection's state allows.
//
// Invariant: it reports a definite failure exactly where docs/developing/bolt.md promises that
// the transaction has had no effect, so the history checker tests that promise.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/random.h"
#include "sim/bolt/script.h"
#include "sim/check/history.h"

namespace graphdb::sim {

struct BoltResult {
  Outcome outcome = Outcome::kFail;
  Timestamp commit;                           // from the bookmark
  std::map<int, std::vector<int64_t>> lists;  // by operation
  std::string protocol_error;                 // empty if the server has kept the protocol
};

class BoltExchange {
 public:
  explicit BoltExchange(BoltScript script);

  // The chunks to send now, of one or several messages. Empty while an answer is outstanding.
  std::string TakeOutput(Random& rng);
  // The chunks of a RESET that replaces the rest of the script.
  std::string Interrupt();
  void Receive(absl::string_view bytes);

  bool done() const;
  // The name of the oldest message without an answer.
  const char* awaited() const { return awaited_.empty() ? "nothing" : awaited_.front().name; }
  // What is known so far, and thus the result if the connection breaks now.
  const BoltResult& result() const { return result_; }

 private:
  void SendNext(std::string* out);
  void OnRecord(const v1::Value& fields);
  void OnSuccess(const BoltStep& step, const v1::Value& summary);
  void OnFailure(const BoltStep& step, const v1::Value& error);
  void Report(const BoltStep& step, absl::string_view problem);

  BoltScript unsent_;
  BoltScript awaited_;
  std::map<int, int64_t> qids_;  // by operation
  int64_t records_ = 0;          // for the oldest awaited message
  bool failed_ = false;
  bool reset_sent_ = false;
  BoltResult result_;
};

}  // namespace graphdb::sim
