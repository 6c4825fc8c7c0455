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

namespace graphdb::bolt {
namespace {

namespace beast = boost::beast;
namespace http = beast::http;

constexpr size_t kRequestPieceBytes = 4096;
constexpr size_t kWriteBytesMax = 64u << 10;
constexpr absl::string_view kEndOfRequest = "\r\n\r\n";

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

WebRequest WebRequestOf(const http::request<http::empty_body>& parsed) {
  WebRequest request{
      .method = std::string(parsed.method_string()),
      .target = std::string(parsed.target()),
      .host = absl::AsciiStrToLower(std::string(parsed[http::field::host])),
      .if_none_match = std::string(parsed[http::field::if_none_match]),
      .has_websocket_key = parsed.count(http::field::sec_websocket_key) > 0,
      .accepts_html = absl::StrContains(
          absl::AsciiStrToLower(std::string(parsed[http::field::accept])), "text/html")};
  const auto [begin, end] = parsed.equal_range(http::field::origin);
  for (auto header = begin; header != end; ++header) {
    request.origins.push_back(absl::AsciiStrToLower(std::string(header->value())));
  }
  return request;
}

class BeastWebSocket final : public WebSocket {
 public:
  BeastWebSocket(Stream& socket, const asio::any_io_executor& executor, const Site& site,
                 LocalEnd local)
      : socket_(socket), site_(site), local_(std::move(local)), websocket_(socket, executor) {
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
    if (size >= kRequestBytesMax) return Respond(OversizedRequest(), std::move(done));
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
    if (error) return Respond(MalformedRequest(), std::move(done));
    const WebRequest request = WebRequestOf(parser.get());
    if (!beast::websocket::is_upgrade(parser.get())) {
      return Respond(site_.Serve(request, local_), std::move(done));
    }
    if (!site_.MayConnect(request, local_)) return Respond(ForeignOrigin(), std::move(done));
    websocket_.next_layer().Unread(text_.substr(request_bytes));
    std::string().swap(text_);
    websocket_.async_accept(
        parser.get(), [done = std::move(done)](ErrorCode result) mutable { done(result, 0); });
  }

  // The body of a file is written from where it is embedded, so a slow client holds no copy of it.
  void Respond(WebResponse response, Done done) {
    response_ = std::move(response);
    const absl::string_view body = absl::StartsWith(text_, "HEAD") ? "" : response_.body;
    const auto finish = [this, body](Done then) {
      socket_.WriteAll(asio::buffer(body.data(), body.size()),
                       [then = std::move(then)](ErrorCode, size_t) mutable {
                         then(asio::error::connection_refused, 0);
                       });
    };
    socket_.WriteAll(asio::buffer(response_.head),
                     [finish, done = std::move(done)](ErrorCode error, size_t) mutable {
                       error ? done(error, 0) : finish(std::move(done));
                     });
  }

  Stream& socket_;
  const Site& site_;
  const LocalEnd local_;
  std::string text_;  // the request
  WebResponse response_;
  beast::websocket::stream<NextLayer, /*deflateSupported=*/false> websocket_;
};

}  // namespace

bool WebSocket::IsHttp(absl::string_view first_bytes) {
  const auto methods = {"GET ", "HEAD ", "POST ", "PUT ", "DELETE ", "OPTIONS ", "PATCH "};
  return absl::c_any_of(methods,
                        [&](const char* method) { return absl::StartsWith(first_bytes, method); });
}

std::unique_ptr<WebSocket> WebSocket::Over(Stream& socket, const asio::any_io_executor& executor,
                                           const Site& site, LocalEnd local) {
  return std::make_unique<BeastWebSocket>(socket, executor, site, std::move(local));
}

}  // namespace graphdb::bolt
// NOLINTEND(misc-no-recursion)
