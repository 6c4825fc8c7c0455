// TestHost: runs a Session on bytes, and holds its requests until the test answers them.
//
// Tests only.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/bolt/framing.h"
#include "core/bolt/session.h"

namespace graphdb::bolt {

class TestHost final : public SessionHost {
 public:
  struct Request {
    v1::ClientRequest request;
    Reply reply;
    Backlog backlog;
  };

  explicit TestHost(Version version, std::shared_ptr<MemoryPool> memory = nullptr)
      : session_(std::make_shared<Session>(*this,
                                           Session::Options{version, 1, {}, std::move(memory)})) {}

  void Receive(absl::string_view message) {
    ++unreleased_;
    session_->Receive({DecodeRequest(message), 1, false, std::string(message)});
    session_->Advance();
  }
  // Answers the oldest request, and lets the timers fire.
  void Answer(v1::ClientResponse response) {
    if (response.last()) {
      Request oldest = std::move(requests_.front());
      requests_.pop_front();
      oldest.reply(std::move(response));
    } else {
      requests_.front().reply(std::move(response));
      requests_.push_back(std::move(requests_.front()));
      requests_.pop_front();
    }
    FireTimers();
  }
  void SetCongested(bool congested) {
    congested_ = congested;
    session_->Advance();
    FireTimers();
  }

  // One letter for each message sent so far: Success, Record, Ignored or Failure.
  const std::string& sent() const { return sent_; }
  const std::string& last_failure() const { return last_failure_; }
  const std::deque<Request>& requests() const { return requests_; }
  size_t unreleased() const { return unreleased_; }
  bool closed() const { return closed_; }

 private:
  void FireTimers() {
    for (auto& timer : std::exchange(timers_, {})) timer();
  }
  void Write(std::string bytes) override {
    GRAPHDB_CHECK(!closed_);
    for (absl::string_view rest = bytes; !rest.empty();) {
      const std::string message = dechunker_.Take(&rest).value().value();
      const auto tag = static_cast<uint8_t>(message.at(1));
      if (tag == kFailure) last_failure_ = message;
      sent_ += tag == kSuccess ? 'S' : tag == kRecord ? 'R' : tag == kIgnored ? 'I' : 'F';
    }
  }
  bool IsCongested() const override { return congested_; }
  void Release(size_t bytes) override { unreleased_ -= bytes; }
  void NoteLoggedIn(bool logged_in) override { logged_in_ = logged_in; }
  void Close() override { closed_ = true; }
  void Send(v1::ClientRequest request, Reply reply, Backlog backlog) override {
    GRAPHDB_CHECK(logged_in_ || request.admin().has_raft_stats()) << "a request before the login";
    requests_.push_back({std::move(request), std::move(reply), std::move(backlog)});
  }
  void After(Duration, absl::AnyInvocable<void()> callback) override {
    timers_.push_back(std::move(callback));
  }
  Instant Now() const override { return {}; }
  int64_t WallUnixMilliseconds() const override { return 7'000; }

  Dechunker dechunker_;
  std::string sent_;
  std::string last_failure_;
  std::deque<Request> requests_;
  std::vector<absl::AnyInvocable<void()>> timers_;
  size_t unreleased_ = 0;
  bool congested_ = false;
  bool logged_in_ = false;
  bool closed_ = false;
  const std::shared_ptr<Session> session_;
};

}  // namespace graphdb::bolt
