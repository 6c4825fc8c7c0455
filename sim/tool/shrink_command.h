// graphdb-sim shrink: makes a failing run small and writes it as a scenario file
// that is fit for scenarios/regressions.
//
//   graphdb-sim shrink RUN [--seconds N] [--jobs N] [--out FILE] [--name NAME]
//
// RUN is what `run` takes: --swarm --seed N or --scenario FILE, with --mutate=ID.
//
// One thread; forks.
#pragma once

#include <string>
#include <vector>

#include "sim/tool/command_line.h"
#include "sim/world/program.h"

namespace graphdb::sim {

// Takes the options of `shrink`. The exit status: 0 where a file was written,
// 1 where the run doesn't fail.
int ShrinkMain(const GivenOptions& args, const ProgramFactory& factory, bool statements);

}  // namespace graphdb::sim
