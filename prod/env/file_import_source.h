// FileImportSource: env::ImportSource on a file or on standard input, decompressed if necessary.
// Offsets count decompressed bytes. Each read must begin where the previous one ended, or at 0.
//
// Errors: those of InputFile (prod/files/input_file.h).
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/env/import_source.h"
#include "prod/files/input_file.h"

namespace graphdb::prod {

class FileImportSource : public env::ImportSource {
 public:
  // Receives the stored bytes read so far and, except for a pipe, their share of the file.
  using OnRead = std::function<void(uint64_t bytes, std::optional<double> fraction)>;

  static absl::StatusOr<std::unique_ptr<FileImportSource>> Open(const std::string& file,
                                                                OnRead on_read = nullptr);
  absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) override;

 private:
  FileImportSource(std::unique_ptr<InputFile> file, OnRead on_read);

  const std::unique_ptr<InputFile> file_;
  const OnRead on_read_;
  uint64_t offset_ = 0;
  std::string piece_;          // from offset_ on; it survives a failed read
  absl::string_view pending_;  // follows piece_
};

}  // namespace graphdb::prod
