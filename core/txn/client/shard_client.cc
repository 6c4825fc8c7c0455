#include "core/txn/client/shard_client.h"

#include "core/txn/client/transaction_listener.h"

namespace graphdb::txn {

Task<ShardAnswers> SendAll(ShardClient& client, ShardRequests requests) {
  using Answer = absl::StatusOr<v1::ShardResponse>;
  std::vector<Completion<Answer>> waiting(requests.size());
  const ShardRequests heard = transaction_listener != nullptr ? requests : ShardRequests();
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
  for (size_t i = 0; i < heard.size(); ++i) {
    if (!answers[i].ok() || !answers[i]->has_read()) continue;
    transaction_listener->OnReceive(heard[i].second.read(), answers[i]->read());
  }
  co_return answers;
}

}  // namespace graphdb::txn
