#include "prod/rpc/login_gate.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "prod/rpc/client_service.h"
#include "prod/rpc/errors.h"
#include "prod/rpc/service_rules.h"

namespace graphdb::prod {
namespace {

// A request with the framing of HTTP/2 and TLS.
constexpr size_t kTurnBytesMax = ClientService::kRequestBytesMax + (256u << 10);
// The credit of a connection while no login is required.
constexpr size_t kOpenStepBytes = 256u << 10;
// A review waits for at most this many calls, so that other connections cannot put it off for ever.
constexpr uint64_t kCallsBeforeReviewMax = 1024;

v1::ErrorInfo TooManyBeforeLogin() {
  return MakeError(absl::StatusCode::kUnavailable, v1::UNAVAILABLE_SHARD,
                   "calls_before_login_max: this connection has sent too many calls before its "
                   "first login; try again");
}

}  // namespace

struct LoginGate::Connection {
  std::vector<Visitor*> calls;  // oldest first
  Visitor* turn = nullptr;
  bool logged_in = false;
  bool review_due = false;
  // Counts of the meter: when a call last arrived or was receiving, and from where on the calls
  // may hold more than their windows.
  uint64_t idle_from = 0;
  uint64_t held_from = 0;
};

LoginGate::Connection& LoginGate::ConnectionOf(ReadMeter& meter) {
  if (!meter.notes().has_value()) meter.notes().emplace<Connection>();
  return std::any_cast<Connection&>(meter.notes());
}

LoginGate::Visitor::~Visitor() {
  if (meter_ == nullptr) return;
  std::erase(ConnectionOf(*meter_).calls, this);
  EndTurn();
  gate_->ReviewLater(meter_);
}

void LoginGate::Visitor::Enter(LoginGate* gate, const std::function<std::string()>& peer) {
  gate_ = gate;
  if (gate->required()) meter_ = ReadMeter::Find(gate->port_, peer());
  if (meter_ == nullptr) return;
  Connection& connection = ConnectionOf(*meter_);
  for (Visitor* const other : connection.calls) ++other->companions_;
  connection.calls.push_back(this);
  ++gate->entered_;
  connection.idle_from = meter_->bytes_read();
}

bool LoginGate::Visitor::awaits_login() const {
  return meter_ != nullptr && !ConnectionOf(*meter_).logged_in;
}

void LoginGate::Visitor::AwaitTurn() {
  if (!awaits_login()) return OnTurn();
  Connection& connection = ConnectionOf(*meter_);
  waiting_ = connection.turn != nullptr;
  if (waiting_) return;
  connection.turn = this;
  OnTurn();
}

void LoginGate::Visitor::BeginRead() {
  if (!awaits_login()) return;
  reading_ = true;
  read_from_ = meter_->bytes_read();
  companions_ = ConnectionOf(*meter_).calls.size() - 1;
}

void LoginGate::Visitor::EndRead() {
  if (std::exchange(reading_, false)) ConnectionOf(*meter_).idle_from = meter_->bytes_read();
}

void LoginGate::Visitor::EndTurn() {
  waiting_ = false;
  if (meter_ == nullptr) return;
  Connection& connection = ConnectionOf(*meter_);
  if (connection.turn != this) return;
  connection.turn = nullptr;
  connection.idle_from = meter_->bytes_read();
  const auto next = std::find_if(connection.calls.begin(), connection.calls.end(),
                                 [](const Visitor* call) { return call->waiting_; });
  if (next != connection.calls.end()) (*next)->AwaitTurn();
  gate_->ReviewLater(meter_);
}

void LoginGate::Visitor::NoteLogin() {
  if (!awaits_login()) return;
  Connection& connection = ConnectionOf(*meter_);
  connection.logged_in = true;
  connection.turn = nullptr;
  meter_->Remove();
  for (Visitor* const call : std::exchange(connection.calls, {})) {
    if (std::exchange(call->waiting_, false)) call->OnTurn();
  }
}

void LoginGate::OnSpent(std::shared_ptr<ReadMeter> meter) {
  loop_->Post("client.credit", [this, meter = std::move(meter)] {
    if (!required()) return Review(*meter);
    ReviewWhenSettled(meter, entered_ + kCallsBeforeReviewMax);
  });
}

// If another loop's thread has read the bytes, their calls reach the gate a few at a time.
// More credit before they have all been counted would let them pile up inside gRPC.
// NOLINTNEXTLINE(misc-no-recursion): the callback does not run on the caller's stack.
void LoginGate::ReviewWhenSettled(std::shared_ptr<ReadMeter> meter, uint64_t entered_max) {
  const uint64_t bytes_read = meter->bytes_read();
  // NOLINTNEXTLINE(misc-no-recursion): as above.
  auto review = [this, meter = std::move(meter), entered_max, bytes_read, before = entered_] {
    // Another review has granted credit meanwhile, and the calls in those bytes are not counted.
    if (meter->bytes_read() != bytes_read && meter->spent()) {
      return ReviewWhenSettled(meter, entered_ + kCallsBeforeReviewMax);
    }
    if (entered_ == before || entered_ >= entered_max) return Review(*meter);
    ReviewWhenSettled(meter, entered_max);
  };
  loop_->AfterCompletions("client.credit", std::move(review));
}

// As an event, so that reads whose bytes have already arrived complete first.
void LoginGate::ReviewLater(const std::shared_ptr<ReadMeter>& meter) {
  if (!meter->spent() || std::exchange(ConnectionOf(*meter).review_due, true)) return;
  OnSpent(meter);
}

void LoginGate::Refuse(Visitor& call, v1::ErrorInfo error) {
  call.EndRead();
  call.EndTurn();
  call.OnRefused(std::move(error));
}

// The meter cannot tell the calls apart. A request is blamed only if it is too long even after
// every other call has filled its window.
void LoginGate::RefuseLongReads(Connection& connection, uint64_t bytes_read) {
  for (Visitor* const call : connection.calls) {
    if (!call->reading_) continue;
    const bool has_turn = call == connection.turn;
    const size_t allowed = std::min(call->companions_, has_turn ? kFewCalls : 0);
    const size_t bytes_max = has_turn ? kTurnBytesMax + allowed * kWindowBytes : kSideBytesMax;
    if (bytes_read - call->read_from_ <= bytes_max) continue;
    Refuse(*call, call->companions_ > allowed
                      ? TooManyBeforeLogin()
                      : RequestTooLong(has_turn ? ClientService::kRequestBytesMax : kSideBytesMax));
  }
}

void LoginGate::RefuseWaitingCalls(Connection& connection) {
  size_t kept = 0;
  for (Visitor* const call : connection.calls) {
    if (call->waiting_ && ++kept > kFewCalls / 2) Refuse(*call, TooManyBeforeLogin());
  }
}

void LoginGate::Review(ReadMeter& meter) const {
  Connection& connection = ConnectionOf(meter);
  connection.review_due = false;
  if (!meter.spent()) return;
  const uint64_t bytes_read = meter.bytes_read();
  if (!required()) {
    connection.idle_from = connection.held_from = bytes_read + kOpenStepBytes;
    return meter.Grant(kOpenStepBytes);
  }
  RefuseLongReads(connection, bytes_read);
  const Visitor* const turn = connection.turn;
  // Calls that wait for a check are likely to be let in, so they are delayed and not refused.
  const bool checking = turn != nullptr && !turn->reading_;
  if (connection.calls.size() <= kFewCalls) {
    connection.held_from = turn == nullptr ? bytes_read : turn->read_from_;
  } else if (connection.calls.size() > kCallsMax ||
             bytes_read > connection.held_from + ClientService::kRequestBytesMax) {
    if (!checking) RefuseWaitingCalls(connection);
    return;
  }
  if (turn != nullptr && turn->reading_) connection.idle_from = bytes_read;
  if (bytes_read <= connection.idle_from + kIdleBytesMax) return meter.Grant(ReadMeter::kStepBytes);
  if (!checking) meter.Close();
}

}  // namespace graphdb::prod
