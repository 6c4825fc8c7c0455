#include "sim/bolt/client.h"

#include <functional>
#include <iterator>
#include <utility>

#include "core/base/check.h"

namespace graphdb::sim {
namespace {

constexpr Duration kWatchPeriod = Duration::Milliseconds(200);
// About as long as a transaction takes without faults.
constexpr Duration kDisturbWithin = Duration::Milliseconds(30);

}  // namespace

BoltClient::BoltClient(const Gateways& gateways, uint32_t client)
    : gateways_(gateways),
      client_(client),
      random_(StreamSeed(world_.loop().seed(), "bolt", client)) {}

BoltClient::~BoltClient() { Disconnect(); }

void BoltClient::Run(NodeId gateway, const v1::BatchRequest& batch, bool write, Duration timeout,
                     Done done) {
  ++transactions_;
  done_ = std::move(done);
  if (socket_ != nullptr && (socket_->broken() || socket_->node() != gateway)) Disconnect();
  if (std::exchange(user_, world_.login()) != world_.login()) Disconnect();
  const bool connects =
      socket_ == nullptr && gateways_.Up(gateway) && !world_.TurnsAway(gateway, client_);
  BoltScript script = connects ? Connect(gateway) : BoltScript();
  for (BoltStep& step : DrawBoltScript(batch, write, timeout, random_)) {
    script.push_back(std::move(step));
  }
  exchange_.emplace(std::move(script));
  After(kWatchPeriod, &BoltClient::WatchConnection);
  if (socket_ == nullptr) return;
  socket_->Send(exchange_->TakeOutput(random_));
  if (!connects && random_.Chance(1, 5)) {
    After(random_.UniformDuration(kDisturbWithin), &BoltClient::Disturb);
  }
}

BoltScript BoltClient::Connect(NodeId gateway) {
  // The sessions of the other clients are below 2^32.
  const uint64_t session = (uint64_t{client_} + 1) << 32 | transactions_;
  socket_ = std::make_shared<BoltSocket>(
      gateways_,
      BoltSocket::Options{client_, gateway, session, std::bind_front(&BoltClient::OnBytes, this)});
  negotiated_ = false;
  dechunker_ = {};
  const bolt::Version version = bolt::kVersions[random_.Below(std::size(bolt::kVersions))];
  socket_->Send(BoltHandshake(version));
  return LoginScript(version, user_);
}

void BoltClient::Disconnect() {
  if (socket_ != nullptr) std::exchange(socket_, nullptr)->Close();
}

void BoltClient::OnBytes(absl::string_view bytes) {
  if (!std::exchange(negotiated_, true)) return;
  GRAPHDB_CHECK(exchange_.has_value()) << "the Bolt server wrote to an idle connection";
  while (!bytes.empty()) {
    const absl::StatusOr<std::optional<std::string>> message = dechunker_.Take(&bytes);
    GRAPHDB_CHECK_OK(message.status());
    if (message->has_value()) exchange_->Receive(**message);
  }
  if (!exchange_->result().protocol_error.empty()) Disconnect();
  if (exchange_->done()) return Finish();
  socket_->Send(exchange_->TakeOutput(random_));
}

void BoltClient::WatchConnection() {
  const bool lost = socket_ == nullptr || socket_->broken() || gateways_.Lost(socket_->node());
  if (!lost) return After(kWatchPeriod, &BoltClient::WatchConnection);
  Disconnect();
  Finish();
}

void BoltClient::Disturb() {
  if (random_.Chance(2, 3)) return socket_->Send(exchange_->Interrupt());
  Disconnect();
  Finish();
}

void BoltClient::Finish() {
  BoltResult result = exchange_->result();
  exchange_.reset();
  std::exchange(done_, nullptr)(std::move(result));
}

void BoltClient::After(Duration delay, void (BoltClient::*step)()) {
  world_.loop().After(delay, world_.ClientLife(client_), "bolt.client",
                      [this, step, transaction = transactions_] {
                        if (transaction == transactions_ && exchange_) (this->*step)();
                      });
}

}  // namespace graphdb::sim
