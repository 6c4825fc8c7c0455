// How a node that stops tells its program and its operator about the repair.
//
// Pure functions.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace graphdb::cluster {

inline constexpr char kReplacedPayload[] = "graphdb/replaced";

// Says that the cluster has retired this node's store, so that its data may be set aside.
inline absl::Status MarkReplaced(absl::Status status) {
  status.SetPayload(kReplacedPayload, absl::Cord());
  return status;
}

inline bool IsReplaced(const absl::Status& status) {
  return status.GetPayload(kReplacedPayload).has_value();
}

inline std::string ReplaceAdvice(absl::string_view node) {
  return absl::StrCat("to rebuild ", node, " from its peers, run `graphdb-cli node replace ", node,
                      "` and start it again");
}

inline std::string OutdatedText(absl::string_view node) {
  return absl::StrCat(node, " was started on an older copy of its data folders; ",
                      ReplaceAdvice(node));
}

}  // namespace graphdb::cluster
