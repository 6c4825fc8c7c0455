// BatchWatch: recognizes the statements that run in batches, and remembers what the running one is
// known to have committed, for a message after an interruption.
//
// Thread-safe.
#pragma once

#include <mutex>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "prod/client/client.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

class BatchWatch {
 public:
  // It outlives the client that gets these options.
  void Attach(bool timeout_per_batch, client::ClientOptions* options);
  // Unset unless the last statement that may write runs in batches.
  std::optional<std::string> Report() const;

 private:
  bool Begin(absl::string_view text);

  mutable std::mutex mutex_;
  std::optional<v1::BatchProgress> progress_;
};

}  // namespace graphdb::cli
