// The format of a recording: its exact text, the forms that editors give it, and its errors.
#include "sim/serve/recording_file.h"

#include <string>

#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::sim {
namespace {

constexpr char kGolden[] = R"(graphdb-recording 1
seed 7
faults harsh
clock 1700000000000
address 127.0.0.1:7687
mutant none
10 00000000000000a1 open 1
10 00000000000000a2 data 1 YGCwFw==
20 00000000000000a3 close 1
60000020 00000000000000a4 tick
60000021 ffffffffffffffff end
)";

std::string Rewritten(const std::string& text) {
  const absl::StatusOr<ServeRecording> recording = ParseRecording(text, "f");
  if (!recording.ok()) return std::string(recording.status().message());
  std::string out = RecordingHeader(recording->settings);
  for (const RecordedInput& input : recording->inputs) out += RecordingLine(input);
  return out;
}

TEST(RecordingFileTest, VersionOneIsReadAndWritten) {
  EXPECT_EQ(Rewritten(kGolden), kGolden);
  const ServeRecording recording = ParseRecording(kGolden, "f").value();
  EXPECT_EQ(recording.settings.faults, FaultLevel::kHarsh);
  EXPECT_EQ(recording.inputs.at(1).input.bytes, "\x60\x60\xb0\x17");
  EXPECT_EQ(recording.inputs.at(2).at, Duration::Microseconds(20));
}

TEST(RecordingFileTest, TheCheckOfStatementsHasALineOnlyIfItIsOn) {
  const std::string text =
      absl::StrReplaceAll(kGolden, {{"none\n", "none\ncheck-constraints statement\n"}});
  EXPECT_EQ(Rewritten(text), text);
  EXPECT_EQ(Rewritten(absl::StrReplaceAll(text, {{"statement", "commit"}})), kGolden);
  EXPECT_THAT(Rewritten(absl::StrReplaceAll(text, {{"statement", "never"}})),
              testing::StartsWith("f:7: expected commit or statement"));
}

TEST(RecordingFileTest, LineEndsCommentsAndByteOrderMarkMakeNoDifference) {
  const std::string saved = absl::StrReplaceAll(kGolden, {{"\n", " \r\n\r\n# note\r\n"}});
  EXPECT_EQ(Rewritten("\xef\xbb\xbf" + saved), kGolden);
}

TEST(RecordingFileTest, AnErrorNamesTheLineAndTheCause) {
  const struct {
    const char* from;
    std::string to;
    const char* error;
  } cases[] = {
      {kGolden, "", "f:1: expected a UTF-8 file written by"},
      {"recording 1", "recording 2", "f:1: expected format version 1, but found '2'"},
      {"seed 7", "seed -7", "f:2: expected a seed"},
      {"seed 7", "seed 7 8", "f:2: expected no further word"},
      {"harsh", "\x1b[2J", "f:3: expected none, mild or harsh, but found '\\u001b[2J'"},
      {"clock", "watch", "f:4: expected 'clock'"},
      {"mutant none", "mutant x", "f:6: expected none or the ID"},
      {"open 1", "open 2", "f:7: expected the next connection"},
      {"a1 ", " ", "f:7: expected a trace hash"},
      {"data 1", "data 2", "f:8: expected the number of a connection"},
      {"YGCw", "YG!w", "f:8: expected 1 to 65536 bytes in Base64"},
      {"YGCw", std::string(87384, 'A'), "f:8: expected 1 to 65536 bytes"},
      {"\n20 ", "\n9 ", "f:9: expected a time from 10 to"},
      {"close", "shut", "f:9: expected open, data"},
      {"60000020", "60000021", "f:10: expected a time from 20 to 60000020"},
      {"tick", "end", "f:11: expected nothing after 'end'"},
  };
  for (const auto& [from, to, error] : cases) {
    EXPECT_THAT(Rewritten(absl::StrReplaceAll(kGolden, {{from, to}})), testing::StartsWith(error));
  }
}

}  // namespace
}  // namespace graphdb::sim
