// The meta leader's build of unique keys (rule X7), on shards that are models. The build outlasts
// its caller's turns and the life of a transaction. It may report success only if every shard has
// ingested exactly its keys, and it sorts only once unless something fails.
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/base/threshold.h"
#include "core/cluster/schema/key_builds.h"
#include "core/shard/key_load.h"
#include "core/storage/slots.h"
#include "sim/procedures/live/trials/scripted_node.h"
#include "sim/procedures/live/trials/trials.h"
#include "sim/scenario/run_thresholds.h"

namespace graphdb::sim::jobs {
namespace {

using cluster::schema::KeyBuilds;

constexpr uint64_t kGeneration = 3;

class KeyBuildTrial {
 public:
  KeyBuildTrial(Random& rng, Findings& findings) : rng_(rng), findings_(findings) {}

  void Run() {
    constexpr int kAttemptsMax = 4;
    SetUp();
    for (const char* stamp : {"first", "second", "third"}) {
      if (fault_ != Fault::kOtherBuilds) break;
      findings_.Succeeds(node_.Await(builds_.Await({}, set_, stamp, Instant())).status());
    }
    const uint64_t failing = fault_ == Fault::kOutage ? 1 + rng_.Below(200) : 0;
    absl::Status status = node_.AwaitDespite(failing, [this] { return Drive(); });
    if (fault_ == Fault::kPrepared) findings_.Ends(TryLater("earlier transactions"), status);
    if (fault_ == Fault::kOtherBuilds) {
      findings_.Ends(TryLater("other unique keys"), status);
      node_.Settle();
    }
    if (has_duplicate_) findings_.Holds("a duplicate ends the build", !status.ok());
    if (has_duplicate_ && !struck_) findings_.Ends(TryLater("had the same value"), status);
    if (has_duplicate_) shards_[0].nodes.pop_back();
    for (v1::ShardControlReply& shard : node_.shards) shard.clear_prepared();
    node_.SetVersion(shard::kNewestClusterVersion);
    if (fault_ == Fault::kFailingShard) struck_ = true;
    for (int left = kAttemptsMax; left > 0 && !status.ok(); --left) status = node_.Await(Drive());
    findings_.Succeeds(status);
    if (fault_ == Fault::kNone) findings_.Equal("the number of sorts", 1, read_at_.size());
    for (size_t number = 0; number < shards_.size(); ++number) CheckComplete(number);
  }

 private:
  enum class Fault : uint8_t {
    kNone,
    kOutage,
    kPrepared,
    kMalformed,
    kRefusal,
    kLostLoad,
    kSorter,
    kFailingShard,
    kOtherBuilds,
    kDuplicate
  };
  struct Shard {
    std::vector<std::string> nodes;  // the packed key of each
    std::set<std::string> owned;
    std::string received;
    Duration kept_at;  // of the newest build's timestamp
  };

  void SetUp() {
    set_.set_generation(kGeneration);
    *node_.meta.mutable_schema()->add_key_sets() = set_;
    const shard::ShardMap map = shard::ShardMap::Equal(node_.options.num_shards);
    const uint64_t keys = rng_.Below(rng_.Chance(1, 3) ? 8 : 60);
    for (uint64_t id = 1; id <= keys; ++id) {
      const Hash128 hash{rng_.Next(), rng_.Next()};
      std::string key;
      shard::AppendPackedKey(hash, ElementId(id), &key);
      shards_[map.ShardOf(storage::SlotOfRaw(hash.high)).value()].owned.insert(key);
      (rng_.Chance(2, 3) ? shards_[0] : Any(rng_, shards_)).nodes.push_back(std::move(key));
    }
    if (fault_ == Fault::kPrepared) Any(rng_, node_.shards).set_prepared(1);
    has_duplicate_ = fault_ == Fault::kDuplicate && !shards_[0].nodes.empty();
    if (has_duplicate_) {
      // Both nodes are gone when the build looks at them.
      std::string twin = Any(rng_, shards_[0].nodes);
      twin.back() = '\x7f';
      shards_[0].nodes.push_back(std::move(twin));
    }
    node_.engine.sorter_fault = [this, failing = rng_.Below(2 * keys + 1)] {
      const bool fails = fault_ == Fault::kSorter && sorter_calls_++ == failing;
      return fails ? absl::UnavailableError("the sort has failed") : absl::OkStatus();
    };
    node_.on_read = [this](uint16_t number, const v1::ShardRequest& request) {
      return Serve(shards_[number], request);
    };
    node_.accepts = [this](uint16_t number, const v1::ShardControl& control) {
      if (control.has_add_keys()) return AddKeys(number, control.add_keys());
      // A shard of the first cluster version answers every control entry with an error.
      if (!node_.shards[number].key_loads().empty() && Strikes(Fault::kFailingShard)) {
        node_.shards[number].set_cluster_version(shard::kFirstClusterVersion);
      }
      MaybeIngest(number);
      return true;
    };
  }

  // Calls the build in turns, as the leader does.
  Task<absl::Status> Drive() {
    cluster::Router& router = node_.context().router;
    while (true) {
      const Duration turn = Duration::Microseconds(rng_.Between(0, 3'000));
      const Instant until = router.Now() + (rng_.Chance(1, 8) ? Duration::Seconds(20) : turn);
      GRAPHDB_CO_ASSIGN_OR_RETURN(const KeyBuilds::Progress progress,
                                  co_await builds_.Await({}, set_, "", until));
      if (progress.finished) co_return absl::OkStatus();
      findings_.Holds("an unfinished build uses the whole turn", router.Now() >= until);
      findings_.Holds("the progress is a percentage", progress.percent <= 100);
      co_await router.Sleep(turn);
    }
  }

  bool Strikes(Fault fault) {
    if (fault_ != fault || struck_ || !rng_.Chance(1, 5)) return false;
    return struck_ = true;
  }

  // A page has one node. The versions of a timestamp are gone unless it is kept alive.
  v1::ShardResponse Serve(Shard& shard, const v1::ShardRequest& request) {
    v1::ShardResponse response;
    if (request.has_keep_alive()) {
      shard.kept_at = loop_.now();
      return response;
    }
    if (!request.read().has_search()) {
      if (Strikes(Fault::kDuplicate)) response.set_status(v1::SHARD_TOO_OLD);
      response.mutable_read()->set_keys_read(request.read().keys_size());
      return response;
    }
    if (read_at_.insert(request.read().read_ts()).second) {
      for (Shard& one : shards_) one.kept_at = loop_.now();
    }
    if (loop_.now() - shard.kept_at > node_.context().host.transactions().limits().life) {
      response.set_status(v1::SHARD_TOO_OLD);
      return response;
    }
    const size_t at = request.read().search().from().size();
    v1::SearchResult& page = *response.mutable_read()->mutable_search();
    if (at < shard.nodes.size()) page.set_packed(shard.nodes[at]);
    if (at + 1 < shard.nodes.size()) page.set_resume(std::string(at + 1, '\0'));
    if (Strikes(Fault::kMalformed)) page.mutable_packed()->push_back('x');
    return response;
  }

  bool AddKeys(uint16_t number, const v1::AddKeys& add) {
    if (Strikes(Fault::kLostLoad)) {
      const size_t loser = rng_.Below(number + 1);
      node_.shards[loser].clear_key_loads();
      shards_[loser].received.clear();
    }
    shard::KeyLoads& loads = *node_.shards[number].mutable_key_loads();
    if (Strikes(Fault::kRefusal) || (loads.empty() && !add.after().empty())) return false;
    if (loads.empty()) loads.Add()->set_generation(add.generation());
    v1::KeyLoad& load = loads[0];
    const bool is_next = !load.ended() && load.last() == add.after();
    if (fault_ == Fault::kNone) {
      findings_.Holds("a piece continues the shard's keys", is_next);
      findings_.Holds("no piece is sent while two runs wait", !load.sealed());
    }
    if (!is_next) return false;
    const std::string& keys = add.keys();
    shards_[number].received += keys;
    if (!keys.empty()) {
      load.set_last(keys.substr(keys.size() - shard::kPackedKeyBytes, shard::kKeyPositionBytes));
      if (!add.direct()) load.set_next_piece(load.next_piece() + 1);
    }
    load.set_ended(add.ends_set());
    load.set_sealed(load.sealed() || add.ends_run() || add.ends_set());
    OpenRun(&load);
    return true;
  }

  static void OpenRun(v1::KeyLoad* load) {
    if (!load->sealed() || load->first_piece() < load->open_end()) return;
    load->set_open_end(load->next_piece());
    load->clear_sealed();
  }

  void MaybeIngest(uint16_t number) {
    for (v1::KeyLoad& load : *node_.shards[number].mutable_key_loads()) {
      if (rng_.Chance(1, 2)) continue;
      load.set_first_piece(load.open_end());
      OpenRun(&load);
    }
  }

  void CheckComplete(size_t number) {
    const shard::KeyLoads& loads = node_.shards[number].key_loads();
    if (!findings_.Holds("each shard's load has ended", !loads.empty() && loads[0].ended())) return;
    findings_.Equal("the staged pieces", 0, loads[0].next_piece() - loads[0].first_piece());
    findings_.Holds("each shard has exactly its keys, in order",
                    shards_[number].received == absl::StrJoin(shards_[number].owned, ""));
  }

  Random& rng_;
  Findings& findings_;
  const Fault fault_ = static_cast<Fault>(
      rng_.Chance(1, 6) ? 0 : rng_.Between(1, static_cast<int>(Fault::kDuplicate)));
  bool struck_ = false;
  bool has_duplicate_ = false;
  uint64_t sorter_calls_ = 0;
  EventLoop loop_{rng_.Next()};
  ScriptedNode node_{loop_, 0, static_cast<uint16_t>(rng_.Between(1, 3))};
  KeyBuilds builds_{node_.context()};
  v1::KeySet set_;
  std::vector<Shard> shards_{node_.shards.size()};
  std::set<uint64_t> read_at_;  // the timestamps of the builds
};

}  // namespace

void TryKeyBuild(Random& rng, Findings& findings) {
  findings.Begin("unique-keys", "a build of unique keys");
  NodeKnobs knobs;
  knobs.thresholds = {{"key-piece-keys", 1 + rng.Below(3)},
                      {"key-run-bytes", shard::kPackedKeyBytes * (1 + rng.Below(4))},
                      {"direct-keys", 1 + rng.Below(2)}};
  RunThresholds tiny_pieces(knobs);
  ThresholdOverride* const of_run = std::exchange(threshold_override, &tiny_pieces);
  KeyBuildTrial(rng, findings).Run();
  threshold_override = of_run;
}

}  // namespace graphdb::sim::jobs
