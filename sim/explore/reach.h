// ReachTable: which features of the swarm reach the rare paths of each part of core. A *scope* is
// a function or class that begins in the first column of its file. The table names scopes instead
// of lines, so that it stays useful while the code changes.
//
// A row is `FILE FEATURE...`, or ` SCOPE FEATURE...` below the row of its file. The feature `-`
// means that no run entered the scope. `tools/dev campaign blind-spots --write-reach` writes
// reach.txt.
//
// Plain values; thread-safe.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"

namespace graphdb::sim {

// The name of the scope of each line of a source file. Lines outside any scope have an empty name.
std::vector<std::string> ScopesOfLines(absl::string_view source);

class ReachTable {
 public:
  explicit ReachTable(absl::string_view text);
  // The table of reach.txt.
  static ReachTable BuiltIn();

  // Falls back from the scope to its file, and from there to the files of its folder.
  std::vector<std::string> FeaturesFor(const std::string& file, const std::string& scope) const;
  bool IsNeverEntered(const std::string& file, const std::string& scope) const;

 private:
  // The scope is empty in the row of a file.
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> rows_;
};

}  // namespace graphdb::sim
