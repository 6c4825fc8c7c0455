// The system account `graphdb`, under which the services run, and the files that it owns.
//
// Main thread only.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace graphdb::install {

inline constexpr char kServiceUser[] = "graphdb";

struct Owner {
  uid_t user = 0;
  gid_t group = 0;
};

// `root` is "/" or the absolute path of another system's root folder.
std::optional<Owner> FindServiceUser(const std::filesystem::path& root);
absl::StatusOr<Owner> CreateServiceUser(const std::filesystem::path& root);

// The owner of `folder`. If the folder is missing or belongs to root, this is the service user
// provided that it owns the parent folder, and otherwise unset.
std::optional<Owner> UnprivilegedOwnerOf(const std::filesystem::path& folder);

// Gives `owner` everything in `folder` that belongs to root, including the folder. The owner may
// control the contents, so links below the folder are never followed or changed.
absl::Status HandOver(const std::filesystem::path& folder, Owner owner);

}  // namespace graphdb::install
