#include "core/txn/client/page_ahead.h"

#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"

namespace graphdb::txn {
namespace {

std::string IdentityOf(v1::ReadRequest read) {
  read.mutable_search()->clear_bytes_max();
  if (GRAPHDB_MUTANT("rule-X3.page-ahead-is-same-read")) read.clear_read_ts();
  return read.SerializeAsString();
}

// It owns its request, because it may outlive the transaction.
AsyncOr<PartResults> AskAlone(ShardClient& client, v1::ReadRequest read, PartCursors cursors) {
  co_return co_await AskParts(client, read, std::move(cursors));
}

}  // namespace

void PageAhead::Request(ShardClient& client, const v1::ReadRequest& read,
                        const PartCursors& cursors) {
  if (sent_.has_value()) return;
  sent_ = Sent{IdentityOf(read), cursors};
  Spawn(AskAlone(client.Lasting(), read, cursors),
        [results = sent_->results](absl::StatusOr<PartResults> answer) mutable {
          results.Resolve(std::move(answer));
        });
}

AsyncOr<PartResults> PageAhead::Ask(ShardClient& client, const v1::ReadRequest& read,
                                    PartCursors cursors) {
  if (sent_.has_value() && sent_->cursors == cursors && sent_->read == IdentityOf(read)) {
    Completion<absl::StatusOr<PartResults>> waiting = sent_->results;
    sent_.reset();
    absl::StatusOr<PartResults> results = co_await waiting;
    if (results.ok()) {
      GRAPHDB_COVER("txn.page_read_ahead");
      co_return results;
    }
  }
  co_return co_await AskParts(client, read, std::move(cursors));
}

}  // namespace graphdb::txn
