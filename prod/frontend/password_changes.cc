#include "prod/frontend/password_changes.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/client_call.h"
#include "core/cypher/parser/password_command.h"
#include "core/cypher/value/error.h"
#include "prod/security/secrets.h"

namespace graphdb::prod {
namespace {

absl::StatusOr<std::string> TextOfOperand(const cypher::PasswordCommand::Operand& operand,
                                          const v1::QueryRequest& query) {
  if (!operand.is_parameter) return operand.text;
  for (const v1::MapEntry& entry : query.parameters().entries()) {
    if (entry.key() == operand.text && entry.value().has_string_value())
      return entry.value().string_value();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("the parameter $", operand.text, " must be given, as a string"));
}

absl::StatusOr<PasswordChanges::Change> ChangeOf(const cypher::PasswordCommand& command,
                                                 const v1::ClientRequest& request) {
  PasswordChanges::Change change;
  change.if_exists = command.if_exists;
  GRAPHDB_ASSIGN_OR_RETURN(change.password, TextOfOperand(command.password, request.query()));
  if (change.password.empty() || change.password.size() > security::kSecretBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("a password must have 1 to ", security::kSecretBytesMax, " bytes"));
  }
  if (command.user.has_value()) {
    GRAPHDB_ASSIGN_OR_RETURN(change.user, TextOfOperand(*command.user, request.query()));
    return change;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const std::string old,
                           TextOfOperand(command.old_password, request.query()));
  change.user = request.credentials().user();
  if (!change.user.empty() && security::SecretsEqual(old, request.credentials().password()))
    return change;
  return absl::InvalidArgumentError(
      "the old password is not the one with which this connection has logged in");
}

v1::ClientResponse RefusedChange(const absl::Status& status) {
  v1::ClientResponse response =
      cluster::ErrorResponse(status.code(), v1::SEMANTIC, std::string(status.message()));
  response.mutable_error()->set_neo4j_code(std::string(cypher::kNeo4jArgumentError));
  return response;
}

v1::ClientResponse AsResultOfStatement(v1::ClientResponse response, bool if_exists) {
  const auto code = static_cast<absl::StatusCode>(response.error().code());
  const bool is_missing = code == absl::StatusCode::kFailedPrecondition &&
                          response.error().message().starts_with("no user is named");
  if (code == absl::StatusCode::kOk || (is_missing && if_exists)) {
    v1::ClientResponse done;
    done.set_last(true);
    done.set_statement_kind(v1::STATEMENT_SCHEMA);
    done.mutable_rows();
    return done;
  }
  if (!is_missing && code != absl::StatusCode::kInvalidArgument) return response;
  return RefusedChange(absl::InvalidArgumentError(response.error().message()));
}

}  // namespace

std::optional<absl::StatusOr<PasswordChanges::Change>> PasswordChanges::Of(
    const v1::ClientRequest& request) {
  if (!request.has_query() || request.has_transaction() || request.query().read_only())
    return std::nullopt;
  const auto command = cypher::ParsePasswordCommand(request.query().text());
  if (!command.has_value()) return std::nullopt;
  return ChangeOf(*command, request);
}

void PasswordChanges::Run(absl::StatusOr<Change> change, v1::ClientRequest statement, Reply reply,
                          Next next) {
  if (!change.ok()) return reply(RefusedChange(change.status()));
  if (waiting_ == kWaitingMax) {
    return reply(cluster::ErrorResponse(
        absl::StatusCode::kUnavailable, v1::UNAVAILABLE_SHARD,
        "security.password_changes_max: too many changes of passwords are waiting; try again"));
  }
  ++waiting_;
  const auto request = std::make_shared<v1::ClientRequest>(std::move(statement));
  v1::UserChange* const asked = request->mutable_admin()->mutable_user()->mutable_set_password();
  asked->set_name(change->user);
  Reply answer = [reply = std::move(reply),
                  if_exists = change->if_exists](v1::ClientResponse response) mutable {
    if (response.last()) reply(AsResultOfStatement(std::move(response), if_exists));
  };
  workers_->Run(
      env::Workers::Lane::kRead, "login.hash",
      [request, asked, password = std::move(change->password)] {
        asked->set_password_hash(security::HashPassword(password));
      },
      [this, request, answer = std::move(answer), next = std::move(next)]() mutable {
        --waiting_;
        next(std::move(*request), std::move(answer));
      });
}

}  // namespace graphdb::prod
