// Page: a recorded run as one HTML file that needs nothing else: lanes per node,
// messages, faults, who leads which shard, transactions, clients' operations, and
// marked among them what the oracle names, with the story that led to it.
//
// The page's own parts are page.html, page.css and *.js beside this file; the
// build puts them into the program. docs/formats has nothing on its data: the
// page and its data are always written together.
//
// Invariants:
//   1. At most kPageBytesMax, unless what the oracle names, which is always there, is more by
//      itself. Of the rest it has what is nearest to the failure, and says which part of the
//      run its messages cover and how much else is left out.
//
// Pure function; thread-safe.
#pragma once

#include <string>

#include "sim/explain/recording.h"
#include "sim/explain/story.h"
#include "sim/run/run.h"

namespace graphdb::sim {

inline constexpr size_t kPageBytesMax = 2'000'000;

struct PageTitle {
  std::string name;     // of the run: a scenario or the swarm
  std::string options;  // ToText(RunOptions)
  std::string replay;
  uint32_t nodes = 0;
  uint32_t shards = 0;  // of equal size
  Evidence evidence = {};
};

std::string HtmlPage(const PageTitle& title, const Recording& recording, const RunResult& result,
                     const MessageDescriber& describe);

}  // namespace graphdb::sim
