// A scan must find exactly what the digest of its stream lacks, in steps of the requested size and
// one at a time. It reads no replica that is being replaced, and keeps no snapshot needlessly.
#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/digest_scanner.h"
#include "core/env/failed_reader.h"
#include "core/shard/records.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"
#include "sim/oracles/digest_model.h"
#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {
namespace {

using cluster::DigestScanner;

constexpr ShardId kShard(0);
constexpr int kActions = 120;
constexpr char kNoResult[] = "no result";
constexpr char kDamage[] = "an error that reports damage";

// Counts its open snapshots, and damages their reads on request.
class ScannedEngine final : public storage::MemoryKv {
 public:
  enum class Fault : uint8_t { kNone, kUnreadable, kNoVersion };

  std::unique_ptr<env::KvReader> Snapshot() override {
    return std::make_unique<Reader>(*this, MemoryKv::Snapshot());
  }

  Fault fault = Fault::kNone;
  size_t snapshots = 0;

 private:
  class Reader final : public env::KvReader {
   public:
    Reader(ScannedEngine& engine, std::unique_ptr<env::KvReader> intact)
        : engine_(engine), intact_(std::move(intact)) {
      ++engine_.snapshots;
    }
    ~Reader() override { --engine_.snapshots; }

    absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
      return intact_->Get(key);
    }
    std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                             absl::string_view upper) const override {
      if (engine_.fault == Fault::kNone) return intact_->Iterate(lower, upper);
      if (engine_.fault == Fault::kUnreadable) {
        return std::make_unique<env::FailedReader>(absl::DataLossError("injected"));
      }
      // At the start of a range, this key is too short for a version. At a cursor, its value is.
      MemoryKv damaged;
      damaged.mutable_map().emplace(lower, "");
      return damaged.Iterate(lower, upper);
    }

   private:
    ScannedEngine& engine_;
    const std::unique_ptr<env::KvReader> intact_;
  };
};

// Leaves its jobs to the trial.
struct ManualWorkers final : env::Workers {
  void Run(Lane, const char*, Job work, Job done) override {
    jobs.emplace_back(std::move(work), std::move(done));
  }
  void RunFor(Owner, const char*, Job, Job) override { GRAPHDB_CHECK(false); }
  void SetPriorities(Priorities) override {}
  size_t threads() const override { return 1; }
  bool SliceIsOver() override { return false; }
  bool Pause(absl::FunctionRef<bool()>) override { return false; }
  int64_t AddReservedBytes(int64_t) override { return 0; }

  std::deque<std::pair<Job, Job>> jobs;
};

class DigestScanTrial {
 public:
  explicit DigestScanTrial(Random& rng) : rng_(rng), has_workers_(rng.Chance(5, 6)) {}

  MaybeViolation Run() {
    for (uint64_t left = rng_.Below(12); left > 0; --left) WriteVersion();
    BeginStream();
    for (int left = kActions; left > 0 && !violation_; --left) {
      const uint64_t dice = rng_.Below(32);
      if (dice == 0) BeginStream();
      if (dice == 1) awaits_ = false;
      if (dice == 2 || (installs_ && rng_.Chance(1, 3))) installs_ = !installs_;
      if (dice >= 3 && dice < 8) WriteVersion();
      if (!awaits_ && rng_.Chance(1, 4)) BeginStream();
      StoreState();
      if (dice >= 8 && dice < 11) Tick();
      if (dice >= 11 && dice < 22) RequestStep();
      if (dice >= 22 && !steps_.empty()) FinishStep(rng_.Below(steps_.size()));
      CheckSnapshots();
    }
    return violation_;
  }

 private:
  using Fault = ScannedEngine::Fault;
  struct Scan {
    uint64_t stream = 0;
    size_t keys_left = 0;
    v1::ShardDigest missing;
    bool running = false;
    bool ended = false;
  };
  struct Step {
    std::shared_ptr<Scan> scan;
    uint32_t keys = 0;
  };

  void Expect(absl::string_view what, const absl::AlphaNum& expected, const absl::AlphaNum& found) {
    if (violation_ || expected.Piece() == found.Piece()) return;
    violation_ =
        Mismatch("digest", absl::StrCat("in a trial of the scan, ", what), expected, found);
  }
  void ExpectAnswer(absl::string_view expected) {
    Expect("the answer to a step", expected, std::exchange(answer_, ""));
  }
  bool Awaits(uint64_t stream) const { return stream == stream_ && awaits_ && !installs_; }

  void Write(env::KvBatch batch) {
    GRAPHDB_CHECK_OK(engine_.Write(kShard, LogIndex(1), std::move(batch)));
  }

  void WriteVersion() {
    graph::Relationship edge;
    edge.id = RelationshipId(1 + rng_.Below(2));
    edge.type = "T";
    edge.start = edge.end = ElementId(1 + rng_.Below(3));
    const std::string keys[] = {storage::NodeKey(edge.start), storage::OutKey(edge),
                                storage::InKey(edge), storage::RelationshipKey(edge.id)};
    const std::string& key = keys[rng_.Below(std::size(keys))];
    std::optional<std::string>& value = content_[key];
    if (value.has_value()) RemoveFromDigest(key, *value, &maintained_);
    env::KvBatch batch;
    if (rng_.Chance(1, 4)) {
      value.reset();
      storage::PutTombstone(&batch, key, Timestamp(++now_));
    } else {
      value = absl::StrCat(++now_);
      storage::PutVersion(&batch, key, Timestamp(now_), *value);
      AddToDigest(key, *value, &maintained_);
    }
    Write(std::move(batch));
  }

  void BeginStream() {
    ++stream_;
    awaits_ = true;
    maintained_.Clear();
    missing_.Clear();
    for (const auto& [key, value] : content_) {
      if (value.has_value()) AddToDigest(key, *value, &missing_);
    }
  }

  // While a Raft snapshot is installed, the applied record is absent and the keys are arbitrary.
  void StoreState() {
    v1::ShardStateRecord state;
    state.mutable_live()->mutable_role()->set_stream(stream_);
    *state.mutable_live()->mutable_digest() = maintained_;
    state.mutable_live()->mutable_digest()->set_awaits_scan(awaits_);
    env::KvBatch batch;
    batch.Put(shard::StateKey(kShard), shard::EncodeRecord(state));
    cluster::PutApplied(&batch, kShard, {LogIndex(1), Term(1), {}});
    if (installs_) {
      batch.Delete(rng_.Chance(3, 4) ? cluster::AppliedRecordKey(kShard) : shard::StateKey(kShard));
    }
    Write(std::move(batch));
  }

  void Tick() {
    scanner_.Tick();
    if (scan_ != nullptr && !Awaits(scan_->stream)) scan_.reset();
  }

  void RequestStep() {
    v1::DigestStep request;
    request.set_stream(stream_ - (rng_.Chance(1, 8) ? 1 : 0));
    request.set_scan_keys_max(static_cast<uint32_t>(rng_.Between(1, 6)));
    const bool awaited = Awaits(request.stream());
    if (awaited && (scan_ == nullptr || scan_->stream != stream_)) {
      scan_ = std::make_shared<Scan>(stream_, content_.size(), missing_);
    }
    const bool begins = awaited && !std::exchange(scan_->running, true);
    if (begins) steps_.push_back({scan_, request.scan_keys_max()});
    scanner_.Step(request, storage::SlotSet::All(), [this](const DigestScanner::Result& result) {
      if (result.ok()) answer_ += result->has_value() ? DigestText(**result) : kNoResult;
      if (!result.ok()) answer_ += absl::IsDataLoss(result.status()) ? kDamage : "another error";
    });
    if (begins && !has_workers_) return JudgeStep(0, Fault::kNone);
    ExpectAnswer(begins ? "" : kNoResult);
    Expect("the number of jobs", steps_.size(), workers_.jobs.size());
  }

  void FinishStep(size_t number) {
    const auto at = workers_.jobs.begin() + static_cast<ptrdiff_t>(number);
    auto [work, done] = std::move(*at);
    workers_.jobs.erase(at);
    const Fault fault = rng_.Chance(1, 8) ? static_cast<Fault>(rng_.Between(1, 2)) : Fault::kNone;
    engine_.fault = fault;
    work();
    engine_.fault = Fault::kNone;
    done();
    JudgeStep(number, fault);
  }

  void JudgeStep(size_t number, Fault fault) {
    const auto [scan, keys] = steps_[number];
    steps_.erase(steps_.begin() + static_cast<ptrdiff_t>(number));
    scan->running = false;
    // A scan that has ended reads no more.
    if (fault != Fault::kNone && !scan->ended) {
      if (scan_ == scan) scan_.reset();
      return ExpectAnswer(kDamage);
    }
    scan->keys_left -= std::min<size_t>(scan->keys_left, keys);
    scan->ended = scan->keys_left == 0;
    ExpectAnswer(scan->ended ? DigestText(scan->missing) : kNoResult);
  }

  void CheckSnapshots() {
    size_t needed = scan_ == nullptr ? 0 : 1;
    for (const Step& step : steps_) needed += step.scan == scan_ ? 0 : 1;
    Expect("the number of open snapshots", needed, engine_.snapshots);
  }

  Random& rng_;
  const bool has_workers_;
  ScannedEngine engine_;
  ManualWorkers workers_;
  DigestScanner scanner_{engine_, has_workers_ ? &workers_ : nullptr, kShard};
  std::string answer_;
  MaybeViolation violation_;

  // The model.
  std::map<std::string, std::optional<std::string>> content_;  // unset: deleted
  uint64_t now_ = 0;
  uint64_t stream_ = 0;
  bool awaits_ = false;
  bool installs_ = false;
  v1::ShardDigest maintained_;
  v1::ShardDigest missing_;  // the content when the stream began
  std::shared_ptr<Scan> scan_;
  std::deque<Step> steps_;  // one for each job
};

}  // namespace

MaybeViolation TryDigestScans(Random& rng) { return DigestScanTrial(rng).Run(); }

}  // namespace graphdb::sim
