#include "prod/server/process_setup.h"

#include <pthread.h>
#include <sys/resource.h>

#include <csignal>

#include "absl/synchronization/mutex.h"

namespace graphdb::prod {
namespace {

sigset_t StopSignals() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGTERM);
  sigaddset(&set, SIGINT);
  return set;
}

}  // namespace

void BlockStopSignals() {
  const sigset_t set = StopSignals();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  // The terminal from which it was started in the background may be closed.
  std::signal(SIGHUP, SIG_IGN);
}

bool WaitForStopSignal() {
  const sigset_t set = StopSignals();
  int received = 0;
  return sigwait(&set, &received) == 0;
}

// As many files as the machine grants: 1024, the usual limit, are soon gone for connections,
// and a port of gRPC 1.51 that met the limit once accepts nobody any more.
void RaiseFileLimit() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

void DisableDeadlockDetection() {
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

}  // namespace graphdb::prod
