#include "core/cluster/scrub/scrubber.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/cluster/scrub/cache_blocks.h"
#include "core/cluster/scrub/comparison.h"

namespace graphdb::cluster::scrub {
namespace {

constexpr Duration kFirstScrubWithin = Duration::Seconds(3600);
constexpr Duration kVerifyAgainAfter = Duration::Seconds(600);
// The pause after an incomplete comparison doubles, up to about nine hours.
constexpr Duration kFirstRetryPause = Duration::Milliseconds(500);
constexpr uint32_t kRetryDoublingsMax = 16;
constexpr uint32_t kTriesPerRequest = 3;
constexpr size_t kFindingBytesMax = 500;
constexpr int kAnnouncements = 5;

// The text travels in a proto string, which must be valid UTF-8.
std::string PrintableMessage(const absl::Status& status) {
  std::string text(status.message().substr(0, kFindingBytesMax));
  absl::c_replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text.empty() ? "unknown error" : text;
}

template <typename Repeated, typename Predicate>
bool EraseFromField(Repeated* field, Predicate predicate) {
  const int before = field->size();
  field->erase(std::remove_if(field->begin(), field->end(), predicate), field->end());
  return field->size() != before;
}

}  // namespace

Scrubber::Scrubber(const control::Context& context, KvGuard& engine, Roster& roster,
                   Presence& presence, GroupTable& groups)
    : context_(context),
      env_(context.env),
      options_(context.options.scrub),
      roster_(roster),
      presence_(presence),
      groups_(groups),
      digests_(context, engine, groups),
      quarantine_(context, presence, groups) {}

// ---- start -----------------------------------------------------------------

bool Scrubber::DistrustsFiles() const {
  return !options_.last_damage.empty() && roster_.record().roster_size() > 1;
}

void Scrubber::Load() {
  loaded_ = true;
  record_ = roster_.record().scrub();
  presence_.SetScrub(record_.request(), record_.damage());
}

void Scrubber::CheckBeforeStart(absl::AnyInvocable<void()> then) {
  env_.log.Log(env::LogLevel::kWarning, "scrub",
               "this node last stopped because of damage; verifying its files before it starts");
  // If the checksums hold, a comparison of the replicas may still find the cause.
  if (!damaged()) record_.set_request(record_.request() + 1);
  VerifyFiles(0, [this, then = std::move(then)]() mutable {
    if (!damaged()) return then();
    Announce(kAnnouncements, std::move(then));
  });
}

// The connections to the peers may not be up yet.
void Scrubber::Announce(int times, absl::AnyInvocable<void()> then) {
  if (times == 0) return then();
  presence_.SetScrub(record_.request(), record_.damage());
  env_.scheduler.After(
      Presence::kLastWords, "scrub.announce",
      [this, times, then = std::move(then)]() mutable { Announce(times - 1, std::move(then)); });
}

void Scrubber::HaltForLog(const absl::Status& why) {
  if (!DistrustsFiles() || !absl::IsDataLoss(why) ||
      !absl::StrContains(options_.last_damage, why.message())) {
    return env_.process.Halt(why);
  }
  record_.mutable_damage()->set_files(PrintableMessage(why));
  Publish([this, why] { Announce(kAnnouncements, [this, why] { env_.process.Halt(why); }); });
}

// ---- schedule --------------------------------------------------------------

void Scrubber::Tick() {
  if (!groups_.started() || !roster_.has_durable_key()) return;
  digests_.DropAbandoned();
  NoteRequest(presence_.scrub_request());
  if (record_.since_unix_ms() == 0 && (options_.period > Duration() || record_.request() > 0)) {
    record_.set_since_unix_ms(NowMs());
    Publish(nullptr);
  }
  TakeContradictions();
  TakeDisagreements();
  ForgetDeletedReplicas();
  RestrictReplicas();
  if (context_.host.draining()) return;
  const bool due =
      IsDue(record_.files().ended_unix_ms()) && env_.clock.Monotonic() >= verify_not_before_;
  if (!verifying_ && (due || OwesFileCheck())) {
    VerifyFiles(RateAfter(options_.bytes_per_second, record_.files().interrupted()), nullptr);
  }
  if (comparing_ || OwesFileCheck()) return;
  const GroupHost* oldest = nullptr;
  groups_.VisitHosts([&](const GroupHost& host) {
    if (!NeedsComparison(host)) return;
    if (oldest == nullptr ||
        LastCheck(host.group()).ended_unix_ms() < LastCheck(oldest->group()).ended_unix_ms()) {
      oldest = &host;
    }
  });
  if (oldest != nullptr) Compare(*oldest);
}

// A clock that has been set back must not put the next check off for as long.
bool Scrubber::IsDue(int64_t ended_unix_ms) const {
  if (options_.period == Duration()) return false;
  if (ended_unix_ms != 0)
    return std::abs(NowMs() - ended_unix_ms) >= options_.period.milliseconds();
  return std::abs(NowMs() - record_.since_unix_ms()) >=
         std::min(options_.period, kFirstScrubWithin).milliseconds();
}

void Scrubber::NoteRequest(uint64_t request) {
  if (request <= record_.request()) return;
  record_.set_request(request);
  retries_.clear();
  Publish(nullptr);
}

void Scrubber::TakeContradictions() {
  uint64_t wanted = 0;
  groups_.VisitHosts([&](const GroupHost& host) {
    const absl::Status finding = host.TakeContradiction();
    if (finding.ok() || Affects(record_.damage(), host.group())) return;
    // A comparison that is still to come serves as well as a new one.
    const bool owed = LastCheck(host.group()).request() < record_.request();
    const uint64_t request = record_.request() + (owed ? 0 : 1);
    if (doubts_.Open(host.group(), PrintableMessage(finding), request)) {
      wanted = std::max(wanted, request);
    }
  });
  if (wanted == 0) return;
  NoteRequest(wanted);
  Publish(nullptr);
}

// Either side of a disagreement may be the damaged one, so it raises no doubt (rule T13).
void Scrubber::TakeDisagreements() {
  if (GRAPHDB_MUTANT("rule-T13.disagreement-starts-a-scrub")) return;
  uint64_t total = 0;
  groups_.VisitHosts([&](const GroupHost& host) { total += host.verdicts().disagreements(); });
  if (std::exchange(disagreements_, total) < total) NoteRequest(record_.request() + 1);
}

void Scrubber::ForgetDeletedReplicas() {
  const auto is_gone = [this](uint32_t group) {
    const GroupHost* const host = groups_.Find(ShardId(static_cast<uint16_t>(group)));
    return host == nullptr || host->vacant();
  };
  for (uint16_t shard = 0; shard < context_.options.num_shards; ++shard) {
    if (is_gone(shard)) doubts_.Forget(ShardId(shard));
  }
  if (!EraseFromField(record_.mutable_groups(),
                      [&](const v1::ReplicaCheck& check) { return is_gone(check.group()); })) {
    return;
  }
  EraseFromField(record_.mutable_damage()->mutable_groups(), is_gone);
  Publish(nullptr);
}

// ---- files -----------------------------------------------------------------

void Scrubber::VerifyFiles(uint64_t bytes_per_second, Roster::Saved then) {
  verifying_ = true;
  record_.mutable_files()->set_interrupted(record_.files().interrupted() + 1);
  Publish(nullptr);
  env_.kv.Verify({bytes_per_second}, [this, bytes_per_second, request = record_.request(),
                                      then = std::move(then)](const absl::Status& status) mutable {
    Spawn(VerifyCacheBlocks(&env_, &context_.background, bytes_per_second),
          [this, request, status, then = std::move(then)](uint64_t) mutable {
            OnVerified(status, request);
            Publish(std::move(then));
          });
  });
}

void Scrubber::OnVerified(const absl::Status& status, uint64_t request) {
  verifying_ = false;
  v1::FileCheck& files = *record_.mutable_files();
  files.set_request(request);
  files.clear_interrupted();
  if (!status.ok() && !absl::IsDataLoss(status)) {
    files.set_error(PrintableMessage(status));
    verify_not_before_ = env_.clock.Monotonic() + kVerifyAgainAfter;
    env_.log.Log(env::LogLevel::kWarning, "scrub",
                 "cannot verify the files, and will try again: " + files.error());
    return;
  }
  GRAPHDB_COVER("scrub.files_verified");
  files.clear_error();
  files.set_ended_unix_ms(NowMs());
  record_.mutable_damage()->set_files(status.ok() ? "" : PrintableMessage(status));
}

// ---- replicas --------------------------------------------------------------

bool Scrubber::NeedsComparison(const GroupHost& host) {
  if (!host.running() || !host.is_leader() || host.muted()) return false;
  if (host.applied().term != host.raft()->term()) return false;
  // An earlier leader is still at it.
  if (digests_.IsStarted(host.group())) return false;
  const v1::ReplicaCheck& last = LastCheck(host.group());
  const Retry& retry = retries_[host.group()];
  const bool waited = env_.clock.Monotonic() >= retry.not_before;
  if (IsDue(last.ended_unix_ms())) return waited || retry.failures > 0;
  if (last.request() < record_.request()) return waited;
  const auto is_heard = [this](const auto& replica) {
    return replica.second == context_.options.self || context_.router.Hears(replica.second);
  };
  return waited && !last.missing().empty() &&
         absl::c_all_of(host.raft()->config().Everyone(), is_heard);
}

void Scrubber::Compare(const GroupHost& host) {
  comparing_ = true;
  const raft::Group& raft = *host.raft();
  const ShardId group = host.group();
  const uint64_t round = context_.identity.store.value() + (context_.identity.starts << 32U);
  ComparisonPlan plan{.group = group,
                      .replicas = raft.config().Everyone(),
                      .index = raft.last_index(),
                      .term = raft.log().last_term(),
                      .round = round + ++rounds_,
                      .request = record_.request(),
                      .last_try = retries_[group].failures + 1 >= kTriesPerRequest};
  Spawn(CompareReplicas(context_, std::move(plan)),
        [this, group](const std::optional<v1::ReplicaCheck>& check) { OnCompared(group, check); });
}

void Scrubber::OnCompared(ShardId group, const std::optional<v1::ReplicaCheck>& check) {
  comparing_ = false;
  Retry& retry = retries_[group];
  if (check.has_value()) retry.failures = check->missing().empty() ? 0 : retry.failures + 1;
  const int64_t pauses = int64_t{1} << std::min(retry.failures, kRetryDoublingsMax);
  retry.not_before = env_.clock.Monotonic() + kFirstRetryPause * pauses;
  if (check.has_value()) TakeVerdict(group, *check, nullptr);
}

void Scrubber::Serve(const v1::NodeScrubRequest& request, Reply reply) {
  v1::NodeResponse response;
  const ShardId group(static_cast<uint16_t>(request.group()));
  const bool asks_status = request.action_case() == v1::NodeScrubRequest::ACTION_NOT_SET;
  if (!loaded_ || !roster_.has_durable_key() || (!asks_status && !groups_.started())) {
    response.set_refusal("the node is starting");
    return reply(response);
  }
  NoteRequest(request.request());
  if (asks_status) {
    *response.mutable_scrub() = Describe();
  } else if (!request.has_verdict()) {
    *response.mutable_replica_digest() = ServeDigest(request);
  } else if (digests_.Has(group, request.round())) {
    response.mutable_replica_digest();
    return TakeVerdict(group, request.verdict(),
                       [response, reply = std::move(reply)]() mutable { reply(response); });
  } else {
    response.set_refusal("the node does not take part in that comparison");
  }
  reply(response);
}

v1::ReplicaDigest Scrubber::ServeDigest(const v1::NodeScrubRequest& request) {
  const ShardId group(static_cast<uint16_t>(request.group()));
  const bool busy = request.has_capture() && OwesFileCheck();
  if (!record_.damage().files().empty()) {
    if (request.has_capture() || digests_.Has(group, request.round())) {
      digests_.Abstain(group, request.round());
    }
  } else if (request.has_capture()) {
    if (!busy) digests_.Capture(group, request.round(), LogIndex(request.capture()));
  } else if (digests_.Start(group, request.round(), LastCheck(group).interrupted())) {
    MutableCheck(group).set_interrupted(LastCheck(group).interrupted() + 1);
    Publish(nullptr);
  }
  v1::ReplicaDigest digest = digests_.Poll(group, request.round());
  if (busy) digest.set_state(v1::ReplicaDigest::BUSY);
  digest.set_store(context_.identity.store.value());
  digest.set_blamed(Affects(record_.damage(), group));
  digest.set_doubted(doubts_.IsOpen(group));
  return digest;
}

void Scrubber::TakeVerdict(ShardId group, v1::ReplicaCheck verdict, Roster::Saved saved) {
  digests_.End(group);
  const std::string& self = context_.identity.node;
  const bool differs = absl::c_linear_search(verdict.differing(), self);
  const bool confirmed = verdict.equal_size() > 1 && absl::c_linear_search(verdict.equal(), self);
  if (differs || confirmed) {
    auto* const blamed = record_.mutable_damage()->mutable_groups();
    EraseFromField(blamed, [group](uint32_t one) { return one == group.value(); });
    if (differs) blamed->Add(group.value());
    absl::c_sort(*blamed);
  }
  const GroupHost* const host = groups_.Find(group);
  const bool only_copy =
      host != nullptr && host->running() && host->raft()->config().voters.size() == 1;
  if (differs) doubts_.Forget(group);
  if ((confirmed || only_copy) && doubts_.NoteShared(group, verdict.request())) {
    env_.log.Log(env::LogLevel::kError, "scrub",
                 absl::StrCat("no replica of ", GroupText(group), " is better than that of ", self,
                              "; restore a backup, or see `graphdb-cli shard repair --help`"));
    logged_finding_ = Finding();
  }
  v1::ReplicaCheck& last = MutableCheck(group);
  // A comparison that proves nothing does not settle a dispute.
  if (!differs && !confirmed && verdict.disputed().empty() && !verdict.missing().empty() &&
      IsDisputed(last, groups_.meta())) {
    *verdict.mutable_disputed() = last.disputed();
    *verdict.mutable_disputed_stores() = last.disputed_stores();
  }
  verdict.set_group(group.value());
  verdict.set_request(std::max(verdict.request(), last.request()));
  verdict.set_ended_unix_ms(NowMs());
  verdict.set_complete_unix_ms(verdict.missing().empty() ? NowMs() : last.complete_unix_ms());
  last = std::move(verdict);
  Publish(std::move(saved));
}

// ---- the record ------------------------------------------------------------

const v1::ReplicaCheck& Scrubber::LastCheck(ShardId group) const {
  for (const v1::ReplicaCheck& check : record_.groups()) {
    if (check.group() == group.value()) return check;
  }
  return v1::ReplicaCheck::default_instance();
}

v1::ReplicaCheck& Scrubber::MutableCheck(ShardId group) {
  for (v1::ReplicaCheck& check : *record_.mutable_groups()) {
    if (check.group() == group.value()) return check;
  }
  v1::ReplicaCheck& added = *record_.add_groups();
  added.set_group(group.value());
  return added;
}

void Scrubber::Publish(Roster::Saved saved) {
  if (saved == nullptr) saved = [] {};
  std::string finding = Finding();
  if (finding != logged_finding_) {
    env_.log.Log(finding.empty() ? env::LogLevel::kInfo : env::LogLevel::kError, "scrub",
                 absl::StrCat(context_.identity.node, ": ",
                              finding.empty() ? "no damage is found any more" : finding));
    logged_finding_ = std::move(finding);
  }
  presence_.SetScrub(record_.request(), record_.damage());
  if (groups_.started()) RestrictReplicas();
  // A failed write would stop a node whose disk is full.
  if (env_.disk.FreeBytes() < context_.options.min_free_bytes / 2) return saved();
  roster_.PutScrub(record_, std::move(saved));
}

std::string Scrubber::Finding() const {
  if (damaged() && context_.options.peers.size() == 1) {
    return absl::StrCat("its data is damaged (", record_.damage().files(), "); restore a backup");
  }
  if (damaged()) return DamageText(context_.identity.node, record_.damage());
  for (const v1::ReplicaCheck& check : record_.groups()) {
    if (IsDisputed(check, groups_.meta())) return DisputeText(check);
  }
  return doubts_.Finding();
}

v1::NodeScrub Scrubber::Describe() const {
  v1::NodeScrub out;
  out.set_name(context_.identity.node);
  out.set_store(context_.identity.store.value());
  out.set_finding(Finding());
  *out.mutable_record() = record_;
  out.set_period_ms(static_cast<uint64_t>(options_.period.milliseconds()));
  for (const v1::Member& member : groups_.meta().topology().members()) {
    if (member.name() == out.name()) out.set_repaired(member.has_repaired());
  }
  int64_t checked = record_.files().ended_unix_ms();
  groups_.VisitHosts([&](const GroupHost& host) {
    if (!host.running() || host.installs_snapshot() || host.applied().index == LogIndex(0)) return;
    const v1::ReplicaCheck& last = LastCheck(host.group());
    // A replica that has just arrived has no result yet.
    if (last.ended_unix_ms() != 0) checked = std::min(checked, last.complete_unix_ms());
    v1::NodeScrub::Held* const held = out.add_replicas();
    held->set_group(host.group().value());
    held->set_disputed(IsDisputed(last, groups_.meta()));
    for (const auto& [replica, node] : host.raft()->config().voters) {
      held->add_voters(replica.value());
    }
  });
  if (checked == 0) checked = record_.since_unix_ms();
  if (checked != 0) out.set_age_ms(static_cast<uint64_t>(std::max<int64_t>(NowMs() - checked, 0)));
  return out;
}

}  // namespace graphdb::cluster::scrub
