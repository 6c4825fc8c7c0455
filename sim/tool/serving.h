// The port and the recording file of `serve` and `test`.
//
// One thread.
#pragma once

#include <fstream>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "sim/serve/recording_file.h"
#include "sim/tool/port/tcp_port.h"

namespace graphdb::sim {

// `address` is the value of --bolt. Prints a warning if other machines can connect.
absl::StatusOr<std::unique_ptr<TcpPort>> ListenForBolt(const std::string& address);

absl::StatusOr<ServeRecording> ReadRecording(absl::string_view option, const std::string& path);

// Writes each line through at once, so that the recording of a killed program can be replayed.
class RecordingWriter {
 public:
  // Without a path, nothing is written.
  RecordingWriter(const std::optional<std::string>& path, const ServeSettings& settings);

  void Add(const RecordedInput& input);
  const absl::Status& status() const { return status_; }

 private:
  void Append(const std::string& text);
  void Fail(absl::string_view cause);

  const std::string path_;
  std::ofstream out_;
  size_t bytes_ = 0;
  absl::Status status_;
};

}  // namespace graphdb::sim
