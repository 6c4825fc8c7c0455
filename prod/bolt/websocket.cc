// NOLINTBEGIN(misc-no-recursion): a handler starts the next operation, but not on its own stack.
#include "prod/bolt/websocket.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/beast/core/buffers_range.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/websocket/stream.hpp>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace graphdb::bolt {
namespace {

namespace beast = boost::beast;
namespace http = beast::http;

constexpr size_t kRequestPieceBytes = 4096;
constexpr size_t kWriteBytesMax = 64u << 10;
constexpr absl::string_view kEndOfRequest = "\r\n\r\n";

constexpr absl::string_view kNotAnUpgradeText =
    "This is the Bolt port of GraphDB. It serves no web pages. Connect with a Neo4j driver and a "
    "bolt:// or neo4j:// URL; in a browser, the driver uses WebSocket on this port.\n";
constexpr absl::string_view kForeignOriginText =
    "Pages of this origin may not connect. Add the origin to bolt.allowed_origins in the server's "
    "config file.\n";

// Presents a Stream as the next layer that Beast expects, which also dictates the method names.
class NextLayer {
 public:
  using executor_type = asio::any_io_executor;

  NextLayer(Stream& socket, executor_type executor)
      : socket_(socket), executor_(std::move(executor)) {}

  // Makes `bytes` the start of the input.
  void Unread(std::string bytes) { unread_ = std::move(bytes); }

  executor_type get_executor() const { return executor_; }

  template <typename Buffers, typename Handler>
  void async_read_some(const Buffers& buffers, Handler&& handler) {
    asio::mutable_buffer first;
    for (const asio::mutable_buffer buffer : beast::buffers_range_ref(buffers)) {
      if (first.size() == 0) first = buffer;
    }
    Read(first, std::forward<Handler>(handler));
  }

  // Joins the head of a frame with its payload, so that they leave in one packet.
  template <typename Buffers, typename Handler>
  void async_write_some(const Buffers& buffers, Handler&& handler) {
    output_.resize(std::min(asio::buffer_size(buffers), kWriteBytesMax));
    asio::buffer_copy(asio::buffer(output_), buffers);
    socket_.WriteAll(asio::buffer(output_), std::forward<Handler>(handler));
  }

  void Post(Stream::Done done, size_t bytes) const {
    asio::post(executor_, [done = std::move(done), bytes]() mutable { done({}, bytes); });
  }

 private:
  void Read(asio::mutable_buffer buffer, Stream::Done done) {
    if (unread_.empty()) return socket_.ReadSome(buffer, std::move(done));
    const size_t bytes = asio::buffer_copy(buffer, asio::buffer(unread_));
    unread_.erase(0, bytes);
    Post(std::move(done), bytes);
  }

  Stream& socket_;
  executor_type executor_;
  std::string unread_;
  std::string output_;
};

// Beast calls these two at the end of a WebSocket. The owner of the socket closes it.
void beast_close_socket(NextLayer&) {}

template <typename Handler>
void async_teardown(beast::role_type, NextLayer& layer, Handler&& handler) {
  layer.Post([handler = std::forward<Handler>(handler)](ErrorCode error,
                                                        size_t) mutable { handler(error); },
             0);
}

class BeastWebSocket final : public WebSocket {
 public:
  BeastWebSocket(Stream& socket, const asio::any_io_executor& executor,
                 std::vector<std::string> origins)
      : socket_(socket), origins_(std::move(origins)), websocket_(socket, executor) {
    websocket_.binary(true);
    websocket_.auto_fragment(false);
    websocket_.read_message_max(0);  // no limit, because Bolt reports its own
    websocket_.set_option(
        beast::websocket::stream_base::decorator([](beast::websocket::response_type& answer) {
          answer.set(http::field::server, "GraphDB");
        }));
  }

  void Accept(std::string first_bytes, Done done) override {
    text_ = std::move(first_bytes);
    ReadRequest(0, std::move(done));
  }

  void ReadSome(asio::mutable_buffer buffer, Done done) override {
    websocket_.async_read_some(buffer, std::move(done));
  }

  void WriteAll(asio::const_buffer buffer, Done done) override {
    websocket_.async_write(buffer, std::move(done));
  }

  void Close(Done done) override {
    websocket_.async_close(beast::websocket::close_code::normal,
                           [done = std::move(done)](ErrorCode error) mutable { done(error, 0); });
  }

 private:
  // The first `searched` bytes of text_ do not contain the end of the request.
  void ReadRequest(size_t searched, Done done) {
    const size_t end = absl::string_view(text_).find(
        kEndOfRequest, searched - std::min(searched, kEndOfRequest.size()));
    if (end != std::string::npos) return Answer(end + kEndOfRequest.size(), std::move(done));
    const size_t size = text_.size();
    if (size >= kRequestBytesMax) {
      return Refuse("431 Request Header Fields Too Large",
                    absl::StrCat("bolt.http_request_bytes_max: the request has more than ",
                                 kRequestBytesMax, " bytes\n"),
                    std::move(done));
    }
    text_.resize(std::min(size + kRequestPieceBytes, kRequestBytesMax));
    socket_.ReadSome(asio::buffer(text_) + size,
                     [this, size, done = std::move(done)](ErrorCode error, size_t bytes) mutable {
                       if (error) return done(error, 0);
                       text_.resize(size + bytes);
                       ReadRequest(size, std::move(done));
                     });
  }

  void Answer(size_t request_bytes, Done done) {
    http::request_parser<http::empty_body> parser;
    parser.header_limit(kRequestBytesMax);
    parser.body_limit(UINT64_MAX);  // a body is never read
    ErrorCode error;
    parser.put(asio::const_buffer(text_.data(), request_bytes), error);
    if (error) return Refuse("400 Bad Request", kNotAnUpgradeText, std::move(done));
    if (!beast::websocket::is_upgrade(parser.get())) {
      return Refuse("426 Upgrade Required\r\nUpgrade: websocket", kNotAnUpgradeText,
                    std::move(done));
    }
    if (!HasAllowedOrigin(parser.get())) {
      return Refuse("403 Forbidden", kForeignOriginText, std::move(done));
    }
    websocket_.next_layer().Unread(text_.substr(request_bytes));
    std::string().swap(text_);
    websocket_.async_accept(
        parser.get(), [done = std::move(done)](ErrorCode result) mutable { done(result, 0); });
  }

  // A browser always sends the header. Any other client could just as well connect without
  // WebSocket.
  bool HasAllowedOrigin(const http::fields& request) const {
    if (absl::c_linear_search(origins_, "*")) return true;
    const auto [begin, end] = request.equal_range(http::field::origin);
    return std::all_of(begin, end, [this](const http::fields::value_type& header) {
      const absl::string_view origin(header.value().data(), header.value().size());
      return absl::c_linear_search(origins_, absl::AsciiStrToLower(origin));
    });
  }

  // `status` may be followed by further header lines.
  void Refuse(absl::string_view status, absl::string_view body, Done done) {
    text_ = absl::StrCat("HTTP/1.1 ", status,
                         "\r\nConnection: close\r\nContent-Type: text/plain\r\nContent-Length: ",
                         body.size(), kEndOfRequest, absl::StartsWith(text_, "HEAD") ? "" : body);
    socket_.WriteAll(asio::buffer(text_), [done = std::move(done)](ErrorCode, size_t) mutable {
      done(asio::error::connection_refused, 0);
    });
  }

  Stream& socket_;
  const std::vector<std::string> origins_;
  std::string text_;  // the request, and then its refusal
  beast::websocket::stream<NextLayer, /*deflateSupported=*/false> websocket_;
};

}  // namespace

bool WebSocket::IsHttp(absl::string_view first_bytes) {
  const auto methods = {"GET ", "HEAD ", "POST ", "PUT ", "DELETE ", "OPTIONS ", "PATCH "};
  return absl::c_any_of(methods,
                        [&](const char* method) { return absl::StartsWith(first_bytes, method); });
}

std::unique_ptr<WebSocket> WebSocket::Over(Stream& socket, const asio::any_io_executor& executor,
                                           std::vector<std::string> origins) {
  return std::make_unique<BeastWebSocket>(socket, executor, std::move(origins));
}

}  // namespace graphdb::bolt
// NOLINTEND(misc-no-recursion)
