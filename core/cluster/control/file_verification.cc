#include "core/cluster/control/file_verification.h"

#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/cluster/replica/damage.h"
#include "core/shard/shard_map.h"
#include "core/storage/keys.h"

namespace graphdb::cluster::control {
namespace {

constexpr Duration kVerificationPoll = Duration::Milliseconds(20);
constexpr int kVerificationPollsPerAnswer = 15;  // well within kAskNodeFor
constexpr Duration kPauseAfterSilence = Duration::Milliseconds(100);
constexpr int kTicketNumberBits = 32;  // the bits above them count the starts of the node

env::KvVerification ElementsOfShards(const std::set<ShardId>& shards, uint16_t num_shards) {
  using storage::Tag;
  const shard::ShardMap map = shard::ShardMap::Equal(num_shards);
  env::KvVerification what;
  for (const ShardId id : shards) {
    for (const shard::SlotSpan& span : map.Entry(id).slots) {
      for (const Tag tag : {Tag::kNode, Tag::kEdge, Tag::kRelationship}) {
        storage::KeyRange range = storage::LogicalRange(tag, {span.first, span.last});
        what.ranges.emplace_back(std::move(range.begin), std::move(range.end));
      }
    }
  }
  return what;
}

}  // namespace

void AddVerification(NodeId node, ShardId shard, PendingVerifications* pending) {
  const auto is_same = [node](const auto& one) { return one.node() == node.value(); };
  const auto listed = absl::c_find_if(*pending, is_same);
  v1::PendingVerification& entry = listed == pending->end() ? *pending->Add() : *listed;
  entry.set_node(node.value());
  entry.add_shards(shard.value());
}

Task<absl::Status> PollVerifications(const Context& context, PendingVerifications* pending) {
  std::vector<Completion<NodeAnswer>> answers;
  for (const v1::PendingVerification& one : *pending) {
    v1::NodeRequest request;
    request.mutable_verify_files()->set_ticket(one.ticket());
    *request.mutable_verify_files()->mutable_shards() = one.shards();
    Spawn(context.AskNode(NodeId(one.node()), std::move(request), kAskNodeFor),
          [answer = answers.emplace_back()](NodeAnswer given) mutable {
            answer.Resolve(std::move(given));
          });
  }
  PendingVerifications rest;
  absl::Status given_up;
  bool silent = false;
  for (int i = 0; i < pending->size(); ++i) {
    const NodeAnswer answer = co_await answers[static_cast<size_t>(i)];
    if (absl::IsDataLoss(answer.status())) co_return answer.status();
    if (answer.ok() && answer->verified_files().done()) continue;
    v1::PendingVerification& one = *rest.Add();
    one = pending->Get(i);
    one.set_silences(answer.ok() ? 0 : one.silences() + 1);
    if (answer.ok()) one.set_ticket(answer->verified_files().ticket());
    silent = silent || !answer.ok();
    if (one.silences() < kVerificationSilencesMax) continue;
    given_up = absl::UnavailableError(
        absl::StrCat("the data that was read from ", context.NodeName(NodeId(one.node())),
                     " cannot be confirmed: ", answer.status().message(), "; try again"));
  }
  pending->Swap(&rest);
  if (silent && given_up.ok()) co_await context.router.Sleep(kPauseAfterSilence);
  co_return given_up;
}

void FileVerifier::StartIfWanted() {
  if (started_ > finished_ || started_ >= wanted_) return;
  ++started_;
  env::KvVerification what =
      ElementsOfShards(std::exchange(wanted_shards_, {}), context_.options.num_shards);
  context_.env.kv.Verify(std::move(what), [this](const absl::Status& verified) {
    ++finished_;
    if (!absl::IsDataLoss(result_)) {
      result_ = FileCheckError(OwnNodeName(context_.options), verified);
      if (absl::IsDataLoss(result_)) StopAfterAnswering(context_.env, result_);
    }
    StartIfWanted();
  });
}

Task<absl::StatusOr<v1::VerifyFiles>> FileVerifier::Poll(v1::VerifyFiles request) {
  uint64_t ticket = request.ticket();
  const uint64_t process = context_.identity.starts << kTicketNumberBits;
  if (ticket <= process || ticket > process + wanted_) {
    for (uint16_t shard = 0; shard < context_.options.num_shards; ++shard) {
      if (request.shards().empty() || absl::c_linear_search(request.shards(), uint32_t{shard})) {
        wanted_shards_.insert(ShardId(shard));
      }
    }
    wanted_ = started_ + 1;
    ticket = process + wanted_;
    StartIfWanted();
  }
  for (int poll = 0; poll < kVerificationPollsPerAnswer && process + finished_ < ticket; ++poll) {
    co_await context_.router.Sleep(kVerificationPoll);
  }
  v1::VerifyFiles progress;
  progress.set_ticket(ticket);
  progress.set_done(process + finished_ >= ticket);
  if (absl::IsDataLoss(result_) || (progress.done() && !result_.ok())) co_return result_;
  co_return progress;
}

}  // namespace graphdb::cluster::control
