#include "core/txn/client/shard_client.h"

namespace graphdb::txn {

Task<ShardAnswers> SendAll(ShardClient& client, ShardRequests requests) {
  using Answer = absl::StatusOr<v1::ShardResponse>;
  std::vector<Completion<Answer>> waiting(requests.size());
  for (size_t i = 0; i < requests.size(); ++i) {
    Spawn(client.Send(requests[i].first, std::move(requests[i].second)),
          [completion = waiting[i]](Answer answer) mutable {
            completion.Resolve(std::move(answer));
          });
  }
  std::vector<Answer> answers;
  answers.reserve(waiting.size());
  for (Completion<Answer>& completion : waiting) {
    Answer answer = co_await completion;
    answers.push_back(std::move(answer));
  }
  co_return answers;
}

}  // namespace graphdb::txn
