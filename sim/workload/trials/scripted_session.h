// ScriptedSession: a Bolt session whose driver, node and clock are played by a trial.
//
// Not synchronized.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/bolt/framing.h"
#include "core/bolt/session.h"
#include "sim/bolt/wire.h"
#include "sim/bolt/wire_values.h"
#include "sim/workload/trials/report.h"

namespace graphdb::sim {

// Other connections have all memory above `available`.
struct CountingPool final : bolt::MemoryPool {
  absl::Status Resize(size_t from, size_t to) override;

  size_t available = SIZE_MAX;
  size_t held = 0;
};

class ScriptedSession final : public bolt::SessionHost {
 public:
  static constexpr uint64_t kId = 77;

  struct Request {
    v1::ClientRequest message;
    bolt::Reply reply = [](const v1::ClientResponse&) {};
    bolt::Backlog backlog = [] { return std::nullopt; };
  };

  // It draws the version, and begins a case of the report.
  ScriptedSession(const char* scene, Random& rng, TrialReport& report,
                  std::optional<bolt::OwnRoute> own_route = {});

  // `extra` is added to HELLO. Returns what its answer has.
  v1::Value Greet(WireEntries extra = {});
  // Sends LOGON, unless Greet has had to send the credentials.
  void LogIn();

  void Post(absl::string_view name, std::vector<v1::Value> fields = {});
  void Pass(Duration time);
  // The oldest request that the node has not seen. It must carry the credentials.
  Request Take(v1::ClientRequest::BodyCase body);
  bool has_request() const { return !requests_.empty(); }
  // `letters` has an S, R, I or F for each message since the last call. Returns the field of the
  // last one.
  v1::Value ExpectAnswers(absl::string_view letters);
  // The only message is a FAILURE with this code, which lacks its "Neo.".
  v1::Value ExpectFailure(absl::string_view code);

  const int version;  // 54 for 5.4
  const std::shared_ptr<CountingPool> pool = std::make_shared<CountingPool>();
  std::string user = "ada";
  bool closed = false;
  bool logged_in = false;

  void Write(std::string bytes) override;
  bool IsCongested() const override { return false; }
  void Release(size_t) override {}
  void NoteLoggedIn(bool now) override { logged_in = now; }
  void Close() override { closed = true; }
  void Send(v1::ClientRequest request, bolt::Reply reply, bolt::Backlog backlog) override;
  void After(Duration delay, absl::AnyInvocable<void()> callback) override;
  Instant Now() const override { return Instant() + elapsed_; }
  int64_t WallUnixMilliseconds() const override { return 1'000'000 + elapsed_.milliseconds(); }

 private:
  WireEntries Token() const;
  void AcceptLogin();

  Random& rng_;
  TrialReport& report_;
  Duration elapsed_;
  std::multimap<Duration, absl::AnyInvocable<void()>> timers_;
  std::deque<Request> requests_;
  bolt::Dechunker dechunker_;
  std::string letters_;
  v1::Value last_field_;
  std::shared_ptr<bolt::Session> session_;
};

// A response with the column `v` and so many rows.
v1::ClientResponse RowsResponse(int rows, bool last, v1::StatementKind kind = v1::STATEMENT_READ);
v1::ClientResponse FailedResponse(v1::ErrorReason reason);
// The fields of RUN.
std::vector<v1::Value> RunFields(const WireEntries& extra = {}, const WireEntries& parameters = {});
// The fields of a PULL or DISCARD.
std::vector<v1::Value> FetchFields(int64_t count = -1, int64_t qid = -1);

}  // namespace graphdb::sim
