// What SHOW DATABASES and SHOW USERS tell about the node that runs a statement.
//
// Plain values; thread-safe.
#pragma once

#include <string>
#include <vector>

namespace graphdb::cypher {

struct UserInfo {
  std::string name;
  std::string role;
};

struct ServerInfo {
  std::string database_id;
  std::string server_id;
  std::string address;  // of the Bolt port; empty if there is none
  bool read_only = false;
  std::vector<UserInfo> users;  // sorted by name
  std::string current_user;     // may be empty, or name none of `users`
};

}  // namespace graphdb::cypher
