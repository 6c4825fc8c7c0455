// Goal: the format of a backup stays as it is, and a restore takes exactly the pieces that lead to
// its moment, or names the one that is missing.
#include "absl/strings/escaping.h"
#include "core/cluster/backup/inventory.h"
#include "core/cluster/backup/piece_writer.h"
#include "core/cluster/backup/route.h"
#include "core/env/memory_object_store.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::cluster::backup {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ArchiveTest : public ::testing::Test {
 protected:
  ArchiveTest() { store_.page_objects = 2; }

  // A full snapshot if `from` is 0.
  Piece Store(uint64_t from, uint64_t to, uint64_t chain = 1, char history = 'a') {
    Piece piece{
        std::string(32, history), Timestamp(chain), from == 0,
        Timestamp(from),          Timestamp(to),    clock_ms_ + static_cast<int64_t>(to * 1000)};
    PieceWriter writer(store_, nullptr, piece, {.part_bytes = 1, .pause = nullptr});
    writer.data()->append("part");
    EXPECT_TRUE(env::RunBlocking(writer.Flush(), nullptr).ok());
    EXPECT_TRUE(env::RunBlocking(writer.Finish({}), nullptr).ok());
    return piece;
  }

  // The ends of the pieces, or the error.
  std::string RouteTo(uint64_t at, const std::string& history = "") {
    Wish wish{.moment = std::nullopt, .history = history};
    if (at != 0) wish.moment = NamedMoment{Timestamp(at)};
    const absl::StatusOr<Route> route = env::RunBlocking(PlanRoute(store_, wish), nullptr);
    if (!route.ok()) return route.status().ToString();
    std::string text = std::to_string(route->pieces.full.to.value());
    for (const Piece& log : route->pieces.logs) text += " " + std::to_string(log.to.value());
    return text;
  }

  v1::BackupInventory Verify() {
    return env::RunBlocking(TakeInventory(store_, {.verify = true}), nullptr).value();
  }

  env::MemoryObjectStore store_;
  int64_t clock_ms_ = 0;
};

TEST_F(ArchiveTest, NamesAndObjectsOfFormatOneStayReadable) {
  const std::string name = Store(10, 20).ObjectName(1);
  EXPECT_EQ(name, std::string(32, 'a') +
                      "/00000000000000000001/log-00000000000000000010-"
                      "00000000000000000020-20000.00000001");
  EXPECT_EQ(ParseObjectName(name).value_or(PieceObject()).piece.to, Timestamp(20));
  EXPECT_EQ(
      DecodeObject(absl::HexStringToBytes("47444250494543450128b52ffd2404210000706172745a8387b9"))
          .value_or(""),
      "part")
      << absl::BytesToHexString(store_.objects[name]);
  std::string later = store_.objects[name];
  ++later[8];
  EXPECT_TRUE(absl::IsFailedPrecondition(DecodeObject(later).status()));
}

TEST_F(ArchiveTest, ARouteBeginsAtTheLastFullSnapshotBeforeItsMoment) {
  Store(0, 5);
  Store(1, 10);
  Store(10, 20);
  Store(10, 25);  // by the next leader
  Store(0, 22);
  Store(25, 30);
  EXPECT_EQ(RouteTo(5), "5");
  EXPECT_EQ(RouteTo(21), "5 10 25");
  EXPECT_EQ(RouteTo(0), "22 25 30");
  EXPECT_THAT(RouteTo(4), HasSubstr("FAILED_PRECONDITION"));
  EXPECT_THAT(RouteTo(31), HasSubstr("FAILED_PRECONDITION"));
  EXPECT_EQ(Verify().problem_count(), 0U);
}

TEST_F(ArchiveTest, AFailedPieceLosesItsPartsOnlyIfItHasNoManifest) {
  for (const bool finished : {false, true}) {
    PieceWriter writer(store_, nullptr,
                       {std::string(32, 'a'), Timestamp(1), true, {}, Timestamp(5)},
                       {.part_bytes = 1, .pause = nullptr});
    writer.data()->append("part");
    EXPECT_TRUE(env::RunBlocking(writer.Flush(), nullptr).ok());
    EXPECT_TRUE(!finished || env::RunBlocking(writer.Finish({}), nullptr).ok());
    EXPECT_TRUE(env::RunBlocking(writer.Discard(), nullptr).ok());
    EXPECT_EQ(store_.objects.size(), finished ? 2U : 0U);
  }
}

TEST_F(ArchiveTest, ATimeIsFoundAfterTheClockWasSetBack) {
  clock_ms_ = 3'600'000;
  Store(0, 5);
  clock_ms_ = 0;
  Store(1, 10);
  Store(10, 20);
  const Wish wish{.moment = NamedMoment{Timestamp(), 15'000}, .history = ""};
  EXPECT_EQ(env::RunBlocking(PlanRoute(store_, wish), nullptr).value_or(Route()).at, Timestamp(10));
}

TEST_F(ArchiveTest, AMissingPieceIsNamed) {
  Store(0, 5);
  Store(1, 10);
  const Piece lost = Store(10, 20);
  Store(20, 30);
  store_.objects.erase(lost.ObjectName());
  EXPECT_EQ(RouteTo(10), "5 10");
  EXPECT_THAT(RouteTo(30), HasSubstr("the log from timestamp 10 to 20"));
  EXPECT_THAT(RouteTo(0), HasSubstr("the log from timestamp 10 to 20"));
  EXPECT_THAT(Verify().problems(), ElementsAre(HasSubstr("the log from timestamp 10 to 20")));
}

TEST_F(ArchiveTest, ChainsAndHistoriesAreNeverMixed) {
  Store(0, 5);
  Store(5, 10, /*chain=*/5);
  EXPECT_THAT(RouteTo(10), HasSubstr("FAILED_PRECONDITION"));
  Store(0, 4, 1, 'b');
  EXPECT_THAT(RouteTo(0), HasSubstr("--history"));
  EXPECT_EQ(RouteTo(0, std::string(32, 'b')), "4");
}

// The names are those of the format, and "moved" alone is what earlier releases wrote.
TEST_F(ArchiveTest, VerifyNamesTheHolesAtAMigrationUntilTheyArePruned) {
  const Piece full = Store(0, 5);
  const Piece log = Store(1, 10);
  const auto note = [&](const std::string& name) {
    store_.objects[full.history + "/" + name] = EncodeObject("");
  };
  note("moved-00000000000000000010");
  EXPECT_THAT(Verify().holes(), ElementsAre(HasSubstr("stops at timestamp 10 ")));
  note("switched-00000000000000000010");
  EXPECT_THAT(Verify().holes(), ElementsAre());
  Store(0, 25, /*chain=*/20);
  note("late-00000000000000000020");
  note("forced-00000000000000000015");
  EXPECT_THAT(Verify().holes(),
              ElementsAre(HasSubstr("--arbiter-lost"), HasSubstr("timestamp 20 ")));
  EXPECT_EQ(Verify().problem_count(), 0u);
  store_.objects.erase(full.ObjectName());
  store_.objects.erase(log.ObjectName());
  EXPECT_THAT(Verify().holes(), ElementsAre());
}

TEST(NotesTest, TheStateKeepsTheNewestOnesAndARepeatedEditChangesNothing) {
  v1::BackupState state;
  const auto record_all = [&state] {
    for (uint64_t at = kNotesMax + 2; at > 0; --at) {
      RecordNote(MakeNote(v1::BackupNote::ENDS_EARLY, "h", Timestamp(at)), &state);
    }
    return state.SerializeAsString();
  };
  const std::string first = record_all();
  EXPECT_EQ(record_all(), first);
  ASSERT_EQ(state.notes_size(), kNotesMax);
  EXPECT_EQ(state.notes(0).timestamp(), 3u);
}

TEST_F(ArchiveTest, VerifyNamesADamagedPartAndAForeignManifest) {
  const Piece full = Store(0, 5);
  const Piece log = Store(1, 10);
  store_.objects[full.ObjectName(1)] = EncodeObject("other");
  store_.objects[log.ObjectName()] = store_.objects[full.ObjectName()];
  EXPECT_THAT(Verify().problems(),
              ElementsAre(HasSubstr(full.ObjectName(1)), HasSubstr("does not belong here")));
}

}  // namespace
}  // namespace graphdb::cluster::backup
