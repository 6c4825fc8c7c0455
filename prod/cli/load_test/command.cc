#include "prod/cli/load_test/command.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <memory>
#include <mutex>
#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "prod/cli/activity.h"
#include "prod/cli/invocation.h"
#include "prod/cli/load_test/latencies.h"
#include "prod/cli/load_test/workload.h"
#include "prod/cli/table.h"
#include "prod/env/os_random.h"
#include "prod/rpc/errors.h"
#include "prod/server/process_setup.h"
#include "prod/terminal/plural.h"
#include "prod/terminal/progress.h"

namespace graphdb::cli {
namespace {

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

constexpr double kDurationSecondsMax = 7 * 24 * 3600;
constexpr Seconds kPollEvery{0.05};

struct LoadFlags {
  int64_t clients = 16;
  std::string duration = "30";
  std::string mix = "read=80,write=20";
  double rate = 0;
  double read_limit_ms = kReadTargetMs;
  double write_limit_ms = kWriteTargetMs;
  bool cleanup = false;
};

// While this object exists, the first SIGINT, SIGTERM or SIGHUP only sets a flag.
class StopSignals {
 public:
  StopSignals() {
    received_ = false;
    for (size_t i = 0; i < std::size(kSignals); ++i) {
      previous_[i] = std::signal(kSignals[i], OnSignal);
      if (previous_[i] == SIG_IGN) std::signal(kSignals[i], SIG_IGN);
    }
  }
  ~StopSignals() {
    for (size_t i = 0; i < std::size(kSignals); ++i) std::signal(kSignals[i], previous_[i]);
  }
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;

  static bool received() { return received_; }

 private:
  static constexpr int kSignals[] = {SIGINT, SIGTERM, SIGHUP};

  static void OnSignal(int signal) {
    received_ = true;
    std::signal(signal, SIG_DFL);
  }

  static inline std::atomic<bool> received_ = false;
  void (*previous_[std::size(kSignals)])(int) = {};
};

struct Figures {
  Latencies latencies;  // of the requests that succeeded
  std::atomic<uint64_t> errors = 0;
};

class LoadRun {
 public:
  LoadRun(const LoadFlags& flags, Mix mix, Seconds duration, const Workload* workload)
      : flags_(flags), mix_(mix), duration_(duration), workload_(workload) {}

  void Run(const std::vector<client::Client*>& clients) {
    begin_ = Clock::now();
    terminal::Progress progress("Running", "requests");
    {
      std::vector<std::jthread> threads;
      threads.reserve(clients.size());
      for (size_t i = 0; i < clients.size(); ++i) {
        threads.emplace_back([this, i, client = clients[i]] { RunClient(i, client); });
      }
      while (Running()) {
        std::this_thread::sleep_for(std::min(kPollEvery, duration_ - Elapsed()));
        progress.Update(requests_, Elapsed() / duration_);
      }
    }
    took_ = Elapsed();
  }

  // Returns whether the test passed.
  bool Print(Invocation& call) const;
  const absl::Status& first_error() const { return first_error_; }

 private:
  Seconds Elapsed() const { return Clock::now() - begin_; }
  bool Running() const { return Elapsed() < duration_ && !StopSignals::received(); }

  // At a fixed rate the latency counts from when a request was due, so that a stall shows in every
  // request that it delays.
  void RunClient(size_t number, client::Client* client) {
    Random random(prod::Entropy64());
    for (uint64_t turn = number; Running(); turn += static_cast<uint64_t>(flags_.clients)) {
      const Seconds due =
          flags_.rate > 0 ? Seconds(static_cast<double>(turn) / flags_.rate) : Elapsed();
      while (Elapsed() < due && Running()) {
        std::this_thread::sleep_for(std::min(kPollEvery, due - Elapsed()));
      }
      if (!Running()) return;
      const size_t index = mix_.Draw(&random);
      const absl::Status status = workload_->Run(kLoadOperations[index], number, client, &random);
      ++requests_;
      if (status.ok()) {
        figures_[index].latencies.Add((Elapsed() - due).count() * 1000);
        continue;
      }
      ++figures_[index].errors;
      const std::lock_guard lock(mutex_);
      first_error_.Update(status);
    }
  }

  const LoadFlags& flags_;
  const Mix mix_;
  const Seconds duration_;
  const Workload* const workload_;
  Clock::time_point begin_;
  Seconds took_{};
  std::array<Figures, kLoadOperationCount> figures_;
  std::atomic<uint64_t> requests_ = 0;
  std::mutex mutex_;
  absl::Status first_error_;
};

bool LoadRun::Print(Invocation& call) const {
  Table table({{"Operation"},
               {"Requests"},
               {"Per second"},
               {"p50"},
               {"p99"},
               {"Limit"},
               {"Errors"},
               {"Result"}});
  nlohmann::ordered_json operations = nlohmann::ordered_json::object();
  bool passed = !StopSignals::received();
  for (size_t i = 0; i < kLoadOperationCount; ++i) {
    if (mix_.weights[i] == 0) continue;
    const Latencies& latencies = figures_[i].latencies;
    const uint64_t errors = figures_[i].errors;
    const double limit = kLoadOperations[i].writes ? flags_.write_limit_ms : flags_.read_limit_ms;
    const double rate = static_cast<double>(latencies.count()) / took_.count();
    const double p50 = latencies.PercentileMs(50);
    const double p99 = latencies.PercentileMs(99);
    std::string result = p99 < limit ? "ok" : "too slow";
    if (latencies.count() == 0) result = "not measured";
    if (errors > 0) result = "errors";
    passed = passed && result == "ok";
    table.AddRow({kLoadOperations[i].name, absl::StrCat(latencies.count()),
                  absl::StrFormat("%.0f", rate), absl::StrFormat("%.2f ms", p50),
                  absl::StrFormat("%.2f ms", p99), absl::StrCat(limit, " ms"), absl::StrCat(errors),
                  result});
    operations[kLoadOperations[i].name] = {
        {"requests", latencies.count()}, {"per_second", rate}, {"p50_ms", p50},   {"p99_ms", p99},
        {"p99_limit_ms", limit},         {"errors", errors},   {"result", result}};
  }
  if (call.json()) {
    PrintJson({{"clients", flags_.clients},
               {"seconds", took_.count()},
               {"operations", operations},
               {"passed", passed}},
              call.console());
  } else {
    call.console().out << table.ToString()
                       << absl::StrFormat("The load test %s: %s for %.1f s.\n",
                                          passed                    ? "passed"
                                          : StopSignals::received() ? "was interrupted"
                                                                    : "failed",
                                          terminal::Counted(flags_.clients, "client"),
                                          took_.count());
  }
  call.console().out.flush();
  return passed;
}

absl::StatusOr<Seconds> ParseDuration(const std::string& text) {
  double seconds = 0;
  absl::Duration duration;
  if (!absl::SimpleAtod(text, &seconds)) {
    seconds = absl::ParseDuration(text, &duration) ? absl::ToDoubleSeconds(duration) : 0;
  }
  if (seconds > 0 && seconds <= kDurationSecondsMax) return Seconds(seconds);
  return absl::InvalidArgumentError(absl::StrCat(
      "--duration: got '", text, "', expected seconds or a time such as 5m, of at most a week"));
}

// Repeating the command is always safe, so an unknown outcome is reported as unavailability.
ExitCode ReportLeftovers(const absl::Status& status, const Console& console) {
  PrintError(prod::ToErrorInfo(status).message(), console);
  console.err << "Data of the load test may remain; remove it with `graphdb-cli load --cleanup`.\n";
  const ExitCode code = prod::ExitCodeOfAnswer(status);
  return code == kUnknown ? kUnavailable : code;
}

ExitCode CleanUp(Invocation& call) {
  client::Client* const client = call.Connect({.large_write = true});
  if (client == nullptr) return kUsage;
  const absl::StatusOr<uint64_t> removed = Workload::Remove(std::nullopt, client);
  if (!removed.ok()) return ReportLeftovers(removed.status(), call.console());
  if (call.json()) {
    PrintJson({{"removed", *removed}}, call.console());
  } else {
    call.console().out << "removed " << terminal::Counted(*removed, "node") << " of load tests\n";
  }
  return kOk;
}

ExitCode Load(Invocation& call, const LoadFlags& flags) {
  if (flags.cleanup) return CleanUp(call);
  const Console& console = call.console();
  const absl::StatusOr<Mix> mix = Mix::Parse(flags.mix);
  const absl::StatusOr<Seconds> duration = mix.ok() ? ParseDuration(flags.duration) : mix.status();
  if (!duration.ok()) return Fail(kUsage, duration.status().message(), console);
  prod::DisableDeadlockDetection();
  std::vector<client::Client*> clients(static_cast<size_t>(flags.clients));
  for (size_t number = 0; number < clients.size(); ++number) {
    clients[number] = call.Connect({.number = number});
    if (clients[number] == nullptr) return kUsage;
  }
  const StopSignals signals;
  const auto number = static_cast<int64_t>(prod::Entropy64() >> 1);
  Workload workload(number, clients.size());
  const absl::Status created = workload.Create(clients.front());
  if (prod::ExitCodeOfAnswer(created) == kUnknown) return ReportLeftovers(created, console);
  if (!created.ok()) return Report(created, console);
  // Connecting is not part of the measured latency. A failure here will show again in the test.
  for (client::Client* const client : clients) {
    if (!client->Query("RETURN 1", {}, true).ok()) break;
  }
  const auto run = std::make_unique<LoadRun>(flags, *mix, *duration, &workload);
  run->Run(clients);
  const absl::Status removed = Workload::Remove(number, clients.front()).status();
  const bool passed = run->Print(call);
  if (!run->first_error().ok()) {
    PrintError("the first error was: " + prod::ToErrorInfo(run->first_error()).message(), console);
  }
  if (!removed.ok()) return ReportLeftovers(removed, console);
  return passed ? kOk : kRefused;
}

}  // namespace

void AddLoadCommand(CommandSet* set) {
  const auto flags = std::make_shared<LoadFlags>();
  set->Add(
      {.name = "load",
       .summary = "Run a load test, and check its latency against the limits.",
       .details = "The test creates nodes of its own, reads and writes only those, and removes\n"
                  "them at the end. The exit status is 1 if a 99th percentile is not below its\n"
                  "limit or a request fails. To load data, use `import`.",
       .examples = {"load --clients 64 --duration 60 --mix read=80,write=20",
                    "load --rate 2000 --duration 10m --mix read=6,traverse=2,write=1,create=1"},
       .options = {{"--clients", "Concurrent clients (default: 16)", &flags->clients, "N", false,
                    Option::Range{1, kLoadClientsMax}},
                   {"--duration", "Seconds, or a time such as 5m (default: 30)", &flags->duration,
                    "S"},
                   {"--mix",
                    "Weights of read, write, traverse and create (default: read=80,write=20)",
                    &flags->mix, "MIX"},
                   {"--rate", "Requests per second in all (default: as many as possible)",
                    &flags->rate, "N", false, Option::Range{0.1, 1e7}},
                   {"--read-limit", "Limit of the reads' p99 (default: 20)", &flags->read_limit_ms,
                    "MS", false, Option::Range{0.001, 1e6}},
                   {"--write-limit", "Limit of the writes' p99 (default: 50)",
                    &flags->write_limit_ms, "MS", false, Option::Range{0.001, 1e6}},
                   {"--cleanup", "Only remove the data that killed load tests have left",
                    &flags->cleanup}},
       .run = [flags](Invocation& call) { return Load(call, *flags); }});
}

}  // namespace graphdb::cli
