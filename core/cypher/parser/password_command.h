// The commands that change a password. The program around a node runs them, because the node never
// sees a password.
//
//   ALTER USER name [IF EXISTS] SET [PLAINTEXT] PASSWORD new [[SET PASSWORD] CHANGE NOT REQUIRED]
//   ALTER CURRENT USER SET PASSWORD FROM old TO new
//
// Pure function; thread-safe.
#pragma once

#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::cypher {

struct PasswordCommand {
  struct Operand {
    std::string text;
    bool is_parameter = false;  // then `text` is its name
  };

  std::optional<Operand> user;  // unset for the current user
  bool if_exists = false;
  Operand old_password;  // of the current user
  Operand password;
};

// Unset for any other statement. It costs little for one that does not begin like these.
std::optional<PasswordCommand> ParsePasswordCommand(absl::string_view text);

}  // namespace graphdb::cypher
