// The tool over the toy store, for its own tests. --mutate=toy.BUG switches a bug on:
// toy.check fails a check at once and toy.late in the run, toy.race where events came in one
// order long before, toy.storm and toy.hang never come to rest, toy.hoard takes all memory,
// toy.edges loses incoming relationships.
#include <memory>
#include <vector>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "sim/run/toy_store.h"
#include "sim/tool/tool.h"

namespace graphdb::sim {
namespace {

// Each event brings the next.
void Storm(env::Env& env) {
  env.scheduler.Post("toy.storm", [&env] { Storm(env); });
}

// A cache without a bound.
void Hoard(env::Env& env, std::vector<std::unique_ptr<char[]>>* all) {
  all->push_back(std::unique_ptr<char[]>(new char[size_t{64} << 20]));
  env.scheduler.After(Duration::Milliseconds(10), "toy.hoard", [&env, all] { Hoard(env, all); });
}

// Which of two events of one instant comes first decides what happens a second later.
void Race(env::Env& env) {
  const auto winner = std::make_shared<int>(0);
  for (const int runner : {1, 2}) {
    env.scheduler.Post("toy.race", [winner, runner] {
      if (*winner == 0) *winner = runner;
    });
  }
  env.scheduler.After(Duration::Seconds(1), "toy.race",
                      [winner] { GRAPHDB_CHECK(*winner == 1) << "planted"; });
}

std::unique_ptr<Program> MakeToy(const ProgramOptions& options, env::Env& env) {
  const char* mutant = ActiveMutant();
  const std::string id = mutant == nullptr ? "" : mutant;
  GRAPHDB_CHECK(id != "toy.check") << "planted";
  if (id == "toy.storm") Storm(env);
  if (id == "toy.hoard") {
    static std::vector<std::unique_ptr<char[]>> all;
    Hoard(env, &all);
  }
  if (id == "toy.late") {
    env.scheduler.After(Duration::Seconds(5), "toy.late",
                        [] { GRAPHDB_CHECK(false) << "planted"; });
  }
  if (id == "toy.race") {
    env.scheduler.After(Duration::Seconds(2), "toy.race", [&env] { Race(env); });
  }
  if (id == "toy.hang") {
    env.scheduler.Post("toy.hang", [] {
      for (volatile bool on = true; on;) {
      }
    });
  }
  const ToyBug bug = id == "toy.edges" ? ToyBug::kLosesIncomingEdge : ToyBug::kNone;
  return ToyStore::Factory(bug)(options, env);
}

}  // namespace
}  // namespace graphdb::sim

int main(int argc, char** argv) {
  return graphdb::sim::ToolMain(argc, argv, graphdb::sim::MakeToy, /*statements=*/false);
}
