// graphdb-sim bisect: the moment after which a failure became likely. The world is
// forked at many moments of a failing run; each fork has the same past and, from
// there on, other draws (Antithesis calls this bisecting the past; the moments
// stand closer in a second pass, between the two where the share rose).
//
//   graphdb-sim bisect RUN [--moments N] [--futures N] [--jobs N]
//
// Drawn anew are the order and the delays of events and messages, what the network loses, and
// where buggify fires. The plan, the clients' operations and the disks' faults are the same in
// all futures: of a failure that hangs on those alone, `shrink` says more.
//
// One thread; forks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/tool/command_line.h"
#include "sim/world/program.h"

namespace graphdb::sim {

// How many of the futures of one moment failed by the run's own oracle; all checks are one.
struct Moment {
  uint64_t event = 0;
  uint32_t failed = 0;
};

// Splits the moments where the share of failures before and after differs most,
// by the variance between the two sides: one lucky future moves it little. The
// failure became likely between moments [result - 1] and [result]. `moments` are
// in time, at least two. None where the share rises nowhere.
std::optional<size_t> LikelySplit(const std::vector<Moment>& moments);

// Takes the options of `bisect`. The exit status: 0 where it found a moment, 1
// where the run doesn't fail, 3 where no moment stands out.
int BisectMain(const GivenOptions& args, const ProgramFactory& factory, bool statements);

}  // namespace graphdb::sim
