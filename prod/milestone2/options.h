// What the operator can choose when restoring data of the original Milestone 2
// (docs/operating/milestone2-data.md), and the flags that messages name.
//
// Value type.
#pragma once

#include <string>

namespace graphdb::milestone2 {

inline constexpr char kKeyFileFlag[] = "--key-file";
inline constexpr char kPropertyPrefixFlag[] = "--property-prefix";
inline constexpr char kDropDanglingEdgesFlag[] = "--drop-dangling-edges";
inline constexpr char kDropInvalidNamesFlag[] = "--drop-invalid-names";
inline constexpr char kMergeTenantsFlag[] = "--merge-tenants";
inline constexpr char kTempDirFlag[] = "--temp-dir";

struct Options {
  std::string key_file;               // 64 hex digits; needed only for encrypted content
  std::string property_prefix = "_";  // of weight, created_at and updated_at
  bool drop_dangling_edges = false;
  bool drop_invalid_names = false;
  bool merge_tenants = false;
  std::string temp_dir;  // empty: the system's temporary folder

  friend bool operator==(const Options&, const Options&) = default;
};

}  // namespace graphdb::milestone2
