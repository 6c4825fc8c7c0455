// What commands and procedures tell about the node that runs a statement.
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

struct MemberInfo {
  std::string name;
  std::string address;  // for clients
};

struct SettingInfo {
  std::string name;  // the key in the config file
  std::string value;
  std::string description;
};

struct ServerInfo {
  std::vector<MemberInfo> members;
  std::vector<SettingInfo> settings;  // sorted by name
  std::string database_id;
  std::string server_id;
  std::string address;  // of the Bolt port; empty if there is none
  bool read_only = false;
  std::vector<UserInfo> users;  // sorted by name
  std::string current_user;     // may be empty, or name none of `users`
};

}  // namespace graphdb::cypher
