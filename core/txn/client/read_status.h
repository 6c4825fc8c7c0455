// What a shard's answer to a read means for the transaction that asked.
#pragma once

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/txn/client/moved.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

inline absl::Status ReadStatus(const absl::StatusOr<v1::ShardResponse>& response) {
  if (!response.ok()) return absl::UnavailableError(response.status().message());
  switch (response->status()) {
    case v1::SHARD_OK:
      return absl::OkStatus();
    case v1::SHARD_STALE_EPOCH:
      return absl::AbortedError("the shard map has changed");
    case v1::SHARD_TOO_OLD:
      return absl::AbortedError(response->message());
    case v1::SHARD_MOVED:
      return MovedError();
    case v1::SHARD_IMPORTING:
      return absl::UnavailableError(response->message());
    case v1::SHARD_INVALID:
      return absl::InternalError(absl::StrCat("read refused: ", response->message()));
    default:
      return absl::UnavailableError(absl::StrCat("no leader in time: ", response->message()));
  }
}

}  // namespace graphdb::txn
