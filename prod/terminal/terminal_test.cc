// Checks escaping on each class of control character, and progress lines at chosen times.
#include <sstream>

#include "core/base/escape.h"
#include "gtest/gtest.h"
#include "prod/terminal/progress.h"

namespace graphdb::terminal {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(EscapeTest, ControlCharactersBecomeVisible) {
  EXPECT_EQ(EscapeControl("a\x1b[2J\n\r\t\x7f"), "a\\u001b[2J\\n\\r\\t\\u007f");
  EXPECT_EQ(EscapeControl(std::string(1, '\0')), "\\u0000");
  EXPECT_EQ(EscapeControl("\xc2\x9b|\xe2\x80\xa8|\x9b|\xe2\x80"),
            "\\u009b|\\u2028|\\x9b|\\xe2\\x80");
}

TEST(EscapeTest, OrdinaryAndEscapedTextIsUnchanged) {
  EXPECT_EQ(EscapeControl("Zoë 東京 \\n"), "Zoë 東京 \\n");
}

TEST(ProgressTest, ShowsCountRateAndRemainingTime) {
  std::ostringstream out;
  const Progress::Clock::time_point start;
  {
    Progress progress("Restoring", "records", &out, start);
    progress.UpdateAt(start + milliseconds(10), 1, 0.0);
    EXPECT_EQ(out.str(), "") << "a short command shows nothing";
    progress.UpdateAt(start + seconds(30), 600, 0.25);
    progress.UpdateAt(start + seconds(30), 601, 0.25);
    EXPECT_EQ(out.str(), "\r\x1b[KRestoring: 600 records, 25%, 20 records/s, 1m30s left");
    out.str("");
  }
  EXPECT_EQ(out.str(), "\r\x1b[K");
}

TEST(ProgressTest, OmitsTheEstimateWithoutAFraction) {
  std::ostringstream out;
  const Progress::Clock::time_point start;
  Progress progress("Exporting", "bytes", &out, start);
  progress.UpdateAt(start + seconds(2), 3 << 20, std::nullopt);
  EXPECT_EQ(out.str(), "\r\x1b[KExporting: 3.0 MiB, 1.5 MiB/s");
}

}  // namespace
}  // namespace graphdb::terminal
