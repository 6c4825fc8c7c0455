#include "sim/bolt/dialogue_client.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "core/base/check.h"

namespace graphdb::sim {
namespace {

constexpr Duration kCheckPeriod = Duration::Milliseconds(20);
constexpr absl::string_view kRecord = "\xb1\x71";
constexpr absl::string_view kHasMore = "\xb1\x70\xa1\x88has_more\xc3";

}  // namespace

BoltDialogueClient::~BoltDialogueClient() {
  if (socket_ != nullptr) socket_->Close();
}

void BoltDialogueClient::Run(NodeId gateway, BoltDialogue dialogue, Done done) {
  dialogue_ = std::move(dialogue);
  done_ = std::move(done);
  current_ = 0;
  dechunker_ = {};
  transcript_ = {};
  // The sessions of the other clients are below 2^32.
  const uint64_t session = (uint64_t{client_} + 1) << 32 | ++dialogues_;
  WatchConnection(false);
  if (!gateways_.Up(gateway) || world_.TurnsAway(gateway, client_)) return;
  socket_ = std::make_shared<BoltSocket>(
      gateways_,
      BoltSocket::Options{client_, gateway, session,
                          std::bind_front(&BoltDialogueClient::OnBytes, this), /*logs_in=*/false});
  socket_->Send(dialogue_.handshake);
  SendCurrent();
}

void BoltDialogueClient::SendCurrent() {
  std::string chunks;
  bolt::AppendChunked(dialogue_.messages[current_], &chunks);
  socket_->Send(chunks);
}

void BoltDialogueClient::OnBytes(absl::string_view bytes) {
  if (transcript_.version.empty()) {
    transcript_.version = std::string(bytes);
    return;
  }
  while (!bytes.empty()) {
    absl::StatusOr<std::optional<std::string>> message = dechunker_.Take(&bytes);
    GRAPHDB_CHECK_OK(message.status());
    if (!message->has_value()) continue;
    const std::string& answer = transcript_.answers.emplace_back(**std::move(message));
    if (absl::StartsWith(answer, kRecord)) continue;
    GRAPHDB_CHECK(bytes.empty()) << "the Bolt server sent a message that answers nothing";
    if (!dialogue_.repeats_pulls || answer != kHasMore) ++current_;
    return current_ == dialogue_.messages.size() ? Finish() : SendCurrent();
  }
}

// The second check gives the last answers of a closed connection time to arrive.
void BoltDialogueClient::WatchConnection(bool lost) {
  const auto check = [this, lost, dialogue = dialogues_] {
    if (dialogue != dialogues_ || done_ == nullptr) return;
    if (lost) return Finish();
    WatchConnection(socket_ == nullptr || socket_->broken() || gateways_.Lost(socket_->node()));
  };
  world_.loop().After(kCheckPeriod, world_.ClientLife(client_), "bolt.client", check);
}

void BoltDialogueClient::Finish() {
  if (socket_ != nullptr) std::exchange(socket_, nullptr)->Close();
  transcript_.broken = current_ < dialogue_.messages.size();
  std::exchange(done_, nullptr)(std::move(transcript_));
}

}  // namespace graphdb::sim
