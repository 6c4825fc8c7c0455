// What the tokens of a statement tell about it.
//
// Pure functions; thread-safe.
#pragma once

#include <set>
#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::sim::rehearse {

// Tests generate labels and variables from the time or from chance. Returns "?" for a name with so
// many digits that it is probably generated.
std::string StableName(absl::string_view name);

// The statement without its layout, its literals and the names of its parameters.
std::string ShapeOf(absl::string_view text);

// The labels and types that it names, and the properties of the variables of its patterns.
std::set<std::string> GraphNamesIn(absl::string_view text);

// Whether `name` occurs in any kind of text, and not only as a part of a longer word.
bool Mentions(absl::string_view text, absl::string_view name);

}  // namespace graphdb::sim::rehearse
