// A served run keeps its promises to concurrent drivers under all its faults, and its inputs replay
// it. The drivers are those of sim/bolt, and the history checker judges what they were told.
#include "sim/serve/served_run.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/bolt/framing.h"
#include "core/bolt/packstream.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/bolt/exchange.h"
#include "sim/check/list_append.h"
#include "sim/model/batches.h"
#include "sim/serve/recording_file.h"

namespace graphdb::sim {
namespace {

constexpr bolt::Version kSpoken{5, 8};
constexpr Duration kPace = Duration::Microseconds(700);
constexpr Duration kPatience = Duration::Seconds(600);

// Opens a connection for each transaction.
class Application {
 public:
  explicit Application(const ServeSettings& settings)
      : random_(settings.seed),
        run_(settings,
             {.write = [this](uint64_t id, const std::string& bytes) { OnBytes(id, bytes); },
              .close = [this](uint64_t id) { closed_.insert(id); },
              .log = [](const std::string&) {}}) {
    run_.Start();
  }

  void Play(uint64_t transactions) {
    bolt::Packer create;
    bolt::Packer pull;
    create.Structure(0x10, 3).String("UNWIND range(1, 6) AS i CREATE (n) RETURN id(n)");
    pull.Structure(0x3f, 1).Map(1).String("n").Integer(-1);
    Begin({{"RUN", create.Map(0).Map(0).bytes()}, {"PULL", pull.bytes(), -1, 0}}, {});
    while ((opened_ < transactions || !open_.empty()) && !run_.ended()) {
      ASSERT_LT(run_.now(), kPatience);
      if (opened_ < transactions && open_.size() < 3 && !keys_.empty()) BeginAppends();
      run_.AdvanceTo(run_.now() + kPace);
      for (auto it = open_.begin(); it != open_.end();) {
        it = Continue(it->first, it->second) ? std::next(it) : open_.erase(it);
      }
    }
    Take({ServeInput::Kind::kEnd});
    std::stable_sort(history_.begin(), history_.end(),
                     [](const Op& a, const Op& b) { return a.invoked < b.invoked; });
  }

  ServedRun& run() { return run_; }
  const History& history() const { return history_; }
  const std::vector<RecordedInput>& inputs() const { return inputs_; }

 private:
  struct Transaction {
    BoltExchange exchange;
    v1::BatchRequest batch;
    Duration invoked;
  };

  void Take(const ServeInput& input) {
    inputs_.push_back({run_.now(), run_.trace_hash(), input});
    run_.Take(input);
  }

  void BeginAppends() {
    v1::BatchRequest batch;
    for (int64_t n = random_.Between(1, 2); n > 0; --n) {
      AddAppend(&batch, keys_[random_.Below(keys_.size())], "l", ++items_);
    }
    Begin(DrawBoltScript(batch, /*write=*/true, Duration::Seconds(10), random_), batch);
  }

  void Begin(const BoltScript& steps, const v1::BatchRequest& batch) {
    Take({ServeInput::Kind::kOpen, ++opened_});
    Take({ServeInput::Kind::kData, opened_, BoltHandshake(kSpoken)});
    BoltScript script = LoginScript(kSpoken, "");
    script.insert(script.end(), steps.begin(), steps.end());
    open_.emplace(opened_, Transaction{BoltExchange(script), batch, run_.now()});
  }

  void OnBytes(uint64_t id, absl::string_view bytes) {
    while (open_.contains(id) && !bytes.empty()) {
      open_.at(id).exchange.Receive(bolt::Dechunker().Take(&bytes).value().value());
    }
  }

  bool Continue(uint64_t id, Transaction& transaction) {
    if (!transaction.exchange.done() && !closed_.contains(id)) {
      const std::string bytes = transaction.exchange.TakeOutput(random_);
      if (!bytes.empty()) Take({ServeInput::Kind::kData, id, bytes});
      return true;
    }
    Take({ServeInput::Kind::kClose, id});
    BoltResult result = transaction.exchange.result();
    EXPECT_EQ(result.protocol_error, "");
    if (keys_.empty()) keys_ = result.lists[0];
    Op op{static_cast<uint32_t>(id), transaction.invoked, run_.now(), result.outcome, {}};
    for (int i = 0; i < transaction.batch.ops_size(); ++i) {
      const auto& append = transaction.batch.ops(i).append_to_list();
      op.mops.push_back({Mop::Kind::kReadList, append.id(), {}, {}, result.lists[i]});
      op.mops.push_back({Mop::Kind::kAppend, append.id(), append.item().int_value(), {}, {}});
    }
    history_.push_back(op);
    return false;
  }

  Random random_;
  uint64_t opened_ = 0;
  int64_t items_ = 0;
  std::vector<int64_t> keys_;
  std::map<uint64_t, Transaction> open_;
  std::set<uint64_t> closed_;
  History history_;
  std::vector<RecordedInput> inputs_;
  ServedRun run_;
};

ServeSettings Settings(uint64_t seed, FaultLevel level, const std::string& mutant = "") {
  return {seed, level, 1'800'000'000'000, "localhost:7687", mutant};
}

// Returns what an oracle has found.
std::string Judge(Application& application) {
  const MaybeViolation anomaly = CheckListAppend(application.history());
  return application.run().Finish().message + (anomaly ? anomaly->message : "");
}

TEST(ServedRunTest, DriversSeeStrictSerializabilityUnderEveryFault) {
  std::string summaries;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    Application application(Settings(seed, FaultLevel::kHarsh));
    application.Play(200);
    EXPECT_EQ(Judge(application), "");
    const auto committed = [](const Op& op) { return op.outcome == Outcome::kOk; };
    EXPECT_GE(std::ranges::count_if(application.history(), committed), 40);
    summaries += application.run().Summary();
  }
  for (int kind = 0; kind <= static_cast<int>(CommitFault::kPowerLoss); ++kind) {
    EXPECT_THAT(summaries, testing::HasSubstr(CommitFaultName(static_cast<CommitFault>(kind))));
  }
}

TEST(ServedRunTest, FaultsHitCommitsWhoseOutcomeTheSessionMustSettle) {
  std::string found;
  for (uint64_t seed = 1; seed <= 20 && found.empty(); ++seed) {
    Application application(Settings(seed, FaultLevel::kHarsh, "bolt.settles-commit"));
    application.Play(200);
    found = Judge(application);
  }
  EXPECT_NE(found, "");
}

TEST(ServedRunTest, WithoutFaultsNoOutcomeIsUnknown) {
  Application application(Settings(1, FaultLevel::kNone));
  application.Play(60);
  EXPECT_EQ(Judge(application), "");
  EXPECT_THAT(application.run().Summary(), testing::HasSubstr("faults: none"));
  for (const Op& op : application.history()) EXPECT_NE(op.outcome, Outcome::kInfo);
}

TEST(ServedRunTest, TheInputsReplayTheRunAtAnyPace) {
  const ServeSettings settings = Settings(3, FaultLevel::kHarsh);
  std::optional<Application> application(settings);
  application->Play(100);
  const uint64_t trace = application->run().Finish().trace_hash;
  const std::vector<RecordedInput> inputs = application->inputs();
  application.reset();

  Application replay(settings);
  for (const RecordedInput& recorded : inputs) {
    replay.run().AdvanceTo(recorded.at);
    ASSERT_EQ(replay.run().trace_hash(), recorded.trace);
    replay.run().Take(recorded.input);
  }
  EXPECT_EQ(replay.run().Finish().trace_hash, trace);
}

TEST(FaultDeckTest, EveryKindComesEarlyAndNeverTwoInARow) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    const bool harsh = seed % 2 == 0;
    FaultDeck deck(seed, harsh ? FaultLevel::kHarsh : FaultLevel::kMild);
    std::set<CommitFault> kinds;
    std::optional<CommitFault> previous;
    for (int commit = 0; commit < (harsh ? 24 : 40); ++commit) {
      const std::optional<CommitFault> fault = deck.Deal(/*calm=*/true);
      EXPECT_FALSE(std::exchange(previous, fault).has_value() && fault.has_value());
      if (fault.has_value()) kinds.insert(*fault);
    }
    EXPECT_EQ(kinds.size(), harsh ? 6u : 4u) << seed;
  }
}

}  // namespace
}  // namespace graphdb::sim
