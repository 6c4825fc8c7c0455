// live_load: the clients of the live migration benchmark. Each reads or updates random nodes of the
// benchmark graph through the client library, until standard input is closed.
//
// It prints "ready" when every client has had an answer. At the end it prints one line for each
// request: "r" or "w", its start on the monotonic clock in microseconds, and its duration. It exits
// with 1 if a request fails after the library's own retries.
#include <CLI/CLI.hpp>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <iostream>
#include <latch>
#include <limits>
#include <string>
#include <thread>
#include <vector>

#include "prod/client/client.h"
#include "prod/client/grpc_transport.h"
#include "prod/env/os_random.h"
#include "prod/server/process_setup.h"

namespace graphdb {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::microseconds;

constexpr char kRead[] = "MATCH (n) WHERE id(n) = $id RETURN n.firstName, n.age";
constexpr char kWrite[] = "MATCH (n) WHERE id(n) = $id SET n.age = n.age + 1";

struct Options {
  std::string address;
  int clients = 8;
  int64_t nodes = 1;
  uint64_t write_percent = 50;
  int rate = 0;
};

struct Sample {
  bool write = false;
  Clock::time_point begin;
  Clock::duration took{};
};

struct Result {
  std::vector<Sample> samples;
  absl::Status status;
};

Result RunClient(const Options& options, client::Transport* transport, std::latch* ready,
                 const std::atomic<bool>& stop) {
  client::Client client({.addresses = {options.address}}, transport);
  Random random(prod::Entropy64());
  Result result;
  result.status = client.Query("RETURN 1", {}, true).status();
  ready->count_down();
  const auto period_us = static_cast<uint64_t>(
      options.rate == 0 ? 0 : int64_t{1'000'000} * options.clients / options.rate);
  while (result.status.ok() && !stop.load()) {
    const bool write = random.Chance(options.write_percent, 100);
    v1::MapValue parameters;
    v1::MapEntry* const id = parameters.add_entries();
    id->set_key("id");
    id->mutable_value()->set_int_value(random.Between(1, options.nodes));
    const Clock::time_point begin = Clock::now();
    const auto answer = client.Query(write ? kWrite : kRead, std::move(parameters), !write);
    result.samples.push_back({write, begin, Clock::now() - begin});
    result.status = answer.status();
    if (answer.ok() && answer->rows.size() + answer->counters.properties_set() != 1) {
      result.status = absl::NotFoundError("a node of the benchmark graph is missing");
    }
    // Random intervals keep the clients out of step.
    if (period_us != 0) {
      std::this_thread::sleep_until(begin + microseconds(random.Below(2 * period_us)));
    }
  }
  return result;
}

int Run(const Options& options) {
  prod::DisableDeadlockDetection();
  const std::unique_ptr<client::Transport> transport = client::MakeGrpcTransport(std::nullopt);
  std::vector<Result> results(static_cast<size_t>(options.clients));
  std::latch ready(options.clients);
  std::atomic<bool> stop = false;
  std::vector<std::thread> threads;
  threads.reserve(results.size());
  for (Result& result : results) {
    threads.emplace_back([&] { result = RunClient(options, transport.get(), &ready, stop); });
  }
  ready.wait();
  std::cout << "ready\n" << std::flush;
  std::cin.ignore(std::numeric_limits<std::streamsize>::max());
  stop = true;
  for (std::thread& thread : threads) thread.join();
  for (const Result& result : results) {
    if (!result.status.ok()) {
      std::cerr << "live_load: " << result.status.message() << "\n";
      return 1;
    }
    for (const Sample& sample : result.samples) {
      std::cout << (sample.write ? "w " : "r ") << sample.begin.time_since_epoch() / microseconds(1)
                << " " << sample.took / microseconds(1) << "\n";
    }
  }
  return 0;
}

}  // namespace
}  // namespace graphdb

int main(int argc, char** argv) {
  graphdb::Options options;
  CLI::App app("Reads and updates random nodes until standard input is closed.", "live_load");
  app.add_option("--address", options.address, "Client port of a node or a proxy")->required();
  app.add_option("--nodes", options.nodes, "The graph has the node ids 1 to N")
      ->required()
      ->check(CLI::PositiveNumber);
  app.add_option("--clients", options.clients, "Concurrent sessions")->check(CLI::Range(1, 1000));
  app.add_option("--write-percent", options.write_percent)->check(CLI::Range(0, 100));
  app.add_option("--rate", options.rate, "Requests per second in all; 0 is as fast as possible")
      ->check(CLI::Range(0, 1'000'000));
  CLI11_PARSE(app, argc, argv);
  return graphdb::Run(options);
}
