#include "sim/client/users.h"

#include "absl/strings/str_cat.h"
#include "sim/client/operator.h"

namespace graphdb::sim {
namespace {

// A cluster that is never complete does not reach the version that users need.
bool CanHaveUsers(const World& world) {
  for (uint32_t n = 0; n < world.options().nodes; ++n) {
    if (world.Faulty(NodeId(n))) return false;
  }
  return world.options().users;
}

}  // namespace

bool AddUsers(Deployment& deployment, Side side) {
  Operator admin(deployment);
  return admin.Repeat("the first user to be added", [&] {
    if (!CanHaveUsers(deployment.world(side))) return true;
    const std::string add =
        absl::StrCat("user { add { name: '", kAdminUser, "' role: ROLE_ADMIN } }");
    const auto once = [](uint32_t attempt) { return attempt > 0; };
    return Succeeded(admin.Ask(AdminCommand(add), {.side = side, .gives_up = once}));
  });
}

bool CheckLoginIsRequired(Deployment& deployment, Side side) {
  if (!CanHaveUsers(deployment.world(side))) return true;
  v1::ClientRequest request = CypherCommand("RETURN 1");
  request.mutable_credentials();
  Operator stranger(deployment);
  stranger.TurnTo(NodeId(static_cast<uint32_t>(deployment.seed() % kNodeCountMax)));
  const CallResult answer = stranger.Ask(request, {.side = side});
  return answer.response.error().reason() == v1::NOT_LOGGED_IN ||
         deployment.Fail(
             "login",
             absl::StrCat(SideName(side), " must refuse a client without a user, but answered: ",
                          Describe(answer)));
}

}  // namespace graphdb::sim
