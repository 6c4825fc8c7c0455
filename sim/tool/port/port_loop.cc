#include "sim/tool/port/port_loop.h"

#include <algorithm>
#include <chrono>  // LINT-OK(include): real clients live in wall time
#include <string>
#include <utility>
#include <vector>

#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace {

constexpr Duration kSlice = Duration::Milliseconds(1);
constexpr Duration kIdleWait = Duration::Milliseconds(20);
// Time in which this process was suspended or too slow is not made up for.
constexpr Duration kCatchUpMax = Duration::Milliseconds(100);
constexpr Duration kTickPeriod = kServeGapMax / 6;
constexpr Duration kKeepAlivePeriod = Duration::Seconds(5);

Duration SteadyTime() {
  const auto now = std::chrono::steady_clock::now();  // LINT-OK(clock): it only paces the run
  return Duration::Microseconds(now.time_since_epoch() / std::chrono::microseconds(1));
}

std::vector<uint64_t> WaitingConnections(const TcpPort& port, const ServedRun& run) {
  std::vector<uint64_t> ids = port.connections();
  std::erase_if(ids, [&run](uint64_t id) { return !run.IsWaiting(id); });
  return ids;
}

}  // namespace

int64_t WallClockUnixMs() {
  const auto now = std::chrono::system_clock::now();  // LINT-OK(clock): it is recorded
  return now.time_since_epoch() / std::chrono::milliseconds(1);
}

void RunPortLoop(TcpPort& port, ServedRun& run, absl::FunctionRef<bool()> stop,
                 absl::FunctionRef<void(const RecordedInput&)> record) {
  Duration last_input;
  const auto take = [&](ServeInput input) {
    const RecordedInput recorded{run.now(), run.trace_hash(), std::move(input)};
    record(recorded);
    last_input = run.now();
    const TripwireArmed armed;
    run.Take(recorded.input);
  };
  Duration last_poll = SteadyTime();
  Duration last_keep_alive = last_poll;
  while (!stop() && !run.ended()) {
    const std::vector<uint64_t> waiting = WaitingConnections(port, run);
    if (last_poll - last_keep_alive >= kKeepAlivePeriod) {
      last_keep_alive = last_poll;
      for (const uint64_t id : waiting) port.Write(id, std::string(2, '\0'));  // Bolt's NOOP
    }
    const bool ahead = run.MayRunAhead();
    const Duration wait = waiting.empty() ? kIdleWait : kSlice;
    std::vector<ServeInput> inputs =
        port.Poll(ahead ? Duration() : wait, [&run](uint64_t id) { return run.IsFull(id); });
    const Duration wall = SteadyTime();
    const Duration passed = std::min(wall - std::exchange(last_poll, wall), kCatchUpMax);
    {
      const TripwireArmed armed;
      run.AdvanceTo(run.now() + (ahead ? kSlice : passed));
    }
    for (ServeInput& input : inputs) take(std::move(input));
    if (run.now() - last_input >= kTickPeriod) take({ServeInput::Kind::kTick});
  }
  take({ServeInput::Kind::kEnd});
}

}  // namespace graphdb::sim
