#include "prod/cli/commands/interrupt.h"

#include <semaphore.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "prod/cli/stop_write.h"

namespace graphdb::cli {
namespace {

constexpr std::array<int, 3> kSignals = {SIGINT, SIGTERM, SIGHUP};
constexpr Duration kSettleFor = Duration::Seconds(5);

// What the signal handler uses.
sem_t wake;
std::atomic<int> first_signal{0};
std::atomic<const std::string*> unsettled_advice{nullptr};

void PrintFromHandler(absl::string_view text) {
  [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, text.data(), text.size());
}

void EndBy(int signal) {
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

void OnSignal(int signal) {
  int none = 0;
  if (first_signal.compare_exchange_strong(none, signal)) {
    sem_post(&wake);
    return;
  }
  if (const std::string* const advice = unsettled_advice.exchange(nullptr))
    PrintFromHandler(*advice);
  EndBy(signal);
}

}  // namespace

InterruptGuard::InterruptGuard(Invocation& call, Write write)
    : call_(call), write_(std::move(write)) {
  sem_init(&wake, 0, 0);
  unsettled_advice = &write_.advice;
  for (size_t i = 0; i < kSignals.size(); ++i) {
    previous_[i] = std::signal(kSignals[i], OnSignal);
    if (previous_[i] == SIG_IGN) std::signal(kSignals[i], SIG_IGN);
  }
  thread_ = std::thread([this] { AwaitSignal(); });
}

InterruptGuard::~InterruptGuard() {
  sem_post(&wake);
  thread_.join();
  for (size_t i = 0; i < kSignals.size(); ++i) std::signal(kSignals[i], previous_[i]);
  SettleIfSignalled();  // one may have arrived after the thread looked
  unsettled_advice = nullptr;
}

void InterruptGuard::AwaitSignal() {
  while (sem_wait(&wake) != 0) {  // interrupted by the signal itself
  }
  SettleIfSignalled();
}

void InterruptGuard::SettleIfSignalled() {
  if (first_signal == 0) return;
  // A statement in batches cannot be settled; it ends with the connection.
  const std::optional<std::string> batches = call_.batches().Report();
  PrintFromHandler(absl::StrCat("graphdb-cli: ", batches ? *batches + ". " : "", "interrupted\n"));
  const std::string outcome = batches.has_value() ? write_.place : Settle();
  if (unsettled_advice.exchange(nullptr) != nullptr) PrintFromHandler(outcome);
  EndBy(first_signal);
}

std::string InterruptGuard::Settle() {
  client::Client* const client = call_.Connect({.timeout = kSettleFor, .number = 1});
  if (client == nullptr) return write_.advice;
  const std::optional<std::string> outcome =
      StopWrite(client, write_.id.OvertakeAt(absl::ToUnixMillis(absl::Now())), write_.text);
  return outcome.has_value() ? *outcome + write_.place : write_.advice;
}

}  // namespace graphdb::cli
