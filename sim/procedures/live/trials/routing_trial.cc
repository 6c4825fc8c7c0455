// A write proxy before sides whose every answer the trial gives by hand, against the tables of
// docs/operating/write-proxy.md. Unlike the random clients of proxy_trial.h, it knows where each
// request must go and what must follow each answer.
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/migrate/live/write_proxy.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

// Proxies of different releases recognize each other by this message.
constexpr char kAnswerOfProxy[] =
    "this address is a write proxy; give the address of the database itself";

class RoutingTrial final : env::Remote {
 public:
  RoutingTrial(Random& rng, Findings& findings) : rng_(rng), findings_(findings) {
    source_.set_cluster_id("source");
    source_.set_migration_id(kMigrationId);
    source_.set_role(Route::PRIMARY);
    cluster_.set_cluster_id("cluster");
    cluster_.set_migration_id(kMigrationId);
    cluster_.set_role(Route::FOLLOWER);
    cluster_.set_source_cluster("source");
    cluster_.set_phase(v1::MIGRATION_STREAMING);
  }

  void Run() {
    using T = RoutingTrial;
    const auto story =
        Pick(rng_, {&T::StartBesideStranger, &T::StartWithoutSource, &T::OutliveMigration,
                    &T::AvoidAddress, &T::ShiftRequest, &T::ShiftRequest, &T::AskForSide,
                    &T::BreakWrite, &T::HoldRequest, &T::FollowFeed, &T::PassTransaction,
                    &T::ShareReads, &T::TurnToNextNode, &T::LimitBatches});
    (this->*story)();
    for (const Client& client : clients_)
      findings_.Holds("no answer follows the last", client.lasts <= 1);
  }

 private:
  using Route = v1::MigrationRoute;
  enum class Fault : uint8_t { kNone, kDown, kStarting, kGarbled, kProxy };
  struct Sent {
    v1::ClientRequest request;
    env::RemoteCall call;
  };
  struct Client {
    int parts = 0;
    int lasts = 0;
    v1::ErrorInfo error;
    bool gone = false;
  };
  static constexpr Duration kPoll = Duration::Seconds(1);
  static constexpr Duration kMoment = Duration::Milliseconds(1);

  static v1::ClientRequest Query(const std::string& text, bool read_only = false) {
    v1::ClientRequest request;
    request.set_session(1);
    request.mutable_query()->set_text(text);
    request.mutable_query()->set_read_only(read_only);
    return request;
  }
  static v1::ClientRequest Write() { return Query("CREATE ()"); }
  static v1::ClientRequest Read() { return Query("RETURN 1", /*read_only=*/true); }
  static v1::ClientResponse Last() {
    v1::ClientResponse response;
    response.set_last(true);
    return response;
  }
  static v1::ClientResponse Failure(v1::ErrorReason reason,
                                    v1::Redirect::Kind kind = v1::Redirect::UNSET) {
    v1::ClientResponse response =
        cluster::ErrorResponse(absl::StatusCode::kUnavailable, reason, "no");
    if (kind == v1::Redirect::UNSET) return response;
    response.mutable_error()->mutable_redirect()->set_kind(kind);
    response.mutable_error()->mutable_redirect()->set_migration_id(kMigrationId);
    return response;
  }

  // Polls are answered here, and everything else by the story.
  void Call(env::RemoteCall call) override {
    v1::ClientRequest request;
    GRAPHDB_CHECK(request.ParseFromString(call.request));
    using enum env::RemoteCall::Method;
    findings_.Holds("the method fits the request", call.method == (request.has_admin()   ? kAdmin
                                                                   : request.has_batch() ? kBatch
                                                                                         : kQuery));
    if (!request.admin().has_migrate() || request.session() != 0) {
      sent_.push_back({std::move(request), std::move(call)});
      return;
    }
    node_.After(kMoment / 2, [this, call = std::move(call)]() mutable {
      const Fault fault = faults_[call.address];
      if (fault == Fault::kDown) return call.on_end(absl::UnavailableError("refused"), false);
      v1::ClientResponse response = Last();
      Route& route = *response.mutable_admin()->mutable_migrate()->mutable_route();
      if (fault != Fault::kStarting) route = call.address == "new" ? cluster_ : source_;
      if (fault == Fault::kProxy) {
        response = Failure(v1::WRONG_CLUSTER);
        response.mutable_error()->set_message(kAnswerOfProxy);
      }
      call.on_response(response.SerializeAsString() + (fault == Fault::kGarbled ? "\xff" : ""));
      call.on_end(absl::OkStatus(), /*sent=*/true);
    });
  }

  void Start(std::vector<std::string> source = {"old"}) {
    migrate::WriteProxyOptions options{.primary = std::move(source), .shadow = {"new"}};
    options.poll_interval = options.slow_poll_interval = options.resend_interval = kPoll;
    options.fast_poll_interval = kPoll / 10;
    env::Env& env = node_.context().env;
    env::Remote& remote = *this;
    proxy_.emplace(std::move(options), env.clock, env.scheduler, remote, env.random, env.log);
    proxy_->Start();
    node_.Pass(kMoment);
  }
  void AwaitPolls() { node_.Pass(kPoll * 3); }
  void CutOver() {
    source_.set_role(Route::FOLLOWER);
    cluster_.set_role(Route::PRIMARY);
    cluster_.set_cluster_is_primary(true);
  }

  Client& Ask(v1::ClientRequest request) {
    Client& client = clients_.emplace_back();
    const auto receive = [&client](const v1::ClientResponse& response) {
      ++(response.last() ? client.lasts : client.parts);
      client.error = response.error();
    };
    proxy_->HandleClient(std::move(request), receive, [&client] {
      return client.gone ? std::nullopt : std::optional<size_t>(0);
    });
    return client;
  }
  // Requires that exactly one request has been sent since the last call, or none if `to` is empty.
  bool ExpectSent(absl::string_view to) {
    std::string addresses;
    while (seen_ < sent_.size()) addresses += sent_[seen_++].call.address;
    return findings_.Equal("where the request goes", to, addresses);
  }
  void ExpectEnd(const Client& client, v1::ErrorReason reason) {
    findings_.Equal("the answer", v1::ErrorReason_Name(reason),
                    client.lasts == 0 ? "none" : v1::ErrorReason_Name(client.error.reason()));
  }
  void ExpectRefused(v1::ClientRequest request, const char* words) {
    const v1::ErrorInfo error = Ask(std::move(request)).error;
    findings_.Ends(Refused(words), {static_cast<absl::StatusCode>(error.code()), error.message()});
    ExpectSent("");
  }
  // These concern the last request that was sent.
  const v1::ClientRequest& sent() const { return sent_.back().request; }
  void Answer(const v1::ClientResponse& response) {
    sent_.back().call.on_response(response.SerializeAsString());
  }
  void Break(absl::Status status = absl::UnavailableError("broken")) {
    sent_.back().call.on_end(std::move(status), true);
  }

  // The cluster has no migration of this source, so it gets no request.
  void StartBesideStranger() {
    const uint64_t dice = rng_.Below(4);
    source_.set_migration_id(dice == 3 ? "its own" : "");
    source_.set_role(dice == 3 ? Route::PRIMARY : Route::NONE);
    cluster_.set_source_cluster(dice == 0 ? "" : "stranger");
    cluster_.set_read_percent(100);
    cluster_.set_cluster_is_primary(dice >= 2);
    Start();
    faults_["old"] = Pick(rng_, {Fault::kNone, Fault::kDown, Fault::kStarting});
    AwaitPolls();
    findings_.Whether("it shows the cluster's status", false, proxy_->View().status.has_value());
    const v1::ClientRequest request = rng_.Chance(1, 2) ? Read() : Write();
    if (dice == 2) return ExpectRefused(request, "has taken over from the database stranger");
    Ask(request);
    ExpectSent("old");
  }

  // The source is gone, is starting, or has returned from a copy that predates the migration.
  void StartWithoutSource() {
    const bool cut_over = rng_.Chance(2, 3);
    if (cut_over) CutOver();
    cluster_.set_read_percent(cut_over ? 0 : 100);
    faults_["old"] =
        cut_over ? Pick(rng_, {Fault::kNone, Fault::kDown, Fault::kStarting}) : Fault::kDown;
    source_.clear_migration_id();
    source_.set_role(Route::NONE);
    Start();
    AwaitPolls();
    Ask(Read());
    ExpectSent(cut_over ? "new" : "old");
  }

  void OutliveMigration() {
    CutOver();
    const uint64_t dice = rng_.Below(4);
    if (dice < 3) cluster_.set_phase(v1::MIGRATION_FINALIZED);
    Start();
    faults_[dice < 3 ? "old" : "new"] = Fault::kDown;
    if (dice < 2) {
      // The cluster is the source of the next migration, or another database has its address.
      cluster_.Clear();
      cluster_.set_cluster_id(dice == 0 ? "cluster" : "stranger");
      cluster_.set_migration_id("next");
    }
    if (dice == 3) source_.set_role(Route::NONE);  // with `--arbiter-lost`
    AwaitPolls();
    Ask(Write());
    if (!ExpectSent(dice % 2 == 0 ? "new" : "old") || dice != 2) return;
    // One node's refusal does not bring a finalized migration's source back.
    Answer(Failure(v1::UNAVAILABLE_SHARD, v1::Redirect::MOVED));
    node_.Pass(kPoll / 2);
    ExpectSent("new");
  }

  void AvoidAddress() {
    const Fault fault =
        Pick(rng_, {Fault::kDown, Fault::kStarting, Fault::kGarbled, Fault::kProxy});
    const bool alone = fault == Fault::kProxy && rng_.Chance(2, 3);
    Start(alone ? std::vector<std::string>{"bad"} : std::vector<std::string>{"bad", "old"});
    faults_["bad"] = fault;
    AwaitPolls();
    if (alone) {
      ExpectRefused(Write(), "which is a write proxy");
      faults_.clear();
      AwaitPolls();
    }
    Ask(Write());
    ExpectSent(alone ? "bad" : "old");
  }

  // Returns whether the request is a read that the follower can answer.
  bool DrawRequest(v1::ClientRequest* request) {
    const uint64_t dice = rng_.Below(12);
    *request = dice < 3 ? Write() : Read();
    if (dice == 1) request->mutable_query()->set_text("no statement");
    if (dice == 2)
      request->mutable_query()->set_text(rng_.Chance(1, 2) ? "CALL" : "CREATE (:Call)");
    if (dice == 3) request->mutable_begin();
    if (dice == 4) request->mutable_admin()->mutable_raft_stats()->set_for_login(true);
    if (dice == 5) request->set_at("1");
    if (dice == 6)
      request->mutable_query()->set_text("LOAD CSV FROM 'file:///a' AS row RETURN row");
    if (dice == 7) request->mutable_query()->set_text("SHOW TRANSACTIONS");
    if (dice == 8) request->mutable_query()->set_read_only(false);
    return dice >= 8;
  }

  void ShiftRequest() {
    cluster_.set_read_percent(100);
    Start();
    const bool reachable = rng_.Chance(5, 6);
    if (!reachable) faults_["new"] = Fault::kDown;
    if (!reachable) AwaitPolls();
    v1::ClientRequest request;
    const bool shifts = DrawRequest(&request) && reachable;
    const auto [given_ms, share_ms] =
        Pick<std::pair<int, int>>(rng_, {{400, 200}, {2'000, 500}, {9'000, 900}});
    request.set_timeout_ms(static_cast<uint32_t>(given_ms));
    const Client& client = Ask(request);
    if (!ExpectSent(shifts ? "new" : "old")) return;
    findings_.Equal("its timeout", shifts ? share_ms : given_ms, sent().timeout_ms());
    findings_.Whether("it runs in batches", false, sent().query().report_progress());
    findings_.Whether("it is marked as shifted", shifts, sent().routing().shadow_only());
    if (!shifts) return;
    const uint64_t dice = rng_.Below(3);
    if (dice == 0) Break(absl::ResourceExhaustedError("too large"));
    if (dice == 1) Answer(Failure(v1::UNAVAILABLE_SHARD, v1::Redirect::LAGGING));
    if (dice == 2) Answer(Failure(v1::SEMANTIC));
    ExpectSent("old");
    findings_.Equal("the answers before that of the primary", 0, client.lasts);
  }

  void ShareReads() {
    constexpr uint64_t kSessions = 20;
    cluster_.set_read_percent(50);
    Start();
    uint64_t shifted = 0;
    for (uint64_t session = 1; session <= kSessions; ++session) {
      v1::ClientRequest request;
      request.set_session(session);
      request.mutable_batch()->add_ops()->mutable_get_node();
      Ask(request);
      const std::string address = sent_.back().call.address;
      seen_ = sent_.size();
      Ask(request);
      ExpectSent(address);
      if (address == "new") ++shifted;
    }
    findings_.Holds("both sides get sessions", shifted > 0 && shifted < kSessions);
  }

  // A node that cannot serve is left, and a command tries each address once.
  void TurnToNextNode() {
    Start({"old1", "old2"});
    const bool is_command = rng_.Chance(1, 2);
    v1::ClientRequest request = Write();
    if (is_command) request.mutable_admin()->mutable_read_only();
    const Client& client = Ask(request);
    const std::string next = sent_.back().call.address == "old1" ? "old2" : "old1";
    seen_ = sent_.size();
    if (!is_command) {
      Answer(Failure(rng_.Chance(1, 2) ? v1::UNAVAILABLE_SHARD : v1::OUTCOME_UNKNOWN));
      Ask(request);
      ExpectSent(next);
      return;
    }
    sent_.back().call.on_end(absl::UnavailableError("refused"), /*sent=*/false);
    if (!ExpectSent(next)) return;
    sent_.back().call.on_end(absl::UnavailableError("refused"), /*sent=*/false);
    ExpectEnd(client, v1::UNAVAILABLE_SHARD);
  }

  void LimitBatches() {
    Start();
    v1::ClientRequest request = Query("CALL { CREATE () } IN TRANSACTIONS");
    const auto given_ms = Pick<uint32_t>(rng_, {0, 5'000, 900'000});
    const bool per_batch = given_ms == 5'000 && rng_.Chance(1, 2);
    request.set_timeout_ms(given_ms);
    request.mutable_query()->set_timeout_per_batch(per_batch);
    Ask(request);
    if (!ExpectSent("old")) return;
    findings_.Equal("its timeout", given_ms == 0 ? 600'000 : given_ms, sent().timeout_ms());
    findings_.Whether("that limits each batch", per_batch || given_ms == 0,
                      sent().query().timeout_per_batch());
  }

  void AskForSide() {
    Start();
    v1::ClientRequest request = Write();
    v1::AdminRequest& admin = *request.mutable_admin();
    const uint64_t dice = rng_.Below(4);
    if (dice == 0) admin.set_migration_link("call");
    if (dice == 1 || dice == 2) admin.mutable_migrate()->set_route(true);
    if (dice == 1) admin.mutable_migrate()->set_actor("graphdb-write-proxy");
    if (dice < 2) return ExpectRefused(request, kAnswerOfProxy);
    // A command is not held.
    const Client& client = Ask(request);
    if (!ExpectSent(dice == 2 ? "new" : "old")) return;
    Answer(Failure(v1::WRONG_STATE, v1::Redirect::PAUSED));
    ExpectEnd(client, v1::WRONG_STATE);
  }

  void BreakWrite() {
    Start({"old", "old"});
    v1::ClientRequest request = Write();
    const uint64_t kind = rng_.Below(3);
    request.set_retry(kind == 1);
    request.set_issued_unix_s(kind == 2 ? 5 : 0);
    Client& client = Ask(request);
    if (!ExpectSent("old")) return;
    const int64_t now_s = ClockModel().wall_unix_ms_at_start / 1'000;
    findings_.Equal("its time of issue",
                    kind == 0   ? now_s
                    : kind == 2 ? 5
                                : 0,
                    sent().issued_unix_s());
    const uint64_t dice = rng_.Below(5);
    if (dice == 0) Break(absl::ResourceExhaustedError("too large"));
    if (dice == 0) return ExpectEnd(client, kind == 1 ? v1::OUTCOME_UNKNOWN : v1::REASON_NONE);
    if (dice == 1) Answer({});
    if (dice == 1) Answer(Failure(v1::DRAINING));
    if (dice == 1) return ExpectEnd(client, v1::DRAINING);
    client.gone = dice == 2;
    env::RemoteCall& first = sent_.back().call;
    if (dice == 3) first.on_response("\xff");
    if (dice != 3) first.on_end(absl::OkStatus(), /*sent=*/false);
    if (dice == 2)
      findings_.Holds("a client that leaves is no fault of a side",
                      proxy_->View().source_reachable);
    if (!ExpectSent(dice == 2 ? "" : "old") || dice == 2) return;
    findings_.Holds("it is sent again as a retry", sent().retry());
    // What the first call still brings is ignored.
    if (dice == 3) first.on_response(Last().SerializeAsString());
    if (dice == 3) first.on_end(absl::OkStatus(), /*sent=*/true);
    ExpectSent("");
    Answer(Failure(v1::CONSTRAINT));
    ExpectEnd(client, kind == 1 ? v1::OUTCOME_UNKNOWN : v1::CONSTRAINT);
  }

  // Refuses every request until the client has its answer or the time is over.
  void StayPaused(const Client& client, Duration time) {
    source_.set_role(Route::PAUSED);
    for (const Duration end = loop_.now() + time; client.lasts == 0 && loop_.now() < end;) {
      if (std::exchange(refused_, sent_.size()) != sent_.size()) {
        Answer(Failure(v1::UNAVAILABLE_SHARD, v1::Redirect::PAUSED));
      }
      node_.Pass(kPoll / 10);
    }
    seen_ = sent_.size();
  }

  void HoldRequest() {
    Start();
    v1::ClientRequest request = Write();
    request.set_timeout_ms(2'000);
    Client& client = Ask(request);
    StayPaused(client, kPoll / 2);
    const uint64_t dice = rng_.Below(3);
    if (dice == 0) {
      StayPaused(client, kPoll * 3);
      findings_.Holds("it is held until its time is over", loop_.now() > kPoll * 2);
      return ExpectEnd(client, v1::UNAVAILABLE_SHARD);
    }
    client.gone = dice == 1;
    source_.set_role(Route::PRIMARY);
    node_.Pass(kPoll * 6 / 10);
    if (!ExpectSent(client.gone ? "" : "old") || client.gone) return;
    findings_.Holds("it has the rest of its time", sent().timeout_ms() < 1'600 && !sent().retry());
  }

  void FollowFeed() {
    Start();
    v1::ClientRequest request;
    request.mutable_admin()->mutable_changes()->set_from("first");
    const Client& client = Ask(request);
    if (!ExpectSent("old")) return;
    findings_.Holds("the side knows of the proxy", sent().admin().changes().through_proxy());
    v1::ClientResponse part;
    part.mutable_admin()->mutable_changes()->set_cursor("second");
    Answer(part);
    const uint64_t dice = rng_.Below(6);
    if (dice == 0) {
      StayPaused(client, kPoll * 33);
      findings_.Holds("it is held for 30 s", client.lasts == 1 && loop_.now() > kPoll * 30);
      return;
    }
    const bool within_transaction = rng_.Chance(1, 3);
    part.mutable_admin()->mutable_changes()->clear_cursor();
    if (within_transaction) Answer(part);
    const bool cuts_over = dice != 1 && dice != 4;
    if (cuts_over) CutOver();
    if (cuts_over && dice != 3) AwaitPolls();
    // An older release ends the stream without a redirect.
    if (dice <= 2) Answer(Failure(v1::WRONG_STATE));
    if (dice == 3) Break();
    if (dice > 3) Answer(Failure(v1::WRONG_STATE, v1::Redirect::MOVED));
    node_.Pass(kPoll / 2);
    const bool continues = !within_transaction && dice != 1;
    findings_.Whether("the stream continues", continues, client.lasts == 0);
    if (!ExpectSent(!continues ? "" : cuts_over ? "new" : "old") || !continues) return;
    findings_.Equal("its cursor", "second", sent().admin().changes().from());
  }

  void PassTransaction() {
    Start();
    v1::ClientRequest request = Write();
    request.mutable_begin();
    Ask(request);
    if (!ExpectSent("old")) return;
    v1::ClientResponse begun;
    begun.set_transaction_id("id");
    Answer(begun);
    const bool ended = rng_.Chance(1, 3);
    if (ended) Answer(Last());
    CutOver();
    AwaitPolls();
    const uint64_t kind = rng_.Below(4);
    request = Write();
    request.mutable_transaction()->set_id("id");
    request.set_retry(kind == 3);
    if (kind == 0 && rng_.Chance(1, 2)) request.mutable_batch();
    if (kind == 1) request.mutable_rollback();
    if (kind >= 2) request.mutable_commit();
    const Client& client = Ask(request);
    // Any node of the primary can settle a commit.
    if (!ExpectSent(kind == 3 ? "new" : ended ? "" : "old") || kind == 3) return;
    if (ended) return ExpectEnd(client, kind == 1 ? v1::REASON_NONE : v1::CONFLICT);
    const uint64_t dice = rng_.Below(4);
    if (dice == 0) sent_.back().call.on_response("\xff");
    if (dice != 3)
      Answer(Failure(dice == 1 ? v1::OUTCOME_UNKNOWN : v1::WRITES_DISABLED, v1::Redirect::MOVED));
    Break();
    const v1::ErrorReason if_broken = kind == 2 ? v1::OUTCOME_UNKNOWN : v1::UNAVAILABLE_SHARD;
    ExpectEnd(client, dice < 2 ? v1::OUTCOME_UNKNOWN : dice == 2 ? v1::CONFLICT : if_broken);
  }

  Random& rng_;
  Findings& findings_;
  EventLoop loop_{rng_.Next()};
  ScriptedNode node_{loop_, 0, 1};  // lends the proxy its ports
  Route source_;
  Route cluster_;
  std::map<std::string, Fault> faults_;  // by address
  std::deque<Sent> sent_;
  size_t seen_ = 0;
  size_t refused_ = 0;
  std::deque<Client> clients_;
  std::optional<migrate::WriteProxy> proxy_;
};

}  // namespace

void TryRouting(Random& rng, Findings& findings) {
  findings.Begin("proxy", "a proxy's routing");
  RoutingTrial(rng, findings).Run();
}

}  // namespace graphdb::sim::jobs
