// The files of sim/examples/cases, which the build makes a part of the program.
//
// Pure function; thread-safe.
#pragma once

#include <vector>

namespace graphdb::sim {

struct CaseText {
  const char* name;
  const char* text;
};

std::vector<CaseText> CaseTexts();
// The content of sim/examples/identities.txt.
const char* IdentityText();

}  // namespace graphdb::sim
