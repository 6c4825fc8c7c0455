#include "core/cypher/parser/password_command.h"

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/parser/token_reader.h"

namespace graphdb::cypher {
namespace {

// Enough for two passwords of the greatest length in which every byte is escaped.
constexpr size_t kPasswordCommandBytesMax = 16u << 10;

// A string or a parameter.
bool TakeOperand(TokenReader& in, PasswordCommand::Operand* operand) {
  const Token token = in.Take();
  const absl::string_view text = in.TextOf(token);
  if (token.kind == TokenKind::kParameter) {
    const absl::string_view name = text.substr(1);
    *operand = {name[0] == '`' ? UnquoteIdentifier(name) : std::string(name), true};
    return true;
  }
  if (token.kind != TokenKind::kString) return false;
  absl::StatusOr<std::string> unquoted = UnquoteString(text, token.begin);
  if (!unquoted.ok()) return false;
  operand->text = *std::move(unquoted);
  return true;
}

bool TakeUser(TokenReader& in, PasswordCommand::Operand* user) {
  if (!in.AtName()) return TakeOperand(in, user);
  user->text = in.TakeName("a user").value_or("");
  return true;
}

bool TakeChangeOfUser(TokenReader& in, PasswordCommand& command) {
  if (!TakeUser(in, &command.user.emplace(PasswordCommand::Operand()))) return false;
  command.if_exists = in.TryPhrase("IF EXISTS");
  if (!in.TryPhrase("SET PASSWORD") && !in.TryPhrase("SET PLAINTEXT PASSWORD")) return false;
  if (!TakeOperand(in, &command.password)) return false;
  if (!in.TryPhrase("CHANGE NOT REQUIRED")) in.TryPhrase("SET PASSWORD CHANGE NOT REQUIRED");
  return true;
}

bool TakeChangeOfCurrentUser(TokenReader& in, PasswordCommand& command) {
  return in.TryPhrase("ALTER CURRENT USER SET PASSWORD FROM") &&
         TakeOperand(in, &command.old_password) && in.TryWord("TO") &&
         TakeOperand(in, &command.password);
}

}  // namespace

std::optional<PasswordCommand> ParsePasswordCommand(absl::string_view text) {
  if (text.size() > kPasswordCommandBytesMax) return std::nullopt;
  const absl::string_view start = absl::StripLeadingAsciiWhitespace(text);
  const bool may_match =
      absl::StartsWithIgnoreCase(start, "ALTER") ||
      (absl::StartsWith(start, "/") && absl::StrContains(absl::AsciiStrToUpper(start), "PASSWORD"));
  if (!may_match) return std::nullopt;
  absl::StatusOr<std::vector<Token>> tokens = Tokenize(text);
  if (!tokens.ok()) return std::nullopt;
  const Limits limits;
  TokenReader in(text, *std::move(tokens), limits);
  PasswordCommand command;
  const bool taken = in.TryPhrase("ALTER USER") ? TakeChangeOfUser(in, command)
                                                : TakeChangeOfCurrentUser(in, command);
  in.TryTake(TokenKind::kSemicolon);
  if (!taken || !in.At(TokenKind::kEnd)) return std::nullopt;
  return command;
}

}  // namespace graphdb::cypher
