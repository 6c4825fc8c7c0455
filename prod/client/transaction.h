// Transaction: several statements that commit together, strictly serializably.
//
//   absl::Status done = client.Transact([](Transaction& txn) {
//     GRAPHDB_RETURN_IF_ERROR(txn.Query("MATCH (a {id: 1}) SET a.n = a.n - 1").status());
//     return txn.Query("MATCH (b {id: 2}) SET b.n = b.n + 1").status();
//   });
//
// Any error ends the transaction without an effect, except OUTCOME_UNKNOWN from Commit. After an
// error for which IsRetryable holds, run the whole transaction again; Client::Transact does that.
//
// Blocking. One call at a time, together with those of its client, which outlives it.
#pragma once

#include <cstdint>
#include <future>
#include <string>

#include "prod/client/client.h"

namespace graphdb::client {

bool IsRetryable(const absl::Status& status);

class Transaction {
 public:
  // Rolls back unless it has ended.
  ~Transaction();
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  absl::StatusOr<QueryResult> Query(absl::string_view text, v1::MapValue parameters = {},
                                    RowReceiver* receiver = nullptr);
  absl::StatusOr<v1::ClientResponse> Batch(v1::BatchRequest batch);
  // Returns the commit timestamp. If the answer is lost, it asks the other nodes for the outcome.
  absl::StatusOr<uint64_t> Commit();
  void Rollback();
  bool is_open() const { return open_; }

 private:
  friend class Client;

  // Opens it at one node. The call stays open on a thread until the transaction ends.
  Transaction(Client* client, std::string address, const TransactionOptions& options,
              Attempt* attempt);
  Attempt Send(v1::ClientRequest request, Transport::OnResponse on_response);
  absl::Status Step(v1::ClientRequest request, Transport::OnResponse on_response);
  void Release();

  Client* const client_;
  const std::string address_;
  const uint64_t session_;
  const uint64_t issued_unix_s_;
  std::string id_;
  uint64_t steps_ = 0;
  bool open_ = false;
  bool wrote_ = false;
  Cancellation holding_;
  std::future<Attempt> holder_;
};

}  // namespace graphdb::client
