// How requests travel: which messages of peers get through, how long the router waits for a leader,
// what it learns with timestamps, and how a read of the past is passed on.
#include <algorithm>
#include <set>

#include "core/cluster/node/past_read.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/job_trial.h"
#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

// Rules A2 and P4: a stranger, another cluster and a retired store can only greet.
class PeerLinkTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override {
    const std::string kind = DrawBody();
    const bool foreign = OneIn(5);
    const bool retired = OneIn(5);
    const bool stranger = OneIn(3);
    const bool garbled = OneIn(8);
    const bool muted = OneIn(8);
    message_.set_cluster_id(foreign ? "another" : node_.identity.cluster_id);
    message_.set_store_id(retired ? node_.received.retired.value() : 101);
    if (muted) node_.link.Mute();
    const std::string bytes = message_.SerializeAsString() + (garbled ? "\xff" : "");
    stranger ? node_.link.OnStranger(NodeId(1), bytes) : node_.link.OnMessage(NodeId(1), bytes);
    std::string expected = foreign || retired ? "" : kind;
    if (kind == "hello ") expected = kind;
    if (stranger) expected = kind == "hello " && !message_.has_admit() ? "stranger " : "";
    Expect(node_.received.kinds == (garbled || muted ? "" : expected),
           "a message is wrongly dropped or handed on");

    const bool holds = OneIn(3);
    node_.link.HoldRaft(holds);
    node_.link.QueueRaft(NodeId(1), "vote", /*urgent=*/OneIn(2));
    node_.link.FlushRaft();
    node_.link.Respond(NodeId(1), {});
    Expect(node_.sent.size() == (muted   ? 0U
                                 : holds ? 1U
                                         : 2U),
           "a message is wrongly sent or held");
  }

  std::string DrawBody() {
    const uint32_t dice = Below(8);
    if (dice == 0) message_.mutable_hello();
    if (dice == 1) message_.mutable_hello_reply();
    if (dice == 2) message_.mutable_refuse();
    if (dice == 3) message_.mutable_admit();
    if (dice <= 3) return "hello ";
    if (dice == 4) message_.mutable_request();
    if (dice == 5) message_.mutable_presence();
    if (dice == 6) message_.mutable_snapshot_piece();
    if (dice <= 6) return dice == 4 ? "request " : dice == 5 ? "presence " : "piece ";
    message_.set_declines_leadership(true);
    message_.add_raft("vote");
    return "declines raft ";
  }

  std::string Situation() const override {
    return message_.ShortDebugString() + "; handed on: " + node_.received.kinds;
  }

  LonePorts node_{rng_.Next(), 2};
  v1::PeerMessage message_;
};

// A request reaches a leader that is cut off, slow or new, and is given up in time otherwise
// (rule H5).
class RouterCallTrial final : public JobTrial {
 public:
  explicit RouterCallTrial(Random& rng) : JobTrial(rng, /*plain=*/true) {}

 private:
  enum Leader : uint8_t {
    kCutOff,
    kReplaced,
    kBrieflyBusy,
    kResolving,
    kSlow,
    kLongRead,  // it answers everything else at once
    kDown,
    kAlwaysBusy,
    kStuck,
    kLeaders,
  };

  void Run() override {
    if (meta_.size() < 3) return;
    leaders_[ShardId(0)] = NodeId(1);
    if (leader_ == kCutOff) cut_.insert(1);
    if (leader_ == kDown || leader_ == kReplaced) down_.insert(1);
    if (leader_ == kReplaced) {
      node_.scheduler.After(Duration::Milliseconds(900), "trial.election",
                            [this] { leaders_[ShardId(0)] = NodeId(2); });
    }
    v1::ShardRequest request;
    const bool reads = leader_ == kLongRead || OneIn(2);
    if (reads) request.mutable_read()->add_keys("key");
    if (reads) request.mutable_read()->set_read_ts(5);
    if (!reads) request.mutable_commit();
    const bool stops = reads && OneIn(3);
    if (stops) {
      node_.scheduler.After(Duration::Seconds(2), "trial.stop",
                            [this] { stop_ = absl::CancelledError("stopped"); });
    }
    router_.BeginReads(Timestamp(5), &stop_);
    command_ = absl::StrCat(request.ShortDebugString(), " to leader ", leader_, "; stops: ", stops);
    const auto answer = Finish(router_.Send(ShardId(0), request));
    if (!answer.has_value()) return;
    status_ = answer->status();
    const bool waits = leader_ == kSlow || leader_ == kLongRead || leader_ == kStuck;
    const bool succeeds = leader_ < kDown && !(waits && stops);
    Expect(succeeds ? answer->ok() && (*answer)->status() == v1::SHARD_OK
                    : absl::IsUnavailable(status_),
           "the request wrongly succeeds or fails");
    Expect(succeeds || took_ < Duration::Seconds(waits && !stops ? 25 : 4), "it gives up too late");
  }

  v1::ShardResponse AnswerAsShard(uint32_t, const v1::ShardRequest& request) override {
    const Duration now = node_.loop.now();
    v1::ShardResponse response;
    if (leader_ == kAlwaysBusy || (leader_ == kBrieflyBusy && now < Duration::Seconds(1))) {
      response.set_status(OneOf({v1::SHARD_BUSY, v1::SHARD_NOT_LEADER}));
    }
    if (leader_ == kResolving && now < Duration::Seconds(3)) {
      response.set_status(v1::SHARD_RESOLVING);
      answer_delay_ = Duration::Milliseconds(400);
    }
    if (leader_ == kSlow) answer_delay_ = Duration::Seconds(request.has_read() ? 1 : 4);
    if (leader_ == kLongRead && !request.read().keys().empty())
      answer_delay_ = Duration::Seconds(30);
    if (leader_ == kStuck) answer_delay_ = Duration::Seconds(1000);
    return response;
  }

  const Leader leader_ = static_cast<Leader>(Below(kLeaders));
  absl::Status stop_;
};

// Requests for timestamps overlap, and the meta group's leader is sometimes an outdated one.
class TimestampsTrial final : public JobTrial {
 public:
  explicit TimestampsTrial(Random& rng) : JobTrial(rng, /*plain=*/true) {}

 private:
  void Run() override {
    constexpr int kRequests = 8;
    meta_.state.set_cluster_version(1);
    for (int request = 0; request < kRequests; ++request) {
      Ask(1 + Below(3));
      node_.Pass(rng_.UniformDuration(Duration::Milliseconds(1)));
    }
    Expect(node_.Settle() && answered_ == kRequests, "a request is not answered");
    Expect(router_.IdFloor() == highest_ && router_.users_revision() == highest_ &&
               router_.ClusterVersion() == std::max<uint64_t>(highest_, 1),
           "it forgets what came with a timestamp");
    const auto schema = Finish(router_.Schema());
    Expect(schema.has_value() && schema->ok() && (**schema)->revision() >= highest_,
           "its schema is older than a timestamp");
    // An election mark says nothing about later timestamps (ADR 0071).
    for (const uint64_t read_ts : {last_issued_, last_issued_ + 1}) {
      v1::ShardRequest request;
      request.mutable_read()->set_read_ts(read_ts);
      Finish(router_.Send(ShardId(0), request));
      Expect(mark_ == (read_ts == last_issued_ ? last_issued_ : 0), "a read has the wrong mark");
    }
  }

  void Ask(uint32_t count) {
    const bool for_new_leader = OneIn(3);
    Spawn(router_.GetTimestamps(count, for_new_leader),
          [this, count, for_new_leader,
           before = last_timestamp_](const absl::StatusOr<Timestamp>& first) {
            ++answered_;
            if (!Expect(first.ok() != refused_, "a refusal is lost or invented") || refused_)
              return;
            Expect(!for_new_leader || announced_, "a new leader is not announced");
            for (uint64_t ts = first->value(); ts < first->value() + count; ++ts) {
              Expect(ts > before && ts <= last_timestamp_ && given_.insert(ts).second,
                     "a timestamp is older than its request, was not issued or is given twice");
            }
          });
  }

  v1::MetaResponse AnswerAsMeta(const v1::MetaRequest& request) override {
    v1::MetaResponse response = JobTrial::AnswerAsMeta(request);
    if (!request.has_get_timestamps()) {
      response.mutable_state()->mutable_schema()->set_revision(highest_);
      return response;
    }
    announced_ = request.get_timestamps().for_new_leader();
    refused_ = OneIn(5);
    if (refused_) {
      response.set_status(v1::SHARD_INVALID);
      return response;
    }
    const uint32_t known = Below(10);
    highest_ = std::max<uint64_t>(highest_, known);
    v1::NumberBlock& block = *response.mutable_timestamps();
    block.set_id_floor(known);
    block.set_users_revision(known);
    block.set_schema_revision(known);
    block.set_cluster_version(known);
    block.set_election_mark(last_issued_ = last_timestamp_);
    return response;
  }

  v1::ShardResponse AnswerAsShard(uint32_t, const v1::ShardRequest& request) override {
    mark_ = request.read().election_mark();
    return {};
  }

  int answered_ = 0;
  std::set<uint64_t> given_;
  bool announced_ = false;  // these two are of the last request
  bool refused_ = false;
  uint64_t highest_ = 0;
  uint64_t last_issued_ = 0;
  uint64_t mark_ = 0;
};

// Rule B5: only a request that cannot write runs in the past, and it is answered once and in time.
class PastReadTrial final : public JobTrial {
 public:
  explicit PastReadTrial(Random& rng) : JobTrial(rng, /*plain=*/true) {}

 private:
  void Run() override {
    v1::ErrorReason expected = DrawRequest();
    command_ = request_.ShortDebugString();
    const bool runs = expected == v1::REASON_NONE;
    const auto outcome = OneOf({v1::REASON_NONE, v1::CONFLICT});
    int answers = 0;
    v1::ErrorReason reason = v1::REASON_NONE;
    const auto reply = [&](const v1::ClientResponse& response) {
      ++answers;
      reason = response.error().reason();
    };
    cluster::ResolvePastRead(
        context_, request_, reply, [&](const v1::ClientRequest& read, cluster::Reply answer) {
          Expect(runs && read.at() == "500" && !read.retry() &&
                     (read.has_batch() || read.query().read_only() || read.begin().read_only()),
                 "it passes on a request that is invalid or may write");
          Expect(request_.timeout_ms() == 0 ? read.timeout_ms() == 0 : read.timeout_ms() - 1 < 900,
                 "the lookup does not count against the timeout");
          v1::ClientResponse response;
          response.mutable_error()->set_reason(outcome);
          answer(response);
        });
    node_.Settle();
    // A retry would not bring back the versions whose lack shows as a conflict.
    if (runs)
      expected = outcome == v1::CONFLICT && !request_.has_begin() ? v1::WRONG_STATE : outcome;
    Expect(answers == 1 && reason == expected,
           absl::StrCat("it answers ", answers, " times, with ", v1::ErrorReason_Name(reason)));
  }

  // Returns the reason for which it must be refused.
  v1::ErrorReason DrawRequest() {
    const uint32_t kind = Below(8);
    if (kind < 2) request_.mutable_query();
    if (kind == 2 || kind == 3) request_.mutable_begin();
    if (kind == 4 || kind == 5) AddGetNode(request_.mutable_batch(), 1);
    if (kind == 6) AddCreateNode(request_.mutable_batch(), 1, "N");
    if (kind == 7) request_.mutable_admin();
    if (OneIn(10)) request_.mutable_transaction();
    if (OneIn(10)) request_.mutable_routing()->set_read_at(5);
    request_.set_retry(OneIn(2));
    request_.set_at(OneIn(4) ? OneOf({"yesterday?", "50"}) : "500");
    request_.set_timeout_ms(OneOf({0, 1000, 1000, 50}));
    if (kind == 7 || request_.has_transaction() || request_.has_routing()) return v1::SEMANTIC;
    if (kind == 6) return v1::READ_ONLY;
    if (request_.at() == "yesterday?") return v1::SEMANTIC;
    if (request_.timeout_ms() == 50) return v1::TIMED_OUT;
    return request_.at() == "50" ? v1::WRONG_STATE : v1::REASON_NONE;
  }

  v1::MetaResponse AnswerAsMeta(const v1::MetaRequest& request) override {
    v1::MetaResponse response = JobTrial::AnswerAsMeta(request);
    if (!request.has_find_marks()) return response;
    answer_delay_ = Duration::Milliseconds(150);
    response.mutable_marks()->set_last_timestamp(last_timestamp_);
    response.mutable_marks()->mutable_oldest()->set_timestamp(100);
    return response;
  }

  v1::ClientRequest request_;
};

}  // namespace

std::string TryPeerLink(Random& rng) { return ClusterTrial::Try<PeerLinkTrial>(rng); }
std::string TryRouterCall(Random& rng) { return ClusterTrial::Try<RouterCallTrial>(rng); }
std::string TryRouterTimestamps(Random& rng) { return ClusterTrial::Try<TimestampsTrial>(rng); }
std::string TryPastRead(Random& rng) { return ClusterTrial::Try<PastReadTrial>(rng); }

}  // namespace graphdb::sim
