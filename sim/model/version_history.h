// VersionHistory: every version of every node and relationship, as the model of the past.
//
// It is read from the keys of engines, and uses none of the change log. The oracle `transactions`
// has already held these versions against the Raft logs.
//
// Plain value.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/client.pb.h"
#include "sim/check/history.h"

namespace graphdb::sim {

class VersionHistory {
 public:
  struct Version {
    Timestamp at;
    std::optional<std::string> record;  // unset: deleted

    friend bool operator==(const Version&, const Version&) = default;
  };
  // By logical key.
  using State = std::map<std::string, Version>;

  void AddEngine(const env::KvReader& engine);
  // Ignores keys other than those of nodes and of outgoing edges.
  void Add(absl::string_view versioned_key, absl::string_view value);

  // The elements that exist at that moment.
  State At(Timestamp at) const;
  // What each commit in (above, through] has written.
  std::map<Timestamp, State> Commits(Timestamp above, Timestamp through) const;
  // Unset if the element did not exist just before `at`.
  std::optional<std::string> RecordBefore(const std::string& key, Timestamp at) const;

 private:
  std::map<std::string, std::map<Timestamp, std::optional<std::string>>> versions_;
};

// Reports the first element that differs.
MaybeViolation CompareStates(absl::string_view oracle, absl::string_view subject,
                             const VersionHistory::State& found,
                             const VersionHistory::State& expected);
// As clients see the element.
v1::ElementChange ElementOf(const std::string& key, const VersionHistory::Version& version);

}  // namespace graphdb::sim
