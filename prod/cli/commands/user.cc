#include "prod/cli/commands/user.h"

#include <unistd.h>

#include <iostream>
#include <memory>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"
#include "prod/security/secrets.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

struct UserFlags {
  std::string name;
  std::string role;
  bool password_stdin = false;
  bool no_password = false;
};

std::string RoleText(v1::Role role) {
  return absl::AsciiStrToLower(absl::StripPrefix(v1::Role_Name(role), "ROLE_"));
}

// Only the hash leaves this process.
absl::StatusOr<std::string> ReadHash(const UserFlags& flags) {
  if (flags.password_stdin && flags.no_password) {
    return absl::InvalidArgumentError("--password-stdin and --no-password contradict each other");
  }
  if (flags.no_password) return std::string();
  GRAPHDB_ASSIGN_OR_RETURN(const std::string password, [&flags]() -> absl::StatusOr<std::string> {
    if (isatty(STDIN_FILENO) != 0) return security::PromptForNewPassword();
    if (!flags.password_stdin) {
      return absl::InvalidArgumentError(
          "standard input is not a terminal; use --password-stdin or --no-password");
    }
    // Enough for ParseSecret to recognise a password that is too long.
    std::string text(4 * security::kSecretBytesMax, '\0');
    text.resize(static_cast<size_t>(
        std::cin.read(text.data(), static_cast<std::streamsize>(text.size())).gcount()));
    return security::ParseSecret(text, "standard input");
  }());
  return security::HashPassword(password);
}

ExitCode RunUserCommand(Invocation& call, const v1::UserRequest& request, const std::string& done) {
  v1::AdminRequest whole;
  *whole.mutable_user() = request;
  v1::AdminResponse response;
  if (const ExitCode code = call.Admin(whole, &response); code != kOk) return code;
  const v1::UserList& list = response.users();
  if (!list.nodes_not_reached().empty()) {
    PrintError(
        absl::StrCat("warning: these nodes apply the change when they can be reached again: ",
                     absl::StrJoin(list.nodes_not_reached(), ", ")),
        call.console());
  }
  Json users = Json::array();
  Table table({{"User", 12}, {"Role", 8}, {"Logs in with"}});
  for (const v1::UserInfo& user : list.users()) {
    users.push_back({{"name", user.name()},
                     {"role", RoleText(user.role())},
                     {"has_password", user.has_password()}});
    table.AddRow({user.name(), RoleText(user.role()),
                  user.has_password() ? "password or certificate" : "certificate"});
  }
  if (call.json()) {
    Json out = {{"changed", list.changed()}, {"nodes_not_reached", List(list.nodes_not_reached())}};
    if (!request.has_set_password()) out["users"] = users;
    PrintJson(out, call.console());
    return kOk;
  }
  std::ostream& out = call.console().out;
  out << (request.has_list() && !users.empty() ? table.ToString() : done);
  if (request.has_add() && users.size() == 1)
    out << "From now on, every request needs credentials.\n";
  if (!request.has_set_password() && users.empty())
    out << "There are no users, so requests need no credentials.\n";
  return kOk;
}

ExitCode Change(Invocation& call, const UserFlags& flags, bool add) {
  v1::UserRequest request;
  v1::UserChange* const change = add ? request.mutable_add() : request.mutable_set_password();
  change->set_name(flags.name);
  for (const v1::Role role : {v1::ROLE_READER, v1::ROLE_WRITER, v1::ROLE_ADMIN}) {
    if (flags.role == RoleText(role)) change->set_role(role);
  }
  if (add && change->role() == v1::ROLE_NONE) {
    return Fail(kUsage,
                absl::StrCat("--role: got '", flags.role, "', expected reader, writer or admin"),
                call.console());
  }
  const absl::StatusOr<std::string> hash = ReadHash(flags);
  if (!hash.ok()) return Fail(kUsage, hash.status().message(), call.console());
  change->set_password_hash(*hash);
  return RunUserCommand(
      call, request,
      absl::StrCat(add ? "Added user " : "Changed the password of ", flags.name, ".\n"));
}

}  // namespace

void AddUserCommands(CommandSet* set) {
  const auto flags = std::make_shared<UserFlags>();
  const Option name{"name", "The name of the user", &flags->name, "", /*required=*/true};
  const Option from_stdin{"--password-stdin", "Read the password from standard input",
                          &flags->password_stdin};
  const Option none{"--no-password", "Allow only a client certificate", &flags->no_password};
  set->AddGroup("user", "Manage the users who may connect.");
  set->Add(
      {.name = "user add",
       .summary = "Add a user.",
       .details =
           "The first user must be an admin. Once a user exists, every request needs credentials.",
       .examples = {"user add ada --role admin",
                    "user add app --role writer --password-stdin < app.password"},
       .options = {name,
                   {"--role", "reader, writer or admin", &flags->role, "ROLE", true},
                   from_stdin,
                   none},
       .run = [flags](Invocation& call) { return Change(call, *flags, /*add=*/true); }});
  set->Add({.name = "user passwd",
            .summary = "Change a password. Users other than admins may change only their own.",
            .examples = {"user passwd ada"},
            .options = {name, from_stdin, none},
            .run = [flags](Invocation& call) { return Change(call, *flags, /*add=*/false); }});
  set->Add({.name = "user remove",
            .summary = "Remove a user.",
            .examples = {"user remove app"},
            .options = {name},
            .run = [flags](Invocation& call) {
              v1::UserRequest request;
              request.set_remove(flags->name);
              return RunUserCommand(call, request,
                                    absl::StrCat("Removed user ", flags->name, ".\n"));
            }});
  set->Add({.name = "user list",
            .summary = "List the users and their roles.",
            .examples = {"user list"},
            .run = [](Invocation& call) {
              v1::UserRequest request;
              request.set_list(true);
              return RunUserCommand(call, request, "");
            }});
}

}  // namespace graphdb::cli
