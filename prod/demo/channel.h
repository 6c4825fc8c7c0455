// Channel: the socket between `graphdb demo` and the shell that it has started.
//
// The demo first sends an empty answer, when the database is ready. After that, the shell sends the
// argument of each :demo command, and the demo answers with the text to print or with an error.
// Both programs come from one build, so the messages have no version.
//
// The socket is inherited, because other users of the machine could reach a control port.
//
// Not synchronised.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/install/file_descriptor.h"

namespace graphdb::demo {

// In the shell's environment, the number of its descriptor.
inline constexpr char kChannelVariable[] = "GRAPHDB_DEMO_CHANNEL";

class Channel {
 public:
  // Takes over one end of a pair of SOCK_SEQPACKET sockets.
  explicit Channel(int socket) : socket_(socket) {}
  // Null unless a demo has started this process.
  static std::unique_ptr<Channel> Inherited();

  // The shell's side. Both block, and fail if the demo has ended.
  absl::StatusOr<std::string> Ask(absl::string_view request);
  absl::StatusOr<std::string> AwaitAnswer();

  // The demo's side. There is no request if the shell has ended.
  std::optional<std::string> AwaitRequest();
  void Answer(const absl::StatusOr<std::string>& answer);

  int socket() const { return socket_.get(); }

 private:
  void Send(char kind, absl::string_view text);
  // The first character is the kind. Empty if the other side has ended.
  std::string Receive();

  const install::FileDescriptor socket_;
};

}  // namespace graphdb::demo
