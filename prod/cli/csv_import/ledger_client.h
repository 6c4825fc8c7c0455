// ClientOfLedger: lets an import's ledger reach the database through the client library.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "core/migrate/transfer/import_ledger.h"
#include "prod/client/client.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli::csv {

using migrate::ImportState;
using migrate::kLanes;
using migrate::Ledger;

class ClientOfLedger final : public migrate::LedgerClient {
 public:
  explicit ClientOfLedger(client::Client* client) : client_(client) {}

  absl::StatusOr<v1::ClientResponse> Batch(v1::BatchRequest request) const override {
    return client_->Batch(std::move(request));
  }
  absl::StatusOr<std::vector<v1::Row>> Read(const std::string& query) const override {
    GRAPHDB_ASSIGN_OR_RETURN(client::QueryResult result, client_->Query(query, {}, true));
    return std::move(result.rows);
  }
  v1::ErrorReason ReasonOf(const absl::Status& status) const override {
    return prod::ToErrorInfo(status).reason();
  }

 private:
  client::Client* const client_;
};

}  // namespace graphdb::cli::csv
