#include "prod/cli/shell/interrupts.h"

#include <semaphore.h>

#include <csignal>

namespace graphdb::cli {
namespace {

// A signal handler may not take the lock of a cancellation, so it wakes a thread.
sem_t interrupted;

}  // namespace

Interrupts::Interrupts(client::Cancellation* cancellation) {
  sem_init(&interrupted, 0, 0);
  previous_ = std::signal(SIGINT, [](int) { sem_post(&interrupted); });
  thread_ = std::thread([this, cancellation] {
    while (!ending_) {
      if (sem_wait(&interrupted) == 0 && !ending_) cancellation->Cancel();
    }
  });
}

Interrupts::~Interrupts() {
  std::signal(SIGINT, previous_);
  ending_ = true;
  sem_post(&interrupted);
  thread_.join();
}

}  // namespace graphdb::cli
