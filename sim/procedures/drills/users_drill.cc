// Users are added, changed and removed while nodes crash and are cut off, and every node is asked
// whom it lets in. The simulator takes a request's user name on trust, so passwords are compared as
// the hashes that a node gives to its server program.
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/password_hash.h"
#include "sim/procedures/drills/access_table.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

constexpr char kReader[] = "drill_reader";
constexpr char kWriter[] = "drill_writer";
constexpr Duration kStartsAloneWithin = Duration::Milliseconds(1500);

struct User {
  v1::Role role = v1::ROLE_NONE;
  std::string hash;
  friend bool operator==(const User&, const User&) = default;
};
using Users = std::map<std::string, User>;

// ROLE_NONE: the login is refused. Without users, everybody has every right.
v1::Role RoleIn(const Users& users, const std::string& name) {
  if (users.empty()) return v1::ROLE_ADMIN;
  const auto user = users.find(name);
  return user == users.end() ? v1::ROLE_NONE : user->second.role;
}

// The model. It applies the request, or returns a part of the message that refuses it.
std::string Apply(const v1::UserRequest& request, Users* users) {
  Users next = *users;
  if (request.has_remove()) {
    if (next.erase(request.remove()) == 0) return "no user is named";
  } else if (request.has_set_password()) {
    if (!next.contains(request.set_password().name())) return "no user is named";
    next[request.set_password().name()].hash = request.set_password().password_hash();
  } else if (request.has_add()) {
    const User user{request.add().role(), request.add().password_hash()};
    if (next.emplace(request.add().name(), user).first->second != user) return "already exists";
  }
  const auto is_admin = [](const auto& user) { return user.second.role == v1::ROLE_ADMIN; };
  if (!next.empty() && absl::c_none_of(next, is_admin)) {
    return request.has_add() ? "the first user must have the role admin" : "is the last admin";
  }
  *users = std::move(next);
  return "";
}

v1::ClientRequest Remove(const std::string& name) {
  return AdminCommand(absl::StrCat("user { remove: '", name, "' }"));
}

class UsersDrill {
 public:
  explicit UsersDrill(Console& console) : console_(console), world_(console.world()) {}

  void Run() {
    if (world_.options().users) AdoptUsers();
    CheckNodes();
    ProbeAll();
    Execute(Add("ada", v1::ROLE_WRITER));
    if (!world_.options().users) Execute(Add(kAdminUser, v1::ROLE_ADMIN));
    if (console_.rng().Chance(1, 3)) RebootAlone();
    AddConcurrently();
    for (uint64_t steps = 1 + console_.rng().Below(4); steps > 0 && console_.ok(); --steps) Step();
    console_.Calm();
    if (console_.rng().Chance(1, 5)) ReplaceANode();
    Execute(Add(kReader, v1::ROLE_READER));
    if (console_.rng().Chance(1, 2)) CheckRoles();
    if (!world_.options().users && console_.rng().Chance(1, 2)) RemoveAll();
    CheckNodes();
  }

 private:
  // The drill leaves the users of the workloads as they are.
  void AdoptUsers() {
    const v1::UserList list = console_.Insist(AdminCommand("user { list: true }")).admin().users();
    for (const v1::UserInfo& user : list.users())
      history_.back()[user.name()] = {user.role(), user.has_password() ? "unknown" : ""};
  }

  std::string DrawHash() {
    if (console_.rng().Chance(1, 5)) return "";
    PasswordHash hash;
    hash.salt = std::string(PasswordHash::kSaltBytes, static_cast<char>(++hashes_));
    hash.key = std::string(PasswordHash::kKeyBytes, 'k');
    return hash.ToString();
  }

  v1::ClientRequest Add(const std::string& name, v1::Role role) {
    return AdminCommand(absl::StrCat("user { add { name: '", name, "' role: ", role,
                                     " password_hash: '", DrawHash(), "' } }"));
  }

  v1::ClientRequest SetPassword(const std::string& name) {
    return AdminCommand(absl::StrCat("user { set_password { name: '", name, "' password_hash: '",
                                     DrawHash(), "' } }"));
  }

  v1::ClientRequest DrawCommand() {
    const std::string name = console_.Pick(names_);
    const uint64_t dice = console_.rng().Below(8);
    if (dice == 0) return AdminCommand("user { list: true }");
    if (dice == 1) return SetPassword(name);
    if (dice == 2 || history_.back().contains(name) == (dice < 7)) return Remove(name);
    return Add(name,
               static_cast<v1::Role>(console_.rng().Between(v1::ROLE_READER, v1::ROLE_ADMIN)));
  }

  // The first attempt meets faults. Later ones follow until the outcome is certain.
  void Step() {
    console_.Disturb();
    const v1::ClientRequest request = DrawCommand();
    console_.Note(request.admin().ShortDebugString());
    const Console::Pending call = console_.Send(console_.DrawNode(), request);
    if (console_.rng().Chance(1, 2)) {
      console_.RunFor(console_.rng().UniformDuration(Duration::Milliseconds(10)));
      console_.Disturb();
    }
    console_.RunUntil(Duration::Seconds(2), [&call] { return call->has_value(); });
    if (!call->has_value()) console_.Calm();
    CallResult result = console_.Await(call);
    const bool repeated = IsTransient(result);
    if (repeated) {
      console_.Calm();
      result = console_.Settle(request);
    }
    Judge(request.admin().user(), result, repeated);
    if (console_.rng().Chance(1, 3)) RebootAlone();
    ProbeAll();
    if (console_.rng().Chance(1, 3)) {
      console_.Reboot(console_.DrawNode());
      console_.RunFor(console_.rng().UniformDuration(Duration::Milliseconds(50)));
      ProbeAll();
    }
  }

  // Without its peers, the node can go only by what it has stored.
  void RebootAlone() {
    const NodeId node = console_.DrawNode();
    console_.Isolate(node);
    console_.Reboot(node);
    console_.RunFor(kStartsAloneWithin);
    ProbeAll();
    console_.HealNetwork();
  }

  void Execute(const v1::ClientRequest& request) {
    console_.Note(request.admin().ShortDebugString());
    const CallResult result = console_.Settle(request);
    Judge(request.admin().user(), result, console_.repeated());
  }

  // Commands that run at the same time must not overwrite each other.
  void AddConcurrently() {
    std::vector<v1::ClientRequest> requests;
    std::vector<Console::Pending> calls;
    for (const char* const name : {"cy", "bob"}) {
      requests.push_back(Add(name, v1::ROLE_READER));
      calls.push_back(console_.Send(console_.DrawNode(), requests.back()));
    }
    const Users before = history_.back();
    Users both = before;
    for (size_t i = 0; i < calls.size(); ++i) {
      if (!Succeeded(console_.Await(calls[i]))) console_.Insist(requests[i]);
      Users one = before;
      Apply(requests[i].admin().user(), &one);
      Apply(requests[i].admin().user(), &both);
      history_.push_back(std::move(one));
    }
    history_.push_back(std::move(both));
    Execute(AdminCommand("user { list: true }"));
  }

  void Judge(const v1::UserRequest& request, const CallResult& result, bool repeated) {
    Users users = history_.back();
    const std::string refusal = Apply(request, &users);
    const bool changes = users != history_.back();
    if (changes) history_.push_back(users);
    if (!refusal.empty()) {
      console_.ExpectError(result, v1::WRONG_STATE, refusal);
      return;
    }
    if (repeated && request.has_remove() && !Succeeded(result)) {
      console_.ExpectError(result, v1::WRONG_STATE, "no user is named");
      return;
    }
    const v1::UserList& list = result.response.admin().users();
    const auto same = [](const auto& user, const v1::UserInfo& info) {
      return info.name() == user.first && info.role() == user.second.role &&
             info.has_password() == !user.second.hash.empty();
    };
    if (request.has_set_password()) users.clear();
    console_.ExpectAnswer(Succeeded(result) && absl::c_equal(users, list.users(), same) &&
                              (list.changed() == changes || (repeated && changes)),
                          "the answer differs from the model of the users", result);
    if (request.has_list()) return;
    for (const NodeId node : console_.nodes()) {
      if (!absl::c_linear_search(list.nodes_not_reached(), NodeName(node))) {
        told_[node] = history_.size() - 1;
      }
    }
  }

  void ProbeAll() {
    for (const NodeId node : console_.nodes()) {
      if (!world_.Up(node)) continue;
      for (const std::string& name : names_) Probe(node, name);
    }
  }

  // A node answers these requests without the others, so only its list of users can refuse them.
  void Probe(NodeId node, const std::string& name) {
    const bool needs_admin = console_.rng().Chance(1, 2);
    const v1::Role needed = needs_admin ? v1::ROLE_ADMIN : v1::ROLE_READER;
    const CallResult result = console_.Call(
        node, As(name, AdminCommand(needs_admin ? "user { remove: '?' }" : "raft_stats {}")));
    const v1::ErrorReason reason = result.response.error().reason();
    if (result.kind != CallResult::Kind::kAnswered || reason == v1::DRAINING) return;
    const v1::ErrorReason denial =
        reason == v1::NOT_LOGGED_IN || reason == v1::NOT_PERMITTED ? reason : v1::REASON_NONE;
    const auto explains = [&](const Users& users) {
      return DenialOf(RoleIn(users, name), needed) == denial;
    };
    const auto oldest = history_.begin() + static_cast<int64_t>(told_[node]);
    console_.Expect(
        std::any_of(oldest, history_.end(), explains),
        absl::StrCat(NodeName(node), " treats user ", name,
                     " by an outdated or wrong list of users\n    answer: ", Describe(result)),
        {.nodes = {node}, .groups = {kMetaGroup}});
  }

  // What the server program learns from its node when it checks a login.
  void CheckNodes() {
    const Users& users = history_.back();
    console_.Eventually([&]() -> MaybeViolation {
      for (const NodeId node : console_.nodes()) {
        const Program* const program = world_.program(node);
        const auto has_hash = [&](const std::string& name) {
          const auto user = users.find(name);
          const std::optional<std::string> hash = program->PasswordHash(name);
          return user == users.end() ? !hash.has_value() : hash == user->second.hash;
        };
        if (program != nullptr && program->Server().has_users == !users.empty() &&
            program->Server().serves_everybody == users.empty() &&
            absl::c_all_of(names_, has_hash)) {
          continue;
        }
        return Violation{"",
                         NodeName(node) + " has other users or passwords than the model",
                         {.nodes = {node}, .groups = {kMetaGroup}}};
      }
      return std::nullopt;
    });
  }

  // Once it is a member, the new node must not mistake its empty state for "no users".
  void ReplaceANode() {
    GRAPHDB_COVER("drill.users_on_a_new_node");
    AwaitWhole(console_);
    const NodeId node = console_.DrawNode();
    console_.Crash(node);
    RetireStoreOf(console_, node);
    world_.Wipe(node);
    const bool learned = console_.RunUntil(Console::kPatience, [&] {
      const Program* const program = world_.program(node);
      if (program == nullptr || program->MemberStore() == StoreId()) return false;
      return program->Server().has_users || program->Server().serves_everybody;
    });
    console_.Expect(
        learned && world_.program(node)->Server().has_users,
        NodeName(node) + " has joined a cluster with users, but does not require a login",
        {.nodes = {node}});
  }

  void CheckRoles() {
    Execute(Add(kWriter, v1::ROLE_WRITER));
    CheckNodes();
    CheckAccessTable(console_, {{"eve", v1::ROLE_NONE},
                                {kReader, v1::ROLE_READER},
                                {kWriter, v1::ROLE_WRITER},
                                {kAdminUser, v1::ROLE_ADMIN}});
    Execute(As(kReader, SetPassword(kReader)));
    const CallResult shown = console_.Settle(CypherCommand("SHOW USERS YIELD user, roles"));
    const auto same = [](const auto& user, const v1::Row& row) {
      const auto& roles = row.values(1).list_value().items();
      return row.values(0).string_value() == user.first && roles.size() == 1 &&
             roles[0].string_value() == RoleName(user.second.role);
    };
    console_.ExpectAnswer(absl::c_equal(history_.back(), shown.response.rows().rows(), same),
                          "SHOW USERS differs from the model", shown);
  }

  // Removing the last user opens the database again.
  void RemoveAll() {
    const Users users = history_.back();
    for (const auto& [name, user] : users) {
      if (name != kAdminUser && name != kReader) Execute(Remove(name));
    }
    Execute(Remove(kAdminUser));
    Execute(Remove(kReader));
    Execute(Remove(kAdminUser));
    CheckNodes();
    console_.Insist(As("eve", AdminCommand("user { list: true }")));
  }

  Console& console_;
  World& world_;
  const std::vector<std::string> names_ = {"ada", "bob", "cy"};
  std::vector<Users> history_ = {Users()};
  // The oldest place in `history_` that a node may go by, even after a crash.
  std::map<NodeId, size_t> told_;
  uint8_t hashes_ = 0;
};

}  // namespace

void DrillUsers(Console& console) { UsersDrill(console).Run(); }

}  // namespace graphdb::sim
