// NOLINTBEGIN(misc-no-recursion): a handler starts the next operation, but not on its own stack.
#include "prod/bolt/connection.h"

#include <boost/asio/post.hpp>
#include <optional>
#include <utility>

namespace graphdb::bolt {
namespace {

constexpr size_t kNoopBytes = 2;  // a chunk of length zero

}  // namespace

Connection::Connection(std::shared_ptr<SocketStream> socket, const Options& options, Events events)
    : socket_(std::move(socket)),
      executor_(socket_->executor()),
      options_(options),
      events_(std::move(events)),
      deadline_timer_(executor_),
      keep_alive_timer_(executor_),
      probe_timer_(executor_),
      inbox_(options.memory) {}

Stream& Connection::stream() {
  if (websocket_ != nullptr) return *websocket_;
  return *socket_;
}

Stream::Done Connection::Then(Step step) {
  return [this, self = shared_from_this(), step](ErrorCode error, size_t) {
    error || state_ == State::kClosed ? Close() : (this->*step)();
  };
}

void Connection::Post(Step step) {
  asio::post(executor_, [this, self = shared_from_this(), step] {
    if (state_ != State::kClosed) (this->*step)();
  });
}

void Connection::After(asio::steady_timer& timer, std::chrono::nanoseconds delay, Step step) {
  timer.expires_after(delay);
  timer.async_wait([this, self = shared_from_this(), step](ErrorCode error) {
    if (!error && state_ != State::kClosed) (this->*step)();
  });
}

void Connection::Start() {
  AwaitLogin();
  socket_->Start(Then(&Connection::ReadHandshake));
}

void Connection::AwaitLogin() {
  After(deadline_timer_, options_.login_timeout, &Connection::CloseUnlessLoggedIn);
}

void Connection::CloseUnlessLoggedIn() {
  if (!logged_in_) Close();
}

void Connection::NoteLoggedIn(bool logged_in) {
  if (!logged_in) Post(&Connection::AwaitLogin);
  logged_in_ = logged_in;
}

void Connection::ReadHandshake() {
  stream().ReadSome(asio::buffer(input_.data(), kHandshakeBytes - handshake_.size()),
                    [this, self = shared_from_this()](ErrorCode error, size_t bytes) {
                      if (error || state_ == State::kClosed) return Close();
                      handshake_.append(input_.data(), bytes);
                      OnHandshakeBytes();
                    });
}

void Connection::OnHandshakeBytes() {
  if (websocket_ == nullptr && WebSocket::IsHttp(handshake_)) return AcceptWebSocket();
  if (handshake_.size() < kHandshakeBytes) return ReadHandshake();
  const std::optional<Version> version = Negotiate(handshake_);
  Write(HandshakeAnswer(version));
  if (!version.has_value()) return CloseAfterWrites();
  events_.opened(shared_from_this(), {*version, socket_->Peer(), socket_->CertificateName()});
  Read();
}

void Connection::AcceptWebSocket() {
  websocket_ = WebSocket::Over(*socket_, executor_, options_.site,
                               {socket_->has_tls(), socket_->OwnOrigins()});
  websocket_->Accept(std::exchange(handshake_, {}), Then(&Connection::ReadHandshake));
}

// In this order, because logged_in_ does not change while no message is unreleased.
Inbox::SessionState Connection::session_state() const {
  const size_t unreleased = unreleased_;
  return {unreleased, logged_in_};
}

// Passes on the messages for which the session has room, and reads on if the inbox has room.
void Connection::Pump() {
  if (state_ != State::kOpen) return Read();
  if (decoding_aside_) return;
  pump_on_release_ = true;  // first, so that no concurrent Release is missed
  const Inbox::SessionState session = session_state();
  const bool decodes = inbox_.has_messages() && session.logged_in &&
                       session.unreleased_bytes < Inbox::kUnreleasedBytesMax;
  if (decodes && input_bytes_ > kInlineBytesMax && options_.run_aside) return DecodeAside();
  PassOn(inbox_.Take(session));
}

void Connection::DecodeAside() {
  decoding_aside_ = true;
  ScheduleKeepAlive();
  const auto messages = std::make_shared<std::vector<Received>>();
  options_.run_aside(
      [this, messages, session = session_state()] { *messages = inbox_.Take(session); },
      [this, messages, self = shared_from_this()] {
        decoding_aside_ = false;
        if (state_ == State::kClosed) return;
        if (state_ == State::kOpen) PassOn(std::move(*messages));
        // The session may also have released messages in the meantime.
        const std::optional<size_t> bytes = std::exchange(read_meanwhile_, std::nullopt);
        bytes.has_value() ? OnInput(*bytes) : Pump();
      });
}

void Connection::PassOn(std::vector<Received> messages) {
  if (!inbox_.has_messages() && !inbox_.has_partial_message()) input_bytes_ = 0;
  for (const Received& message : messages) unreleased_ += message.bytes;
  const bool full = inbox_.IsFull(session_state());
  if (!full && !inbox_.has_messages()) pump_on_release_ = false;
  ScheduleKeepAlive();
  if (!messages.empty()) events_.received(std::move(messages));
  if (!full) return Read();
  if (!std::exchange(probing_, true)) After(probe_timer_, kProbeInterval, &Connection::Probe);
}

// A connection that is closing reads on, because its client may not read before it has written.
void Connection::Read() {
  if (std::exchange(reading_, true)) return;
  stream().ReadSome(asio::buffer(input_),
                    [this, self = shared_from_this()](ErrorCode error, size_t bytes) {
                      if (state_ == State::kClosed) return;
                      // A client that has only ended its output still gets the last answer.
                      if (!error) return OnInput(bytes);
                      if (state_ == State::kOpen && (decoding_aside_ || !inbox_.refused())) Close();
                    });
}

void Connection::OnInput(size_t bytes) {
  if (decoding_aside_) {
    read_meanwhile_ = bytes;
    return;
  }
  reading_ = false;
  input_bytes_ += bytes;
  if (state_ == State::kOpen) inbox_.Add({input_.data(), bytes});
  Pump();
}

void Connection::Release(size_t bytes) {
  unreleased_ -= bytes;
  if (pump_on_release_.exchange(false)) Post(&Connection::Pump);
}

// The client's FIN may be stuck behind data that is not being read. Its machine answers a NOOP for
// a closed socket with a reset, which the next probe sees.
void Connection::Probe() {
  probing_ = !reading_;
  if (!probing_) return;
  if (socket_->HasPeerClosed()) return Close();
  AskForNoop();
  After(probe_timer_, kProbeInterval, &Connection::Probe);
}

// A driver's timeout also runs while it sends a large message.
bool Connection::HasOpenRequest() const {
  return state_ == State::kOpen && (decoding_aside_ || unreleased_ > 0 || inbox_.has_messages() ||
                                    (logged_in_ && inbox_.has_partial_message()));
}

void Connection::ScheduleKeepAlive() {
  if (!HasOpenRequest() || std::exchange(keeping_alive_, true)) return;
  After(keep_alive_timer_, options_.keep_alive_interval / 2, &Connection::KeepAlive);
}

void Connection::KeepAlive() {
  keeping_alive_ = false;
  if (!HasOpenRequest()) return;
  if (socket_->IsPeerUnreachable()) return Close();
  if (!std::exchange(wrote_recently_, false)) AskForNoop();
  ScheduleKeepAlive();
}

void Connection::AskForNoop() {
  if (!std::exchange(noop_asked_, true)) events_.noop_due(shared_from_this());
}

void Connection::AnswerNoopDue(bool writes) {
  Post(writes ? &Connection::AppendNoop : &Connection::SkipNoop);
}

void Connection::AppendNoop() {
  noop_asked_ = false;
  if (!HasOpenRequest() || unwritten_ > 0) return;
  unwritten_ += kNoopBytes;
  to_write_.append(kNoopBytes, '\0');
  WriteNext();
}

void Connection::Write(std::string bytes) {
  unwritten_ += bytes.size();
  asio::post(executor_, [this, self = shared_from_this(), bytes = std::move(bytes)] {
    to_write_ += bytes;
    WriteNext();
  });
}

void Connection::WriteNext() {
  if (!writing_.empty() || state_ == State::kFinishing || state_ == State::kClosed) return;
  if (to_write_.empty()) return state_ == State::kFlushing ? Finish() : void();
  writing_ = std::exchange(to_write_, {});
  wrote_recently_ = true;
  stream().WriteAll(asio::buffer(writing_),
                    [this, self = shared_from_this()](ErrorCode error, size_t bytes) {
                      if (error || state_ == State::kClosed) return Close();
                      std::string().swap(writing_);
                      if (unwritten_.fetch_sub(bytes) >= kUnwrittenBytesMax) events_.received({});
                      WriteNext();
                    });
}

void Connection::CloseAfterWrites() { Post(&Connection::BeginClosing); }

void Connection::BeginClosing() {
  if (state_ != State::kOpen) return;
  state_ = State::kFlushing;
  Read();
  WriteNext();
}

// In a browser, the JavaScript driver fails its open requests only if the WebSocket ends without
// the closing handshake. So that handshake is reserved for clients that expect the end.
void Connection::Finish() {
  if (websocket_ == nullptr || decoding_aside_ || !inbox_.saw_goodbye()) return Close();
  state_ = State::kFinishing;
  After(deadline_timer_, SocketStream::kLingerIdle, &Connection::Close);
  websocket_->Close(Then(&Connection::Close));
}

void Connection::Close() {
  if (std::exchange(state_, State::kClosed) == State::kClosed) return;
  deadline_timer_.cancel();
  keep_alive_timer_.cancel();
  probe_timer_.cancel();
  events_.closed();
  socket_->Close(events_.socket_closed);
}

}  // namespace graphdb::bolt
// NOLINTEND(misc-no-recursion)
