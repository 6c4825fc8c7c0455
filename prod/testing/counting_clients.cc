#include "prod/testing/counting_clients.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "prod/client/grpc_transport.h"

namespace graphdb::prod {
namespace {

constexpr Duration kTimeout = Duration::Seconds(60);
constexpr auto kThinkTime = std::chrono::milliseconds(10);
constexpr auto kPollEvery = std::chrono::milliseconds(10);

using Numbers = std::vector<int64_t>;

absl::StatusOr<Numbers> OneRow(client::Client& client, const std::string& text, bool read_only) {
  GRAPHDB_ASSIGN_OR_RETURN(const client::QueryResult result, client.Query(text, {}, read_only));
  if (result.rows.size() != 1) {
    return absl::DataLossError(absl::StrCat(result.rows.size(), " rows for ", text));
  }
  Numbers numbers;
  for (const v1::Value& value : result.rows[0].values()) numbers.push_back(value.int_value());
  return numbers;
}

absl::Status Expect(bool holds, const std::string& what, const Numbers& found) {
  if (holds) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("expected ", what, ", got ", absl::StrJoin(found, ", ")));
}

}  // namespace

CountingClients::CountingClients(const std::vector<std::string>& addresses)
    : transport_(client::MakeGrpcTransport(std::nullopt)) {
  client::Client client({.addresses = addresses, .timeout = kTimeout}, transport_.get());
  anomaly_ = client.Query("CREATE (:Total {n: 0})", {}, false).status();
  std::vector<std::string> order = addresses;
  for (int number = 0; number < kClients; ++number) {
    std::rotate(order.begin(), order.begin() + 1, order.end());
    threads_.emplace_back([this, number, order] {
      const absl::Status status = Run(number, order);
      const std::lock_guard<std::mutex> lock(mutex_);
      anomaly_.Update(status);
    });
  }
}

absl::Status CountingClients::Run(int number, std::vector<std::string> addresses) {
  client::Client client({.addresses = std::move(addresses), .timeout = kTimeout}, transport_.get());
  GRAPHDB_ASSIGN_OR_RETURN(const Numbers total,
                           OneRow(client, "MATCH (t:Total) RETURN id(t)", true));
  GRAPHDB_ASSIGN_OR_RETURN(
      const Numbers own,
      OneRow(client, absl::StrCat("CREATE (c:Counter {client: ", number, ", n: 0}) RETURN id(c)"),
             false));
  const std::string match =
      absl::StrCat("MATCH (c) WHERE id(c) = ", own[0], " MATCH (t) WHERE id(t) = ", total[0], " ");
  for (int64_t round = 1; !stopped_; ++round) {
    const std::string write =
        absl::StrCat(match, "SET c.n = c.n + 1, t.n = t.n + 1 CREATE (:Entry {n: ", round,
                     "})-[:OF]->(c) RETURN c.n");
    GRAPHDB_ASSIGN_OR_RETURN(const Numbers written, OneRow(client, write, false));
    GRAPHDB_RETURN_IF_ERROR(Expect(written[0] == round, absl::StrCat("write ", round), written));
    const int64_t before_read = ++acknowledged_;
    GRAPHDB_ASSIGN_OR_RETURN(const Numbers read, OneRow(client, match + "RETURN c.n, t.n", true));
    GRAPHDB_RETURN_IF_ERROR(Expect(read[0] == round && read[1] >= before_read,
                                   absl::StrCat("a read of ", round, ", ", before_read), read));
    rounds_[number] = round;
    std::this_thread::sleep_for(kThinkTime);
  }
  return absl::OkStatus();
}

absl::Status CountingClients::anomaly() {
  const std::lock_guard<std::mutex> lock(mutex_);
  return anomaly_;
}

// A client that makes no progress ends with an error after kTimeout.
absl::Status CountingClients::AwaitRounds(int64_t rounds) {
  const Numbers before(std::begin(rounds_), std::end(rounds_));
  for (size_t number = 0; number < before.size(); ++number) {
    while (rounds_[number] < before[number] + rounds && anomaly().ok()) {
      std::this_thread::sleep_for(kPollEvery);
    }
  }
  return anomaly();
}

void CountingClients::Stop() {
  stopped_ = true;
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

absl::Status CountingClients::CheckStored(const std::string& address) {
  GRAPHDB_RETURN_IF_ERROR(anomaly());
  client::Client client({.addresses = {address}, .timeout = kTimeout}, transport_.get());
  for (int number = 0; number < kClients; ++number) {
    const int64_t rounds = rounds_[number];
    const std::string entries =
        absl::StrCat("MATCH (c:Counter {client: ", number, "})<-[:OF]-(e:Entry) ",
                     "RETURN c.n, count(e), count(DISTINCT e.n), max(e.n)");
    GRAPHDB_ASSIGN_OR_RETURN(const Numbers found, OneRow(client, entries, true));
    GRAPHDB_RETURN_IF_ERROR(Expect(found == Numbers(4, rounds),
                                   absl::StrCat(rounds, " entries of client ", number), found));
  }
  GRAPHDB_ASSIGN_OR_RETURN(
      const Numbers all,
      OneRow(client, "MATCH (t:Total) MATCH (e:Entry) RETURN t.n, count(e)", true));
  return Expect(all == Numbers(2, acknowledged()), absl::StrCat(acknowledged(), " in all"), all);
}

}  // namespace graphdb::prod
