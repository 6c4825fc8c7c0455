#include "sim/tool/serving.h"

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "sim/tool/text_file.h"
#include "sim/tool/user_output.h"

namespace graphdb::sim {

absl::StatusOr<std::unique_ptr<TcpPort>> ListenForBolt(const std::string& address) {
  absl::StatusOr<std::unique_ptr<TcpPort>> port = TcpPort::Listen(address);
  if (!port.ok())
    return absl::InvalidArgumentError(
        absl::StrCat("--bolt '", address, "': ", port.status().message()));
  if (!(*port)->is_loopback())
    PrintProblem("warning: other machines can connect, without a password");
  return port;
}

absl::StatusOr<ServeRecording> ReadRecording(absl::string_view option, const std::string& path) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::string text,
                           ReadTextFile(option, path, kServeRecordingBytesMax));
  return ParseRecording(text, path);
}

RecordingWriter::RecordingWriter(const std::optional<std::string>& path,
                                 const ServeSettings& settings)
    : path_(path.value_or("")) {
  if (!path.has_value()) return;
  out_.open(path_, std::ios::binary);
  if (!out_) Fail(std::strerror(errno));
  // It contains whatever the application sends, including its password.
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (out_ && fs::is_regular_file(path_, ignored)) {
    fs::permissions(path_, fs::perms::owner_read | fs::perms::owner_write, ignored);
  }
  Append(RecordingHeader(settings));
}

void RecordingWriter::Add(const RecordedInput& input) {
  if (out_.is_open()) Append(RecordingLine(input));
}

void RecordingWriter::Append(const std::string& text) {
  if (!status_.ok()) return;
  bytes_ += text.size();
  if (bytes_ > kServeRecordingBytesMax) {
    return Fail(absl::StrCat("a recording may have at most ", kServeRecordingBytesMax, " bytes"));
  }
  if (!(out_ << text).flush()) Fail(std::strerror(errno));
}

void RecordingWriter::Fail(absl::string_view cause) {
  status_ = absl::UnavailableError(absl::StrCat("cannot write to '", path_, "': ", cause));
}

}  // namespace graphdb::sim
