// Goal: the users and the history of a file survive its header and the restore marker, and decide
// what a restore accepts. Method: golden bytes, edited headers, and the rules of a restore.
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "core/migrate/restore_rules.h"
#include "core/snapshot/snapshot_chain.h"
#include "core/snapshot/snapshot_lines.h"
#include "core/storage/restore_marker.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::migrate {
namespace {

using Role = graph::UserRecord::Role;
using ::testing::HasSubstr;

constexpr char kHash[] =
    "$scrypt$ln=15,r=8,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

// `history` is one hex digit, and that of the cluster is c.
snapshot::SnapshotHeader HeaderOf(char history, uint64_t from, uint64_t to) {
  snapshot::SnapshotHeader header;
  header.cluster = std::string(32, 'c');
  header.snapshot_id = std::string(32, '1');
  header.delta = from != 0;
  header.from_seq = Timestamp(from);
  header.to_seq = Timestamp(to);
  header.history.id = std::string(32, history);
  return header;
}

snapshot::SnapshotHeader HeaderWithUsers() {
  snapshot::SnapshotHeader header = HeaderOf('d', 8, 9);
  header.history.parent = header.cluster;
  header.history.forked_at = Timestamp(7);
  header.users = {{"ann", Role::kAdmin, kHash}, {"bob", Role::kReader, ""}};
  return header;
}

std::string TextOf(const snapshot::SnapshotHeader& header) {
  std::string text;
  snapshot::AppendLine(&text, header);
  text.pop_back();
  return text;
}

FolderState FolderAfter(const snapshot::SnapshotHeader& header) {
  snapshot::SnapshotSummary file;
  file.header = header;
  return {.marker = MarkerAfterSnapshot({}, file)};
}

TEST(SnapshotUsersTest, TheHeaderHasItsGoldenText) {
  const std::string text = TextOf(HeaderWithUsers());
  EXPECT_EQ(text.substr(text.find("\"required_features\"")),
            R"("required_features":["delta","users"],"history":{)"
            R"("id":"dddddddddddddddddddddddddddddddd",)"
            R"("parent":"cccccccccccccccccccccccccccccccc","forked_at":7},"users":[)"
            R"({"name":"ann","role":"admin","password_hash":")" +
                std::string(kHash) + R"("},{"name":"bob","role":"reader","password_hash":null}]})");
  const absl::StatusOr<snapshot::SnapshotLine> line = snapshot::ParseLine(text);
  ASSERT_TRUE(line.ok()) << line.status();
  EXPECT_TRUE(std::get<snapshot::SnapshotHeader>(*line) == HeaderWithUsers());
}

TEST(SnapshotUsersTest, ADatabaseWithoutUsersRequiresNoFeature) {
  snapshot::SnapshotHeader header = HeaderOf('c', 0, 9);
  header.users.emplace();
  EXPECT_THAT(TextOf(header), HasSubstr(R"("required_features":[],)"));
  EXPECT_TRUE(std::get<snapshot::SnapshotHeader>(snapshot::ParseLine(TextOf(header)).value()) ==
              header);
}

TEST(SnapshotUsersTest, InvalidUsersAndHistoriesAreRefused) {
  const std::vector<std::vector<std::string>> edits = {
      {R"(,"users"])", "]", "no entry without the required feature"},
      {R"("users":[)", R"("others":[)", "field 'users' is missing"},
      {"\"admin\"", "\"root\"", "entry 1: field 'role'"},
      {"\"admin\"", "\"writer\"", "no user has the role admin"},
      {"\"bob\"", "\"ann\"", "entry 2: user name"},
      {"\"bob\"", "\"b b\"", "entry 2: user name"},
      {"ln=15", "ln=30", "entry 1: password_hash"},
      {"\"id\":\"d", "\"id\":\"x", "field 'history': field 'id'"}};
  for (const std::vector<std::string>& edit : edits) {
    const std::string text = absl::StrReplaceAll(TextOf(HeaderWithUsers()), {{edit[0], edit[1]}});
    EXPECT_THAT(std::string(snapshot::ParseLine(text).status().message()), HasSubstr(edit[2]));
  }
}

TEST(SnapshotUsersTest, TheMarkerHasItsGoldenBytes) {
  storage::RestoreMarker marker;
  marker.source_history = "d";
  marker.users = {{"a", Role::kAdmin, "h"}, {"b", Role::kReader, ""}};
  const std::string bytes = storage::EncodeRestoreMarker(marker);
  EXPECT_EQ(absl::BytesToHexString(bytes),
            "04010000" + std::string(84, '0') + "0164" + "02" + "0161030168" + "01620100");
  EXPECT_TRUE(storage::DecodeRestoreMarker(bytes).value() == marker);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(storage::DecodeRestoreMarker(bytes.substr(0, size)).ok()) << size;
  }
  EXPECT_EQ(storage::EncodeRestoreMarker(*FolderAfter(HeaderOf('c', 0, 9)).marker)[0], 1);
}

TEST(SnapshotUsersTest, ADeltaReplacesTheUsersOnlyIfItStatesThem) {
  FolderState folder = FolderAfter(HeaderOf('d', 0, 8));
  folder.marker->users = {{"old", Role::kAdmin, ""}};
  EXPECT_TRUE(UsersAfter(folder, HeaderWithUsers()) == *HeaderWithUsers().users);
  EXPECT_TRUE(UsersAfter(folder, HeaderOf('d', 8, 9)) == folder.marker->users);
}

TEST(SnapshotHistoryTest, FilesOfDifferentHistoriesAreNotCombined) {
  snapshot::SnapshotHeader earlier_release = HeaderOf('c', 0, 8);
  earlier_release.history = {};
  for (const snapshot::SnapshotHeader& full : {HeaderOf('c', 0, 8), earlier_release}) {
    const FolderState folder = FolderAfter(full);
    const snapshot::SnapshotHeader foreign = HeaderOf('d', 8, 9);
    EXPECT_TRUE(AdmitDelta(folder, HeaderOf('c', 8, 9)).ok());
    EXPECT_THAT(AdmitDelta(folder, foreign).ToString(), HasSubstr("belongs to history ddd"));
    EXPECT_FALSE(AdmitSnapshot(folder, HeaderOf('d', 0, 9), /*repair=*/true).ok());
    EXPECT_TRUE(snapshot::CheckSameHistory(HeaderOf('c', 8, 9), {full}).ok());
    EXPECT_FALSE(snapshot::CheckSameHistory(foreign, {foreign, full}).ok());
    EXPECT_TRUE(snapshot::CheckSameHistory(foreign, {full, foreign, HeaderOf('d', 0, 8)}).ok());
  }
  EXPECT_FALSE(AdmitDelta(FolderAfter(HeaderOf('d', 0, 8)), HeaderOf('c', 4, 5)).ok());
  EXPECT_FALSE(snapshot::CheckSameHistory(HeaderOf('d', 8, 9), {HeaderOf('c', 4, 8)}).ok());
}

}  // namespace
}  // namespace graphdb::migrate
