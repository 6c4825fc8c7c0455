// Finding: one failure, warning or note in the report on an application.
//
// Plain values; thread-safe.
#pragma once

#include <string>
#include <vector>

namespace graphdb::sim::trial {

struct Finding {
  // It contains the user's own text, so the caller must escape control characters.
  std::string Text() const {
    return (fails     ? "FAILED "
            : is_note ? "note "
                      : "warning ") +
           check + ": " + title + "\n" + details +
           (remedy.empty() ? "" : "  remedy: " + remedy + "\n");
  }

  bool fails = false;
  std::string check;  // its name in the manual
  std::string title;
  std::string details = {};  // indented lines
  std::string remedy = {};
  bool may_be_right = false;        // It stays a warning with --strict.
  bool is_note = false;             // It is not counted. Requires may_be_right.
  bool needs_confirmation = false;  // It may be chance, unless further runs give the same title.
};

using Findings = std::vector<Finding>;

}  // namespace graphdb::sim::trial
