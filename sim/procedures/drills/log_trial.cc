#include "sim/procedures/drills/log_trial.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/env/event_log.h"
#include "core/raft/log/block.h"
#include "core/raft/log/node_log.h"
#include "sim/env/sim_disk.h"
#include "sim/env/sim_process.h"

namespace graphdb::sim {
namespace {

using raft::Entry;
using raft::EntryKind;
using raft::HardState;

constexpr ActorId kActor = NodeActor(NodeId(0));
constexpr uint64_t kShards = 3;

// One group as the model has it.
struct ModelGroup {
  bool created = false;
  HardState hard_state;
  LogIndex compacted;
  std::map<LogIndex, Entry> entries;  // after `compacted`

  LogIndex last() const { return entries.empty() ? compacted : entries.rbegin()->first; }
};
using Model = std::map<ShardId, ModelGroup>;

class SilentLog : public env::EventLog {
 public:
  void Log(env::LogLevel, absl::string_view, absl::string_view) override {}
};

class Rig : public raft::NodeLogHost {
 public:
  explicit Rig(uint64_t seed) : random_(seed), loop_(seed) {
    faults_.latency_max = Duration::Microseconds(100);
    if (seed % 3 == 1) faults_.sync_error_ppm = 20'000;
    if (seed % 5 == 1) faults_.write_error_ppm = 5'000;
    if (seed % 7 == 1) faults_.name_error_ppm = 10'000;
    options_.segment_bytes = 48 << 10;
    options_.log_bytes_max = seed % 2 == 0 ? 200 << 10 : 1 << 30;
    // The live entries of the idle group then need several blocks to move.
    if (random_.Chance(1, 2)) {
      options_.block_bytes_max = 7000;
      idle_odds_ = 3;
    }
    states_.push_back({});
  }

  // Empty: nothing found.
  std::string Run(int incarnations, int steps) {
    for (int i = 0; i < incarnations && problem_.empty(); ++i) {
      Start();
      if (!problem_.empty()) break;
      RunSteps(steps);
      Crash();
    }
    return problem_;
  }

  void FlushAndCompact(Done done) override {
    // An engine that flushed everything but what group 3 holds on to.
    flush_asked_ = true;
    flush_done_ = std::move(done);
  }
  std::vector<Entry> ReadEntries(ShardId shard, LogIndex first, LogIndex last) override {
    std::vector<Entry> found;
    const auto& entries = states_.back()[shard].entries;
    for (auto it = entries.lower_bound(first); it != entries.end() && it->first <= last; ++it) {
      found.push_back(it->second);
    }
    return found;
  }

 private:
  void Start() {
    life_ = loop_.Begin(kActor);
    scheduler_ = std::make_unique<SimScheduler>(loop_, clock_, life_);
    process_ = std::make_unique<SimProcess>(loop_, life_);
    disk_ = std::make_unique<SimDisk>(*scheduler_, platter_, Random(random_.Next()), faults_);
    log_ = std::make_unique<raft::NodeLog>(*disk_, *process_, events_, *this, options_);
    open_ = false;
    flush_asked_ = false;
    log_->Open([this](absl::StatusOr<raft::RecoveredLog> recovered) {
      if (!recovered.ok()) {
        // Calls that fail at start are no finding; damage is.
        if (absl::IsDataLoss(recovered.status())) problem_ = recovered.status().ToString();
        loop_.End(kActor);
        return;
      }
      open_ = true;
      Compare(*recovered);
    });
    while (!open_ && problem_.empty() && loop_.RunOne()) {
    }
  }

  void RunSteps(int steps) {
    const uint64_t stop = random_.Below(static_cast<uint64_t>(steps) + 1);
    for (uint64_t i = 0; i < stop && loop_.Alive(life_) && open_; ++i) {
      Step();
      const uint64_t events = random_.Below(6);
      for (uint64_t e = 0; e < events && loop_.RunOne(); ++e) {
      }
    }
    // Sometimes it comes to rest before the crash, so that marks are written.
    if (random_.Chance(1, 3)) {
      for (int i = 0; i < 3 && loop_.Alive(life_) && open_; ++i) {
        while (loop_.RunOne()) {
        }
        if (loop_.Alive(life_)) log_->Tick();
      }
    }
  }

  void Step() {
    const ShardId shard(static_cast<uint16_t>(1 + random_.Below(kShards)));
    Model model = states_.back();
    ModelGroup& group = model[shard];
    if (!group.created) return Create(shard, std::move(model));
    if (flush_asked_ && random_.Chance(1, 2)) return AnswerFlush();
    const uint64_t what = random_.Below(10);
    if (what == 0) return MaybeCompact(shard);
    if (what == 1) return log_->Tick();
    raft::GroupWrite write;
    write.shard = shard;
    if (what <= 4 && shard.value() != 2) {
      group.hard_state.term = group.hard_state.term.Next();
      group.hard_state.vote = ReplicaId(1 + random_.Below(3));
      write.hard_state = group.hard_state;
    }
    if (shard.value() != 2 || random_.Chance(1, idle_odds_)) AddEntries(group, &write);
    Append({{write}}, std::move(model));
  }

  void Create(ShardId shard, Model model) {
    ModelGroup& group = model[shard];
    group.created = true;
    group.hard_state.term = Term(1);
    raft::GroupWrite write;
    write.shard = shard;
    write.created = raft::GroupCreated{ReplicaId(shard.value()), {}};
    write.hard_state = group.hard_state;
    Append({{write}}, std::move(model));
  }

  void AddEntries(ModelGroup& group, raft::GroupWrite* write) {
    uint64_t next = group.last().value() + 1;
    // Now and then a leader of a higher term replaces the end.
    const uint64_t replaceable = group.last().value() - group.compacted.value();
    if (write->hard_state.has_value() && replaceable > 0 && random_.Chance(1, 4)) {
      next -= random_.Below(replaceable) + (replaceable > 1 ? 1 : 0);
      next = std::max<uint64_t>(next, group.compacted.value() + 1);
    }
    const uint64_t count = 1 + random_.Below(4);
    group.entries.erase(group.entries.lower_bound(LogIndex(next)), group.entries.end());
    for (uint64_t i = 0; i < count; ++i) {
      const uint64_t length = random_.Chance(1, 4) ? random_.Below(6000) : random_.Below(100);
      Entry entry{group.hard_state.term, LogIndex(next + i), EntryKind::kNormal,
                  absl::StrCat(++unique_, std::string(length, 'd'))};
      group.entries[entry.index] = entry;
      write->entries.push_back(std::move(entry));
    }
  }

  void Append(raft::LogBatch batch, Model model) {
    states_.push_back(std::move(model));
    const size_t id = states_.size() - 1;
    log_->Append(std::move(batch), [this, id](absl::Status status) {
      if (!status.ok()) return;
      if (id != acked_ + 1) problem_ = "completions out of order";
      acked_ = id;
    });
  }

  // Compacts what is surely durable: a prefix of the acknowledged entries.
  void MaybeCompact(ShardId shard) {
    ModelGroup& durable = states_[acked_][shard];
    ModelGroup& now = states_.back()[shard];
    LogIndex through = std::min(durable.last(), now.last());
    // Only entries that both have: the rest may still be replaced.
    while (through > now.compacted && !(durable.entries[through] == now.entries[through])) {
      through = through.Prev();
    }
    if (through <= now.compacted) return;
    // Committed from here on: no later step replaces these entries.
    for (size_t i = acked_; i < states_.size(); ++i) {
      ModelGroup& group = states_[i][shard];
      group.compacted = through;
      group.entries.erase(group.entries.begin(), group.entries.upper_bound(through));
    }
    log_->Compact(shard, through);
  }

  void AnswerFlush() {
    for (uint16_t shard = 1; shard <= kShards; ++shard) {
      if (shard != 2) MaybeCompact(ShardId(shard));
    }
    flush_asked_ = false;
    flush_done_(absl::OkStatus());
  }

  void Crash() {
    loop_.End(kActor);
    log_.reset();
    const bool power = random_.Chance(2, 3);
    platter_.Crash(power ? SimDiskState::CrashKind::kPower : SimDiskState::CrashKind::kProcess,
                   random_);
    while (loop_.RunOne()) {
    }
  }

  // The recovered state is that after some batch at or after the last one that completed.
  void Compare(const raft::RecoveredLog& recovered) {
    std::string why;
    for (size_t i = states_.size(); i-- > acked_;) {
      why = Difference(recovered, states_[i]);
      if (!why.empty()) continue;
      // What was not acknowledged may be gone for good.
      states_.resize(i + 1);
      acked_ = i;
      return;
    }
    problem_ = absl::StrCat("recovered state is none of ", states_.size() - acked_,
                            " allowed ones; against the last acknowledged: ", why);
  }

  static std::string Difference(const raft::RecoveredLog& recovered, const Model& model) {
    for (const auto& [shard, group] : model) {
      if (!group.created) continue;
      const auto it = recovered.groups.find(shard);
      if (it == recovered.groups.end()) return absl::StrCat("shard ", shard.value(), " is missing");
      const raft::RecoveredGroup& have = it->second;
      if (!(have.hard_state == group.hard_state)) return "hard state differs";
      if (have.start_index > group.compacted) return "compacted more than asked for";
      std::vector<const Entry*> entries;
      for (const Entry& entry : have.entries) {
        if (entry.index > group.compacted) entries.push_back(&entry);
      }
      const bool same =
          std::equal(entries.begin(), entries.end(), group.entries.begin(), group.entries.end(),
                     [](const Entry* a, const auto& b) { return *a == b.second; });
      if (!same) {
        return absl::StrCat("shard ", shard.value(), ": ", entries.size(),
                            " entries that differ from the ", group.entries.size());
      }
    }
    size_t created = 0;
    for (const auto& [shard, group] : model) created += group.created ? 1 : 0;
    return created == recovered.groups.size() ? "" : "a group too many";
  }

  Random random_;
  EventLoop loop_;
  SimClock clock_{loop_, ClockModel{}};
  DiskFaults faults_;
  SimDiskState platter_;
  SilentLog events_;
  raft::NodeLogOptions options_;
  Life life_;
  std::unique_ptr<SimScheduler> scheduler_;
  std::unique_ptr<SimProcess> process_;
  std::unique_ptr<SimDisk> disk_;
  std::unique_ptr<raft::NodeLog> log_;
  bool open_ = false;
  bool flush_asked_ = false;
  Done flush_done_;
  std::vector<Model> states_;  // after each batch; [0]: nothing
  size_t acked_ = 0;
  uint64_t unique_ = 0;
  uint64_t idle_odds_ = 20;  // group 2 appends in one of so many of its steps
  std::string problem_;
};

}  // namespace

std::string TryLogCrashes(uint64_t seed) {
  constexpr int kIncarnations = 8;
  constexpr int kSteps = 120;
  return Rig(seed).Run(kIncarnations, kSteps);
}

}  // namespace graphdb::sim
