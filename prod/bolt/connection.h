// Connection: the socket of one Bolt client. It does TLS, the handshake, chunks and decoding on the
// network thread, and passes whole messages on.
//
// Invariants:
//   1. It stops reading while kUnreleasedBytesMax of messages wait for the session.
//   2. Until a login has succeeded, it holds at most kLoginBytesMax and lives for at most
//      kLoginSeconds.
//
// The public methods may be called on any thread. The events are called on the network thread.
#pragma once

#include <array>
#include <asio/ip/tcp.hpp>
#include <asio/ssl.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "prod/bolt/framing.h"
#include "prod/bolt/session.h"
#include "prod/bolt/version.h"

namespace graphdb::bolt {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  static constexpr size_t kUnreleasedBytesMax = 1u << 20;
  static constexpr size_t kUnwrittenBytesMax = 256u << 10;
  static constexpr size_t kLoginBytesMax = 64u << 10;
  static constexpr int kLoginSeconds = 30;

  struct Client {
    Version version;
    std::string peer;              // as gRPC writes it
    std::string certificate_name;  // empty without a verified certificate
  };
  struct Events {
    std::function<void(std::shared_ptr<Connection>, Client)> opened;
    // Also called without messages when the connection is no longer congested.
    std::function<void(std::vector<Received>)> received;
    std::function<void()> closed;  // exactly once, also without `opened`
  };

  // `tls` may be null.
  Connection(asio::ip::tcp::socket socket, std::shared_ptr<asio::ssl::context> tls, Events events);

  void Start();
  void Write(std::string bytes);
  bool IsCongested() const { return unwritten_ >= kUnwrittenBytesMax; }
  void Release(size_t bytes);
  void NoteLoggedIn(bool logged_in) { logged_in_ = logged_in; }
  void CloseAfterWrites();

 private:
  template <typename Operation>
  void OnStream(const Operation& operation);
  void ReadHandshake();
  Client DescribeClient(Version version);
  bool MustPause() const;
  void Read();
  void OnRead(absl::string_view bytes);
  void WriteNext();
  void Close();

  asio::ip::tcp::socket socket_;
  const std::shared_ptr<asio::ssl::context> tls_context_;
  std::optional<asio::ssl::stream<asio::ip::tcp::socket&>> tls_;
  asio::steady_timer login_timer_;
  const Events events_;

  std::array<char, 16u << 10> input_{};
  Dechunker dechunker_;
  std::string writing_;
  std::string to_write_;
  bool closing_ = false;
  bool closed_ = false;

  std::atomic<size_t> unreleased_{0};
  std::atomic<size_t> unwritten_{0};
  std::atomic<bool> paused_{false};
  std::atomic<bool> logged_in_{false};
};

}  // namespace graphdb::bolt
