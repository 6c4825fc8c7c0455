// The byte-level path must agree with the general one. Random elements and damaged copies of them
// go through both, and the results are compared.
#include "core/snapshot/snapshot_record.h"

#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/graph/codec.h"
#include "core/graph/element_digest.h"
#include "core/graph/random_element.h"
#include "core/snapshot/snapshot_reader.h"
#include "core/storage/keys.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "rapidcheck/gtest.h"

namespace graphdb::snapshot {
namespace {

using ::testing::HasSubstr;

// What the general code makes of one element.
struct Expected {
  std::string key;
  std::string record;
  Timestamp ts;
  std::string line;  // with its LF
  storage::GraphDigest digest;
};

Expected Of(const NodeLine& line) {
  Expected out{storage::NodeKey(line.node.id), graph::EncodeNode(line.node), line.ts, {}, {}};
  AppendLine(&out.line, line);
  out.digest.AddNode(graph::kDefaultDigestKey, line.node, line.ts);
  return out;
}

Expected Of(const EdgeLine& line) {
  const graph::Relationship& r = line.relationship;
  Expected out{
      storage::OutKey(r), graph::EncodeRelationshipProperties(r.properties), line.ts, {}, {}};
  AppendLine(&out.line, line);
  out.digest.AddRelationship(graph::kDefaultDigestKey, r, line.ts);
  return out;
}

// Of any width, so that both forms of a number occur.
uint64_t RandomId(Random* rng) { return (rng->Next() >> rng->Below(64)) | 1; }

Expected RandomElement(Random* rng) {
  const graph::Node node = graph::RandomNode(rng, ElementId(RandomId(rng)));
  const Timestamp ts(RandomId(rng));
  if (rng->Below(2) == 0) return Of(NodeLine{node, ts, Epoch(1)});
  const graph::Relationship r{RelationshipId(RandomId(rng)), std::string(1 + rng->Below(200), 'T'),
                              node.id, ElementId(RandomId(rng)), node.properties};
  return Of(EdgeLine{r, ts, Epoch(1)});
}

// Returns what is wrong with the fast parser's answer to `line`, or nothing.
std::string Disagreement(absl::string_view line, bool must_accept) {
  std::string bytes = "before";
  RecordShape shape;
  if (!ParseRecordLine(line, &bytes, &shape)) {
    return must_accept || bytes != "before" ? absl::StrCat("declined ", line) : "";
  }
  const absl::StatusOr<SnapshotLine> parsed = ParseLine(line);
  if (!parsed.ok()) return absl::StrCat("accepted ", line);
  const auto* const node = std::get_if<NodeLine>(&*parsed);
  const Expected expected = node != nullptr ? Of(*node) : Of(std::get<EdgeLine>(*parsed));
  const bool same = bytes == absl::StrCat("before", expected.key, expected.record) &&
                    shape.timestamp == expected.ts && shape.key_bytes == expected.key.size() &&
                    shape.record_bytes == expected.record.size();
  return same ? "" : absl::StrCat("misread ", line);
}

std::string Mutated(Random* rng, std::string text) {
  constexpr absl::string_view kBytes =
      "0123456789-+.eE\"\\,:[]{}u$ibf \x01\x02\x04\x06\x7f\xc3\xa4\xff";
  const size_t at = rng->Below(text.size());
  const size_t removed = rng->Below(2);
  return text.replace(at, removed, rng->Below(2), kBytes[rng->Below(kBytes.size())]);
}

RC_GTEST_PROP(SnapshotRecordProperty, LinesAndDigestsEqualThoseOfDecodedElements, (uint64_t seed)) {
  Random rng(seed);
  const Expected expected = RandomElement(&rng);
  const SnapshotRecord record{expected.key, expected.ts, expected.record};
  std::string text;
  RC_ASSERT(AppendRecordLine(&text, record, Epoch(1)).ok());
  RC_ASSERT(text == expected.line);
  RecordTally tally;
  tally.Add(record);
  RC_ASSERT(tally.digest() == expected.digest);
  text.pop_back();
  RC_ASSERT(Disagreement(text, false) == "");
  for (int i = 0; i < 300; ++i) RC_ASSERT(Disagreement(Mutated(&rng, text), false) == "");
}

RC_GTEST_PROP(SnapshotRecordProperty, ADamagedRecordIsWrittenOnlyIfItIsValid, (uint64_t seed)) {
  Random rng(seed);
  const graph::Node node = graph::RandomNode(&rng, ElementId(1));
  for (int i = 0; i < 300; ++i) {
    const std::string bytes = Mutated(&rng, graph::EncodeNode(node));
    const absl::StatusOr<graph::Node> decoded = graph::DecodeNode(node.id, bytes);
    const bool valid = decoded.ok() && graph::ValidateNode(*decoded).ok();
    std::string text;
    const absl::Status status =
        AppendRecordLine(&text, {storage::NodeKey(node.id), Timestamp(1), bytes}, Epoch(1));
    RC_ASSERT(status.ok() == valid);
    RC_ASSERT(text == (valid ? Of(NodeLine{*decoded, Timestamp(1), Epoch(1)}).line : ""));
  }
}

std::string LineWith(absl::string_view value) {
  return absl::StrCat(R"({"r":"n","id":1,"v":[1,7,0],"l":["A","B"],"p":{"x":)", value, "}}");
}

TEST(SnapshotRecordTest, TheFastParserTakesCommonValuesAndNoOtherSpelling) {
  std::string many = "[0";
  for (int i = 0; i < 200; ++i) many += ",true";
  for (const std::string& value : std::vector<std::string>{
           "0", "-9007199254740992", R"({"$i":"-9223372036854775808"})", "-0.0", "1e+300", "2.5",
           "false", "\"Z\xc3\xa4h\"", R"("a\"\\\n\u001f")", R"({"$b":"AP8="})", "[]", many + "]"}) {
    EXPECT_EQ(Disagreement(LineWith(value), true), "");
  }
  for (const char* value : {"-0",
                            "01",
                            "1.",
                            "1.50",
                            "1E5",
                            "nan",
                            "inf",
                            "1e999",
                            "9007199254740993",
                            R"({"$i":"5"})",
                            R"({"$i":"9223372036854775808"})",
                            R"({"$i":"28446744073709551616"})",
                            R"("\u0041")",
                            R"("\/")",
                            R"("\u000a")",
                            "\"\xff\"",
                            "\"\t\"",
                            R"({"$b":"AP8"})",
                            "[[1]]",
                            "[1,]",
                            "null",
                            R"(1,"x":2)"}) {
    std::string bytes;
    RecordShape shape;
    EXPECT_FALSE(ParseRecordLine(LineWith(value), &bytes, &shape)) << value;
  }
}

TEST(SnapshotRecordTest, ALineLongerThanThePrintersBufferIsComplete) {
  for (size_t size = (16 << 10) - 120; size < (16 << 10) + 10; ++size) {
    const graph::Node node{ElementId(1),
                           {},
                           {{"a", graph::Value::String(std::string(size, 'x'))},
                            {"b", graph::Value::Integer(-123456789012345)}}};
    const Expected expected = Of(NodeLine{node, Timestamp(1), Epoch(1)});
    std::string text;
    ASSERT_TRUE(
        AppendRecordLine(&text, {expected.key, expected.ts, expected.record}, Epoch(1)).ok());
    ASSERT_EQ(text, expected.line);
  }
}

std::string Golden() {
  std::ifstream in("core/snapshot/testdata/golden.gsnap.jsonl", std::ios::binary);
  return std::string(std::istreambuf_iterator<char>(in), {});
}

absl::StatusOr<SnapshotSummary> Read(absl::string_view file, size_t piece_bytes = 1 << 20) {
  SnapshotSink sink;
  SnapshotReader reader(&sink);
  for (size_t at = 0; at < file.size(); at += piece_bytes)
    reader.Feed(file.substr(at, piece_bytes)).IgnoreError();
  return reader.Finish();
}

TEST(SnapshotTextFormsTest, AFileSavedByAnEditorHasTheSameDigestAndChecksum) {
  const std::string file = Golden();
  const SnapshotSummary expected = Read(file).value();
  const std::string crlf = absl::StrReplaceAll(file, {{"\n", "\r\n"}});
  for (const std::string& form : {crlf, "\xef\xbb\xbf" + crlf + "\r\n", "\n" + file + "\n \n\t",
                                  file.substr(0, file.size() - 1), crlf.substr(0, crlf.size() - 1),
                                  absl::StrReplaceAll(file, {{"\n", " \n\n"}})}) {
    for (const size_t piece_bytes : {size_t{1}, form.size()}) {
      const absl::StatusOr<SnapshotSummary> summary = Read(form, piece_bytes);
      ASSERT_TRUE(summary.ok()) << summary.status();
      EXPECT_EQ(summary->digest, expected.digest);
      EXPECT_EQ(summary->file_sha256, expected.file_sha256);
    }
  }
  EXPECT_THAT(Read("\n\n" + file + "x").status().ToString(), HasSubstr("line 14: what follows"));
}

TEST(SnapshotTextFormsTest, AnUnreadableFormIsNamed) {
  std::string utf16;
  for (const char c : Golden()) utf16 += {c, '\0'};
  const std::pair<std::string, const char*> cases[] = {
      {"\xff\xfe" + utf16, "encoded as UTF-16; convert it with 'iconv -f UTF-16 -t UTF-8'"},
      {utf16, "-f UTF-16LE"},
      {'\0' + utf16, "-f UTF-16BE"},
      {absl::StrReplaceAll(Golden(), {{"\n", "\r"}}), "the lines end in CR alone"},
      {"PK\x03\x04....\n", "a zip archive"},
      {"BZh91AY", "compressed with bzip2"},
      {std::string(257, '\0') + "ustar", "a tar archive"},
      {"{\n  \"r\": \"hdr\"\n}\n", "an indented JSON document"},
      {std::string(kSnapshotLineBytesMax + 1, '\0'), "binary data"}};
  for (const auto& [file, cause] : cases) {
    const absl::Status status = Read(file).status();
    EXPECT_TRUE(absl::IsDataLoss(status)) << cause;
    EXPECT_THAT(std::string(status.message()), HasSubstr(cause));
  }
}

}  // namespace
}  // namespace graphdb::snapshot
