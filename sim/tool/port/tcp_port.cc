#include "sim/tool/port/tcp_port.h"

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <chrono>  // LINT-OK(include): the time to wait for real sockets
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace graphdb::sim {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using ErrorCode = boost::system::error_code;

struct Peer {
  Peer(uint64_t number, tcp::socket accepted) : id(number), socket(std::move(accepted)) {}

  const uint64_t id;
  tcp::socket socket;
  std::array<char, ServeInput::kBytesMax> input{};
  bool reading = false;
  std::string writing;
  std::string unwritten;
  bool closing = false;
  bool failed = false;
};
using PeerRef = std::shared_ptr<Peer>;

// Handlers only note results. Poll starts every operation.
class AsioPort final : public TcpPort {
 public:
  ErrorCode Open(const std::string& host, uint32_t port) {
    ErrorCode error;
    const auto found = tcp::resolver(io_).resolve(host, absl::StrCat(port), error);
    if (!error) acceptor_.open(found.begin()->endpoint().protocol(), error);
    if (!error) acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) acceptor_.bind(found.begin()->endpoint(), error);
    if (!error) acceptor_.listen(tcp::acceptor::max_listen_connections, error);
    if (!error) local_ = acceptor_.local_endpoint(error);
    return error;
  }

  std::string address() const override {
    const std::string host = local_.address().to_string();
    return absl::StrCat(local_.address().is_v6() ? "[" + host + "]" : host, ":", local_.port());
  }

  bool is_loopback() const override { return local_.address().is_loopback(); }

  std::vector<uint64_t> connections() const override {
    std::vector<uint64_t> ids;
    ids.reserve(peers_.size());
    for (const auto& [id, peer] : peers_) ids.push_back(id);
    return ids;
  }

  std::vector<ServeInput> Poll(Duration wait, absl::FunctionRef<bool(uint64_t)> is_full) override {
    std::erase_if(peers_, [this](const auto& entry) { return CloseIfDone(*entry.second); });
    if (!accepting_) Accept();
    for (const auto& [id, peer] : peers_) {
      if (!peer->reading && !is_full(id)) Read(peer);
      if (peer->writing.empty() && !peer->unwritten.empty()) Flush(peer);
    }
    io_.restart();
    if (inputs_.empty()) io_.run_one_for(std::chrono::nanoseconds(wait.nanoseconds()));
    io_.poll();
    return std::exchange(inputs_, {});
  }

  void Write(uint64_t connection, const std::string& bytes) override {
    const auto found = peers_.find(connection);
    if (found == peers_.end() || found->second->failed) return;
    Peer& peer = *found->second;
    peer.unwritten += bytes;
    peer.failed = peer.writing.size() + peer.unwritten.size() > kUnwrittenBytesMax;
  }

  void Close(uint64_t connection) override {
    const auto found = peers_.find(connection);
    if (found != peers_.end()) found->second->closing = true;
  }

 private:
  void Accept() {
    accepting_ = true;
    acceptor_.async_accept([this](ErrorCode error, tcp::socket socket) {
      accepting_ = false;
      if (error || peers_.size() >= kConnectionsMax) return;
      socket.set_option(tcp::no_delay(true), error);
      const uint64_t id = ++accepted_;
      peers_[id] = std::make_shared<Peer>(id, std::move(socket));
      inputs_.push_back({ServeInput::Kind::kOpen, id});
    });
  }

  void Read(const PeerRef& peer) {
    peer->reading = true;
    peer->socket.async_read_some(
        asio::buffer(peer->input), [this, peer](ErrorCode error, size_t bytes) {
          peer->reading = false;
          if (error) peer->failed = true;
          if (peer->failed || peer->closing) return;
          inputs_.push_back({ServeInput::Kind::kData, peer->id, {peer->input.data(), bytes}});
        });
  }

  static void Flush(const PeerRef& peer) {
    peer->writing = std::exchange(peer->unwritten, {});
    asio::async_write(peer->socket, asio::buffer(peer->writing), [peer](ErrorCode error, size_t) {
      peer->writing.clear();
      if (error) peer->failed = true;
    });
  }

  bool CloseIfDone(Peer& peer) {
    const bool flushed = peer.writing.empty() && peer.unwritten.empty();
    if (!peer.failed && !(peer.closing && flushed)) return false;
    if (!peer.closing) inputs_.push_back({ServeInput::Kind::kClose, peer.id});
    ErrorCode ignored;
    peer.socket.close(ignored);
    return true;
  }

  asio::io_context io_{1};
  tcp::acceptor acceptor_{io_};
  tcp::endpoint local_;
  bool accepting_ = false;
  uint64_t accepted_ = 0;
  std::map<uint64_t, PeerRef> peers_;
  std::vector<ServeInput> inputs_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<TcpPort>> TcpPort::Listen(const std::string& address) {
  const absl::string_view text = address;
  const size_t colon = text.rfind(':');
  const bool has_host = colon != absl::string_view::npos;
  const absl::string_view host =
      absl::StripSuffix(absl::StripPrefix(text.substr(0, has_host ? colon : 0), "["), "]");
  uint32_t number = 0;
  if (!absl::SimpleAtoi(text.substr(has_host ? colon + 1 : 0), &number) || number > UINT16_MAX ||
      absl::StrContains(host, '/')) {
    return absl::InvalidArgumentError("expected HOST:PORT or PORT, with a port from 0 to 65535");
  }
  auto port = std::make_unique<AsioPort>();
  const ErrorCode error = port->Open(host.empty() ? "127.0.0.1" : std::string(host), number);
  if (error) return absl::UnavailableError("cannot listen there: " + error.message());
  return port;
}

}  // namespace graphdb::sim
