// EmbeddedExamples.
#include "core/base/check.h"
#include "sim/examples/case_file.h"
#include "sim/examples/case_texts.h"

namespace graphdb::sim {

ExampleSet EmbeddedExamples() {
  ExampleSet set;
  for (const auto& [name, text] : CaseTexts()) GRAPHDB_CHECK_OK(ParseCaseFile(name, text, &set));
  return set;
}

}  // namespace graphdb::sim
