#include "sim/bolt/connection.h"

#include <utility>

#include "core/bolt/version.h"

namespace graphdb::sim {

BoltConnection::BoltConnection(EventLoop& loop, Options options)
    : loop_(loop), options_(std::move(options)) {}

void BoltConnection::Receive(absl::string_view bytes) {
  if (handshake_.size() < bolt::kHandshakeBytes) TakeHandshake(&bytes);
  if (session_ == nullptr) return;
  inbox_.Add(bytes);
  Pump();
}

void BoltConnection::SetCongested(bool congested) {
  congested_ = congested;
  if (session_ != nullptr && !congested) session_->Advance();
}

void BoltConnection::TakeHandshake(absl::string_view* bytes) {
  const absl::string_view part = bytes->substr(0, bolt::kHandshakeBytes - handshake_.size());
  handshake_.append(part.data(), part.size());
  bytes->remove_prefix(part.size());
  if (handshake_.size() < bolt::kHandshakeBytes) return;
  const std::optional<bolt::Version> version = bolt::Negotiate(handshake_);
  Write(bolt::HandshakeAnswer(version));
  if (!version.has_value()) return Close();
  session_ = std::make_shared<bolt::Session>(
      *this, bolt::Session::Options{*version, options_.session, options_.own_route});
}

void BoltConnection::Pump() {
  for (bolt::Received& message : inbox_.Take(state_)) {
    state_.unreleased_bytes += message.bytes;
    if (message.message.ok()) NoteAgent(*message.message);
    session_->Receive(std::move(message));
  }
  session_->Advance();
}

// HELLO names the driver. Object mappers name themselves in the last field of BEGIN and RUN.
void BoltConnection::NoteAgent(const bolt::Message& message) {
  if (message.fields.empty()) return;
  const v1::Value& extra = message.fields.back();
  if (driver_agent_.empty()) {
    driver_agent_ = bolt::Entry(extra, "user_agent").string_value() + " " +
                    bolt::Entry(bolt::Entry(extra, "bolt_agent"), "product").string_value();
  }
  const std::string& library = bolt::Entry(bolt::Entry(extra, "tx_metadata"), "app").string_value();
  if (!library.empty()) library_agent_ = library;
}

void BoltConnection::Write(std::string bytes) {
  if (loop_.Alive(options_.life)) options_.write(std::move(bytes));
}

void BoltConnection::Release(size_t bytes) {
  state_.unreleased_bytes -= bytes;
  if (inbox_.has_messages()) Post("bolt.received", &BoltConnection::Pump);
}

void BoltConnection::Close() {
  if (loop_.Alive(options_.life)) options_.close();
}

void BoltConnection::Send(v1::ClientRequest request, bolt::Reply reply, bolt::Backlog backlog) {
  ++open_calls_;
  auto counted = [weak = weak_from_this(),
                  reply = std::move(reply)](v1::ClientResponse response) mutable {
    const std::shared_ptr<BoltConnection> self = weak.lock();
    if (self == nullptr) return;
    if (response.last()) --self->open_calls_;
    reply(std::move(response));
  };
  unsent_.push_back({std::move(request), std::move(counted), std::move(backlog)});
  Post("bolt.request", &BoltConnection::SendOldest);
}

void BoltConnection::SendOldest() {
  Request request = std::move(unsent_.front());
  unsent_.pop_front();
  options_.send(std::move(request.message), std::move(request.reply), std::move(request.backlog));
}

void BoltConnection::After(Duration delay, absl::AnyInvocable<void()> callback) {
  if (!loop_.Alive(options_.life)) return;
  loop_.After(delay, options_.life, "bolt.settle", std::move(callback));
}

void BoltConnection::Post(const char* kind, void (BoltConnection::*step)()) {
  if (!loop_.Alive(options_.life)) return;
  loop_.Soon(options_.life, kind, [weak = weak_from_this(), step] {
    if (const std::shared_ptr<BoltConnection> self = weak.lock()) ((*self).*step)();
  });
}

}  // namespace graphdb::sim
