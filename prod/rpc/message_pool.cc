#include "prod/rpc/message_pool.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace graphdb::prod {
namespace {

constexpr uint64_t kShareOfMessages = 2;
constexpr uint64_t kShareOfSmallRequests = 8;

}  // namespace

bool MessagePool::Add(int64_t bytes) {
  const auto held = static_cast<uint64_t>(held_bytes_ += bytes);
  const auto all =
      workers_ == nullptr ? held : static_cast<uint64_t>(workers_->AddReservedBytes(bytes));
  return held <= budget_bytes_ / kShareOfMessages &&
         all <= budget_bytes_ - budget_bytes_ / kShareOfSmallRequests;
}

absl::Status MessagePool::Resize(size_t from, size_t to) {
  const int64_t more = static_cast<int64_t>(to) - static_cast<int64_t>(from);
  const bool could_fit = to <= budget_bytes_ / kShareOfMessages;
  if (could_fit) {
    if (Add(more) || more <= 0) return absl::OkStatus();
    Add(-more);
  }
  const std::string budget =
      absl::StrCat(workers_ != nullptr ? "query.memory_budget" : "proxy.memory_budget", " (",
                   budget_bytes_, " bytes)");
  if (could_fit) {
    return absl::UnavailableError(
        absl::StrCat("other requests are using the memory that this one needs within ", budget,
                     "; run it again"));
  }
  return absl::ResourceExhaustedError(absl::StrCat(
      "limit ", budget, " is exceeded, of which messages and unread results may take ",
      "half; use smaller statements", workers_ != nullptr ? ", or raise the budget" : ""));
}

}  // namespace graphdb::prod
