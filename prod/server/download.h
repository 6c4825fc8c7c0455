// Download: the content of a web address in a file without a name, for LOAD CSV and apoc.load.json.
//
// Invariants:
//   1. A download runs on a thread of its own, so a slow server occupies no worker.
//   2. It ends within about a second after its Download or its Downloader has been destroyed.
//
// No call waits for the network. A Downloader is thread-safe; a Download is for one thread at a
// time.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/files/piece_checksums.h"

namespace graphdb::prod {

// Returns the address to request, in which spaces are escaped. It begins with one of the prefixes,
// and has nothing that could lead a server elsewhere. kPermissionDenied says what it has instead.
absl::StatusOr<std::string> AllowedUrl(absl::string_view url,
                                       const std::vector<std::string>& prefixes);

class Download {
 public:
  virtual ~Download() = default;

  // Begins the download if it has been waiting for its turn, which has come.
  virtual bool HasEnded() = 0;
  // Requires HasEnded. The path opens the content for as long as this object lives.
  virtual absl::StatusOr<std::string> Path() const = 0;
  // Requires a path. The content must be read through these.
  virtual const PieceChecksums& checksums() const = 0;
};

class Downloader {
 public:
  // The files lie in `folder`.
  Downloader(std::vector<std::string> prefixes, std::string folder);
  // Waits briefly for the threads.
  ~Downloader();
  Downloader(const Downloader&) = delete;
  Downloader& operator=(const Downloader&) = delete;

  // Requests only allowed addresses, also after a redirection.
  std::unique_ptr<Download> Fetch(std::string url, uint64_t bytes_max) const;

 private:
  struct Shared;
  class Transfer;

  const std::shared_ptr<Shared> shared_;
};

}  // namespace graphdb::prod
