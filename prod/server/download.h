// Download: the content of a web address in a file without a name, for LOAD CSV and apoc.load.json.
//
// Calls block. Several threads may download at once.
#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::prod {

// Whether `url` begins with one of the prefixes, and has nothing that could lead a server
// elsewhere: a user name, a dot segment, or an escaped slash.
bool IsAllowedUrl(absl::string_view url, const std::vector<std::string>& prefixes);

class Download {
 public:
  // Follows redirections only to allowed addresses. The file lies in `folder`.
  static absl::StatusOr<Download> Fetch(const std::string& url,
                                        const std::vector<std::string>& prefixes,
                                        const std::string& folder, uint64_t bytes_max);

  // Opens the content for as long as this object lives.
  std::string path() const;

 private:
  using File = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

  explicit Download(File file) : file_(std::move(file)) {}

  File file_;
};

}  // namespace graphdb::prod
