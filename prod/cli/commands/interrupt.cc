#include "prod/cli/commands/interrupt.h"

#include <semaphore.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace graphdb::cli {
namespace {

constexpr std::array<int, 3> kSignals = {SIGINT, SIGTERM, SIGHUP};
constexpr Duration kSettleFor = Duration::Seconds(5);
// It is planned as a write, so the cluster looks for earlier attempts of its request.
constexpr char kEmptyWrite[] = "UNWIND [] AS nothing CREATE ()";

// What the signal handler uses.
sem_t wake;
std::atomic<int> first_signal{0};
std::atomic<const std::string*> unsettled_advice{nullptr};

void Print(absl::string_view text) {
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
  if (const std::string* const advice = unsettled_advice.exchange(nullptr)) Print(*advice);
  EndBy(signal);
}

// Such a statement takes effect outside a transaction, so its request id says nothing about it.
bool MayChangeSchema(const std::string& text) {
  const std::string head = absl::AsciiStrToLower(text.substr(0, text.find('(')));
  for (const absl::string_view word : absl::StrSplit(head, absl::ByAnyChar(" \t\r\n`"))) {
    if (word == "index" || word == "constraint") return true;
  }
  return false;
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
  Print("graphdb-cli: interrupted\n");
  const std::string outcome = Settle();
  if (unsettled_advice.exchange(nullptr) != nullptr) Print(outcome);
  EndBy(first_signal);
}

std::string InterruptGuard::Settle() {
  if (MayChangeSchema(write_.text)) {
    return "A change of an index or constraint goes on once it has begun; see SHOW INDEXES.\n" +
           write_.place;
  }
  client::Client* const client = call_.Connect({.timeout = kSettleFor, .number = 1});
  if (client == nullptr) return write_.advice;
  // Above the attempts of the command's own client, which may still be retrying.
  const uint32_t attempt = write_.id.AttemptAt(absl::ToUnixMillis(absl::Now())) + 1;
  client->ResumeWrite(write_.id.session, write_.id.sequence, attempt);
  const absl::StatusOr<client::QueryResult> result = client->Query(kEmptyWrite, {}, false);
  if (!result.ok()) return write_.advice;
  const bool committed = result->counters.ByteSizeLong() != 0 || !result->columns.empty();
  return (committed ? "The write had already committed.\n"
                    : "The statement was stopped, and nothing of it was committed.\n") +
         write_.place;
}

}  // namespace graphdb::cli
