// Texts with queries that do and do not find them, for tests and the simulator. Unless a case says
// otherwise, Lucene 8 finds the same.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <vector>

namespace graphdb::text {

struct LanguageCase {
  const char* analyzer;
  const char* text;
  std::vector<const char*> finding;
  std::vector<const char*> missing = {};
};

bool Finds(const LanguageCase& one, uint32_t version, const char* words);

std::vector<LanguageCase> CasesOfVersion2();
std::vector<LanguageCase> CasesOfAllVersions();

}  // namespace graphdb::text
