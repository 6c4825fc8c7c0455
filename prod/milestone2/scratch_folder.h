// ScratchFolder: a private temporary folder that is removed with this object.
//
// The folder is locked while it is in use. Create also removes the unlocked folders that
// killed processes left in the same place.
//
// Not synchronised.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace graphdb::milestone2 {

class ScratchFolder {
 public:
  // An empty parent is the system's temporary folder.
  static absl::StatusOr<std::unique_ptr<ScratchFolder>> Create(std::string parent);
  ScratchFolder(const ScratchFolder&) = delete;
  ScratchFolder& operator=(const ScratchFolder&) = delete;
  ~ScratchFolder();

  std::string PathOf(absl::string_view name) const;

 private:
  ScratchFolder(std::string path, int lock) : path_(std::move(path)), lock_(lock) {}

  const std::string path_;
  const int lock_;
};

// The error for a temporary file that cannot be written; it names the flag that moves it.
absl::Status ScratchError(absl::string_view path, absl::string_view why);

}  // namespace graphdb::milestone2
