#include "sim/client/stepwise.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"

namespace graphdb::sim {
namespace {

bool RefersToItsBatch(const v1::ElementOp& op) {
  return op.create_edge().start().has_created_by_op() || op.create_edge().end().has_created_by_op();
}

}  // namespace

bool Stepwise::Suits(const v1::ClientRequest& request) {
  if (!request.has_query()) return request.batch().ops_size() > 0;
  const std::string text = absl::AsciiStrToUpper(request.query().text());
  return !absl::StrContains(text, "INDEX") && !absl::StrContains(text, "CONSTRAINT") &&
         !absl::StrContains(text, "TRANSACTION");
}

Stepwise::Stepwise(const Gateways& gateways, uint32_t client, NodeId gateway, Random rng)
    : gateways_(gateways), client_(client), gateway_(gateway), rng_(rng) {}

void Stepwise::Prepend(const std::vector<v1::QueryRequest>& statements) {
  for (const v1::QueryRequest& query : statements) *steps_.emplace_back().mutable_query() = query;
  // A few rivals should commit meanwhile, but not so many that every transaction conflicts.
  if (!statements.empty()) long_pause_ = std::min(long_pause_, world_.options().think_mean * 2);
}

void Stepwise::Split(const v1::ClientRequest& request) {
  if (request.has_query()) *steps_.emplace_back().mutable_query() = request.query();
  const auto& ops = request.batch().ops();
  const bool divisible = absl::c_none_of(ops, RefersToItsBatch);
  for (const v1::ElementOp& op : ops) {
    if (steps_.empty() || (divisible && rng_.Chance(2, static_cast<uint64_t>(ops.size()) + 1))) {
      steps_.emplace_back().mutable_batch()->set_omit_created(request.batch().omit_created());
    }
    *steps_.back().mutable_batch()->add_ops() = op;
  }
  if (!pause_before_commit_ && rng_.Chance(1, 12)) {
    steps_.emplace_back().mutable_rollback();
  } else {
    steps_.emplace_back().mutable_commit();
  }
  uint64_t number = 0;
  for (v1::ClientRequest& step : steps_) {
    step.set_timeout_ms(request.timeout_ms());
    step.mutable_transaction()->set_step(++number);
  }
}

void Stepwise::Start(const v1::ClientRequest& request, bool write, World::Done done) {
  done_ = std::move(done);
  write_ = write;
  Split(request);
  v1::ClientRequest begin = request;
  begin.mutable_begin()->set_read_only(!write);
  const auto self = shared_from_this();
  const auto ended = [self](CallResult result) {
    if (self->sent_ != 0) return;  // the next step finds out
    if (result.response.error().code() == 0) result.kind = CallResult::Kind::kBroken;
    self->Finish(std::move(result));
  };
  gateways_.Call(client_, gateway_, begin, /*write=*/false, ended, [self](const CallResult& first) {
    for (v1::ClientRequest& step : self->steps_) {
      step.mutable_transaction()->set_id(first.response.transaction_id());
    }
    self->SendNext();
  });
}

void Stepwise::SendNext() {
  if (done_ == nullptr) return;
  const v1::ClientRequest& step = steps_[sent_++];
  commit_sent_ = step.has_commit();
  gateways_.Call(
      client_, gateway_, step, write_ && commit_sent_,
      [self = shared_from_this()](CallResult result) { self->OnStep(std::move(result)); });
}

Duration Stepwise::NextPause() {
  if (pause_before_commit_) return steps_[sent_].has_commit() ? *pause_before_commit_ : Duration();
  return rng_.UniformDuration(rng_.Chance(1, 5) ? long_pause_ : Duration::Milliseconds(5));
}

void Stepwise::OnStep(CallResult result) {
  const bool failed =
      result.kind != CallResult::Kind::kAnswered || result.response.error().code() != 0;
  if (failed || commit_sent_) return Finish(std::move(result));
  // A deserted transaction stays open until its time is up.
  if (sent_ == steps_.size() || (!pause_before_commit_ && rng_.Chance(1, 40))) {
    return Finish({.kind = CallResult::Kind::kBroken, .response = {}});
  }
  merged_.MergeFrom(result.response);
  world_.loop().After(NextPause(), world_.ClientLife(client_), "client.step",
                      [self = shared_from_this()] { self->SendNext(); });
}

void Stepwise::Finish(CallResult result) {
  if (done_ != nullptr) std::exchange(done_, nullptr)(std::move(result));
}

v1::ClientResponse Stepwise::Result(const v1::ClientResponse& commit) const {
  v1::ClientResponse result = merged_;
  result.set_commit_timestamp(commit.commit_timestamp());
  return result;
}

}  // namespace graphdb::sim
