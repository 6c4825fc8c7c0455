// TempScratchFile: env::ScratchFile as a file without a name, which disappears with the process.
// The file is created by the first Append, so work that fits into memory needs no directory.
//
// Errors are kResourceExhausted and name the directory. Not synchronised.
#pragma once

#include <cstdint>
#include <string>

#include "core/env/scratch_file.h"
#include "prod/files/piece_checksums.h"

namespace graphdb::prod {

class TempScratchFile final : public env::ScratchFile {
 public:
  // An empty `directory` means $TMPDIR, or else /var/tmp, because /tmp is often held in memory.
  explicit TempScratchFile(std::string directory = "");
  TempScratchFile(const TempScratchFile&) = delete;
  TempScratchFile& operator=(const TempScratchFile&) = delete;
  ~TempScratchFile() override;

  absl::StatusOr<uint64_t> Append(absl::string_view bytes) override;
  absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) override;

  const std::string& directory() const { return directory_; }

 private:
  absl::Status Failed(const char* action, absl::string_view cause) const;

  std::string directory_;
  const bool is_default_;
  int descriptor_ = -1;
  PieceChecksums written_;
};

}  // namespace graphdb::prod
