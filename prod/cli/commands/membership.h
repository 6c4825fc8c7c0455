// What the `node` commands, `shard move` and `shard balance` share: requests, waiting and output.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "nlohmann/json_fwd.hpp"
#include "prod/cli/invocation.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

// Null if no member has that name.
const v1::MemberInfo* FindMember(const v1::MembershipState& state, const std::string& name);
// Every replica is where it should be.
bool IsSettled(const v1::MembershipState& state);
// The number of shards that each node leads at present, by its name.
using LeaderCounts = std::map<std::string, uint32_t>;
// Without `leaders`, the text shows the planned numbers.
std::string MembersText(const v1::MembershipState& state, const LeaderCounts* leaders = nullptr);
nlohmann::ordered_json MembersJson(const v1::MembershipState& state);

// Each method prints its own errors and returns the command's exit status.
class Membership {
 public:
  explicit Membership(Invocation* call) : call_(call) {}

  ExitCode Ask(const v1::MembershipRequest& request);
  ExitCode List();
  // From now on, prefers the other members to `name`, which is about to leave.
  void Avoid(const std::string& name);
  // Polls until `done`, without a time limit unless --timeout is given.
  ExitCode Wait(absl::FunctionRef<bool(const v1::MembershipState&)> done);
  // Prints `text`, or the state as JSON.
  ExitCode Print(const std::string& text) const;
  // Prints the members with the shards that they lead. Requires an answer.
  ExitCode PrintWithLeaders() const;

  // The last answer, with the changes that the requests have made.
  const v1::MembershipState& state() const { return state_; }

 private:
  absl::Status Send(const v1::MembershipRequest& request);
  // Prints what is wrong with the cluster, if anything, and the way out.
  void ExplainObstacles();

  Invocation* const call_;
  client::Client* given_ = nullptr;
  client::Client* for_status_ = nullptr;
  std::vector<client::Client*> preferred_;
  v1::MembershipState state_;
};

}  // namespace graphdb::cli
