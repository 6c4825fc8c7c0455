// Goal: after any loss in the target, the period of a backup contains only moments that can be
// restored. Method: a small target is damaged in every single way and in every pair of ways, and
// each moment of the period is then planned and read as a restore does it.
#include "core/cluster/backup/period.h"

#include <string>
#include <vector>

#include "core/cluster/backup/inventory.h"
#include "core/cluster/backup/piece_writer.h"
#include "core/cluster/backup/route.h"
#include "core/env/memory_object_store.h"
#include "gtest/gtest.h"

namespace graphdb::cluster::backup {
namespace {

// Full snapshots at 5 and 25, and the log from 1 to 40. Each piece has two parts.
class SmallBackup {
 public:
  SmallBackup() {
    state().set_running(true);
    state().mutable_settings()->set_keep_ms(1000);
    state().mutable_hold()->set_begin(1);
    AddFull(5);
    AddFull(25);
    for (const uint64_t to : {10, 20, 30, 40}) {
      *state().mutable_through() = Write(to == 10 ? 1 : to - 10, to).End();
    }
    UpdateNewest(&state());
  }

  v1::BackupState& state() { return *meta.mutable_backup(); }

  void AddFull(uint64_t at) {
    const Piece piece = Write(0, at);
    v1::FullBackup& full = *state().add_fulls();
    full.set_history(piece.history);
    *full.mutable_moment() = piece.End();
    full.set_chain(1);
    full.set_parts(2);
    UpdateNewest(&state());
  }

  static Piece PieceAt(uint64_t from, uint64_t to) {
    return {std::string(32, 'a'), Timestamp(1),  from == 0,
            Timestamp(from),      Timestamp(to), static_cast<int64_t>(to)};
  }

  void Check(bool verify) {
    Survey survey;
    for (const auto& [name, bytes] : store.objects) survey.Add({name, bytes.size()});
    InventoryOptions options;
    options.verify = verify;
    options.on_fault = [&survey](const Fault& fault) { survey.AddFault(fault); };
    ASSERT_TRUE(env::RunBlocking(TakeInventory(store, options), nullptr).ok());
    const auto loss = survey.Compare(state().fulls(), Timestamp(), PeriodOf(meta));
    if (loss.has_value()) RecordLoss(*loss, 0, &state());
  }

  std::string Period() const {
    const auto period = PeriodOf(meta);
    if (!period.has_value()) return "none";
    return std::to_string(period->first().timestamp()) + "-" +
           std::to_string(period->last().timestamp());
  }

  bool CanRestore(uint64_t at) {
    const Wish wish{.moment = NamedMoment{Timestamp(at)}, .history = ""};
    const absl::StatusOr<Route> route = env::RunBlocking(PlanRoute(store, wish), nullptr);
    if (!route.ok() || route->pieces.last().to.value() < at) return false;
    std::vector<Piece> pieces = route->pieces.logs;
    pieces.push_back(route->pieces.full);
    const InventoryOptions options;
    v1::BackupInventory found;
    return env::RunBlocking(VerifyPieces(store, options, pieces, &found), nullptr).ok() &&
           found.problem_count() == 0;
  }

  env::MemoryObjectStore store;
  v1::MetaStateView meta;

 private:
  Piece Write(uint64_t from, uint64_t to) {
    PieceWriter writer(store, nullptr, PieceAt(from, to), {.part_bytes = 1, .pause = nullptr});
    for (int part = 0; part < 2; ++part) {
      writer.data()->append("part");
      EXPECT_TRUE(env::RunBlocking(writer.Flush(), nullptr).ok());
    }
    EXPECT_TRUE(env::RunBlocking(writer.Finish({}), nullptr).ok());
    return PieceAt(from, to);
  }
};

TEST(PeriodTest, AWholeTargetHasNoLoss) {
  SmallBackup backup;
  backup.Check(true);
  EXPECT_EQ(backup.Period(), "5-40");
  EXPECT_EQ(backup.state().losses(), 0U);
}

TEST(PeriodTest, AListingAloneFindsWhatIsMissing) {
  struct Case {
    uint64_t from, to;
    uint32_t part;
    const char* period;
    bool has_base;
  };
  for (const Case& one : {Case{0, 5, 0, "25-40", true}, Case{0, 25, 0, "5-40", true},
                          Case{0, 25, 2, "5-20", false}, Case{10, 20, 0, "25-40", true},
                          Case{20, 30, 1, "25-25", false}, Case{30, 40, 0, "5-30", false}}) {
    SmallBackup backup;
    const std::string name = SmallBackup::PieceAt(one.from, one.to).ObjectName(one.part);
    SCOPED_TRACE(name);
    backup.store.objects.erase(name);
    backup.Check(false);
    backup.Check(false);
    EXPECT_EQ(backup.Period(), one.period);
    EXPECT_EQ(HasBase(backup.state()), one.has_base);
    EXPECT_EQ(backup.state().losses(), 1U);
    EXPECT_NE(backup.state().last_loss(), "");
  }
}

TEST(PeriodTest, EveryMomentOfThePeriodCanBeRestoredAfterAnyTwoFaults) {
  const SmallBackup whole;
  for (const auto& [damaged, unused] : whole.store.objects) {
    for (const auto& [removed, also_unused] : whole.store.objects) {
      SCOPED_TRACE(damaged + " and " + removed);
      SmallBackup backup = whole;
      backup.store.objects[damaged].back() ^= 1;
      backup.store.objects.erase(removed);
      backup.Check(true);
      backup.Check(false);  // It does not see the damage, and must not undo the finding.
      if (const auto period = PeriodOf(backup.meta)) {
        for (uint64_t at = period->first().timestamp(); at <= period->last().timestamp(); ++at) {
          ASSERT_TRUE(backup.CanRestore(at)) << at << " of " << backup.Period();
        }
      }
      if (HasBase(backup.state())) continue;
      backup.AddFull(45);
      EXPECT_EQ(backup.Period(), "45-45");
    }
  }
}

TEST(PeriodTest, ALostSnapshotIsNeverTheHorizonOfPruning) {
  SmallBackup backup;
  backup.store.objects.erase(SmallBackup::PieceAt(0, 25).ObjectName());
  backup.Check(false);
  backup.meta.mutable_past()->set_clock_ms(5000);
  EXPECT_EQ(HorizonOf(backup.meta)->moment().timestamp(), 5U);
  EXPECT_GT(backup.state().full_wanted(), 25U);
}

TEST(PeriodTest, DamageInAnotherHistoryIsNoLoss) {
  SmallBackup backup;
  Survey survey;
  for (const auto& [name, bytes] : backup.store.objects) survey.Add({name, bytes.size()});
  Piece foreign = SmallBackup::PieceAt(900, 1000);
  foreign.history = std::string(32, 'b');
  survey.AddFault({foreign, "it is damaged"});
  const auto period = PeriodOf(backup.meta);
  EXPECT_FALSE(survey.Compare(backup.state().fulls(), Timestamp(), period).has_value());
}

// Fails the calls whose numbers lie in a range.
class OutageStore final : public env::ObjectStore {
 public:
  OutageStore(env::ObjectStore& inner, int from, int to) : inner_(inner), from_(from), to_(to) {}
  bool encrypts() const override { return false; }
  Completion<absl::Status> Put(std::string name, std::string bytes) override {
    return inner_.Put(name, bytes);
  }
  Completion<absl::Status> Remove(std::string name) override { return inner_.Remove(name); }
  Completion<absl::StatusOr<std::string>> Get(std::string name) override {
    return OrFail(inner_.Get(name));
  }
  Completion<absl::StatusOr<env::ObjectPage>> List(std::string after) override {
    return OrFail(inner_.List(after));
  }

 private:
  template <typename T>
  Completion<T> OrFail(Completion<T> answer) {
    if (++calls_ < from_ || calls_ > to_) return answer;
    Completion<T> failed;
    failed.Resolve(absl::UnavailableError("down"));
    return failed;
  }

  env::ObjectStore& inner_;
  const int from_;
  const int to_;
  int calls_ = 0;
};

TEST(OutageTest, AVerificationOutlastsAnOutageAtAnyCallAndNeverCallsItDamage) {
  SmallBackup backup;
  backup.store.page_objects = 4;
  for (int from = 2; from <= 23; ++from) {  // 5 pages and 18 objects
    for (const bool ends : {true, false}) {
      OutageStore store(backup.store, from, ends ? from + 9 : 1000);
      Duration slept;
      InventoryOptions options;
      options.verify = true;
      options.retry = BlockingRetry([&slept](Duration pause) { slept = slept + pause; }, nullptr);
      const auto found = env::RunBlocking(TakeInventory(store, options), nullptr);
      if (ends) {
        ASSERT_TRUE(found.ok()) << from;
        EXPECT_EQ(found->pieces_verified(), 6U);
        EXPECT_EQ(found->problem_count(), 0U);
      } else {
        EXPECT_TRUE(absl::IsUnavailable(found.status())) << from;
        EXPECT_GE(slept.milliseconds(), 60'000);
      }
    }
  }
}

}  // namespace
}  // namespace graphdb::cluster::backup
