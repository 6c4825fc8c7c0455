#include "sim/tool/stop_signal.h"

#include <signal.h>  // LINT-OK(include): stops cleanly when asked to

namespace graphdb::sim {
namespace {

volatile sig_atomic_t g_stop = 0;  // LINT-OK(mutable-global): set by a signal
void OnStop(int) { g_stop = 1; }

}  // namespace

void WatchForStop() {
  signal(SIGINT, &OnStop);
  signal(SIGTERM, &OnStop);
}

bool StopAsked() { return g_stop != 0; }

}  // namespace graphdb::sim
