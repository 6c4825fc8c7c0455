#include "sim/serve/recording_file.h"

#include <array>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/escape.h"
#include "core/base/status_macros.h"
#include "sim/env/trace_hash.h"
#include "sim/mutants/known_mutants.h"

namespace graphdb::sim {
namespace {

using InputKind = ServeInput::Kind;

constexpr absl::string_view kMagic = "graphdb-recording";
constexpr absl::string_view kFormatVersion = "1";
constexpr absl::string_view kNoMutant = "none";
constexpr std::array<absl::string_view, 3> kLevelNames = {"none", "mild", "harsh"};
constexpr std::array<absl::string_view, 5> kInputNames = {"open", "data", "close", "tick", "end"};
constexpr uint64_t kClockMsMax = 253'402'300'799'000;  // the end of the year 9999
constexpr size_t kQuotedBytesMax = 40;
constexpr size_t kHashDigits = 16;

bool HasConnection(InputKind kind) { return kind != InputKind::kTick && kind != InputKind::kEnd; }

uint64_t Microseconds(Duration time) { return static_cast<uint64_t>(time.nanoseconds() / 1000); }

// Reads the words of one line after another. Blank lines and comments are skipped.
class WordReader {
 public:
  WordReader(absl::string_view text, absl::string_view file)
      : rest_(absl::StripPrefix(text, "\xef\xbb\xbf")), file_(file) {}

  bool NextLine() {
    do {
      ++number_;
      line_ = {};
      if (rest_.empty()) return false;
      line_ = absl::StripAsciiWhitespace(Cut(&rest_, "\n"));
    } while (line_.empty() || line_.front() == '#');
    return true;
  }

  absl::string_view Word() {
    line_ = absl::StripLeadingAsciiWhitespace(line_);
    return word_ = Cut(&line_, " \t");
  }

  absl::StatusOr<uint64_t> Number(absl::string_view what, uint64_t min, uint64_t max) {
    uint64_t value = 0;
    if (absl::SimpleAtoi(Word(), &value) && value >= min && value <= max) return value;
    return Error(absl::StrCat(what, " from ", min, " to ", max));
  }

  // Ends the present line, and requires the next one to begin with `key`.
  absl::Status Key(absl::string_view key) {
    GRAPHDB_RETURN_IF_ERROR(EndOfLine());
    NextLine();
    return Word() == key ? absl::OkStatus() : Error(absl::StrCat("'", key, "'"));
  }

  absl::Status EndOfLine() { return Word().empty() ? absl::OkStatus() : Error("no further word"); }

  // About the word that was read last.
  absl::Status Error(absl::string_view expected) const {
    const std::string quoted = absl::StrCat("'", EscapeControl(word_.substr(0, kQuotedBytesMax)),
                                            word_.size() > kQuotedBytesMax ? "...'" : "'");
    return absl::InvalidArgumentError(absl::StrCat(EscapeControl(file_), ":", number_,
                                                   ": expected ", expected, ", but found ",
                                                   word_.empty() ? "nothing" : quoted));
  }

  // Whether the next line begins with `key`.
  bool IsNext(absl::string_view key) const {
    WordReader ahead = *this;
    return ahead.NextLine() && ahead.Word() == key;
  }

  size_t number() const { return number_; }

 private:
  static absl::string_view Cut(absl::string_view* text, absl::string_view separators) {
    const absl::string_view head = text->substr(0, text->find_first_of(separators));
    *text = absl::ClippedSubstr(*text, head.size() + 1);
    return head;
  }

  absl::string_view rest_;
  const absl::string_view file_;
  absl::string_view line_;
  absl::string_view word_;
  size_t number_ = 0;
};

absl::Status ReadSettings(WordReader& in, ServeSettings* settings) {
  if (!in.Key(kMagic).ok()) return in.Error("a UTF-8 file written by graphdb-sim serve --record");
  if (in.Word() != kFormatVersion) return in.Error(absl::StrCat("format version ", kFormatVersion));
  GRAPHDB_RETURN_IF_ERROR(in.Key("seed"));
  GRAPHDB_ASSIGN_OR_RETURN(settings->seed, in.Number("a seed", 0, UINT64_MAX));
  GRAPHDB_RETURN_IF_ERROR(in.Key("faults"));
  const std::optional<FaultLevel> level = ParseFaultLevel(in.Word());
  if (!level.has_value()) return in.Error("none, mild or harsh");
  settings->faults = *level;
  GRAPHDB_RETURN_IF_ERROR(in.Key("clock"));
  GRAPHDB_ASSIGN_OR_RETURN(const uint64_t clock, in.Number("milliseconds", 0, kClockMsMax));
  settings->clock_unix_ms = static_cast<int64_t>(clock);
  GRAPHDB_RETURN_IF_ERROR(in.Key("address"));
  settings->address = std::string(in.Word());
  if (settings->address.empty()) return in.Error("HOST:PORT");
  GRAPHDB_RETURN_IF_ERROR(in.Key("mutant"));
  if (const absl::string_view name = in.Word(); name != kNoMutant) {
    const absl::StatusOr<std::string> id = MutantId(name);
    if (name.empty() || !id.ok()) return in.Error("none or the ID of a mutant");
    settings->mutant = *id;
  }
  if (in.IsNext("check-constraints")) {
    GRAPHDB_RETURN_IF_ERROR(in.Key("check-constraints"));
    const std::optional<bool> checks = ParseChecksStatements(in.Word());
    if (!checks.has_value()) return in.Error("commit or statement");
    settings->checks_statements = *checks;
  }
  return in.EndOfLine();
}

absl::Status ReadInput(WordReader& in, uint64_t* opened, ServeInput* input) {
  const auto* const name = absl::c_find(kInputNames, in.Word());
  if (name == kInputNames.end()) return in.Error("open, data, close, tick or end");
  input->kind = static_cast<InputKind>(name - kInputNames.begin());
  if (!HasConnection(input->kind)) return in.EndOfLine();
  const bool is_number = absl::SimpleAtoi(in.Word(), &input->connection);
  if (input->kind == InputKind::kOpen && input->connection != ++*opened) {
    return in.Error(absl::StrCat("the next connection, which is number ", *opened));
  }
  if (!is_number || input->connection == 0 || input->connection > *opened) {
    return in.Error("the number of a connection that has been opened");
  }
  if (input->kind == InputKind::kData &&
      (!absl::Base64Unescape(in.Word(), &input->bytes) || input->bytes.empty() ||
       input->bytes.size() > ServeInput::kBytesMax)) {
    return in.Error(absl::StrCat("1 to ", ServeInput::kBytesMax, " bytes in Base64"));
  }
  return in.EndOfLine();
}

}  // namespace

absl::string_view FaultLevelName(FaultLevel level) {
  return kLevelNames[static_cast<size_t>(level)];
}

std::optional<FaultLevel> ParseFaultLevel(absl::string_view name) {
  const auto* const found = absl::c_find(kLevelNames, name);
  if (found == kLevelNames.end()) return std::nullopt;
  return static_cast<FaultLevel>(found - kLevelNames.begin());
}

std::optional<bool> ParseChecksStatements(absl::string_view name) {
  if (name != "commit" && name != "statement") return std::nullopt;
  return name == "statement";
}

std::string RecordingHeader(const ServeSettings& settings) {
  return absl::StrCat(kMagic, " ", kFormatVersion, "\nseed ", settings.seed, "\nfaults ",
                      FaultLevelName(settings.faults), "\nclock ", settings.clock_unix_ms,
                      "\naddress ", settings.address, "\nmutant ",
                      settings.mutant.empty() ? kNoMutant : settings.mutant, "\n",
                      settings.checks_statements ? "check-constraints statement\n" : "");
}

std::string RecordingLine(const RecordedInput& recorded) {
  const ServeInput& input = recorded.input;
  std::string line = absl::StrCat(Microseconds(recorded.at), " ", TraceHash::HexOf(recorded.trace),
                                  " ", kInputNames[static_cast<size_t>(input.kind)]);
  if (HasConnection(input.kind)) absl::StrAppend(&line, " ", input.connection);
  if (input.kind == InputKind::kData) absl::StrAppend(&line, " ", absl::Base64Escape(input.bytes));
  return line + "\n";
}

absl::StatusOr<ServeRecording> ParseRecording(absl::string_view text, absl::string_view file) {
  WordReader in(text, file);
  ServeRecording recording;
  GRAPHDB_RETURN_IF_ERROR(ReadSettings(in, &recording.settings));
  uint64_t at_us = 0;
  uint64_t opened = 0;
  while (in.NextLine()) {
    if (!recording.inputs.empty() && recording.inputs.back().input.kind == InputKind::kEnd) {
      in.Word();
      return in.Error("nothing after 'end'");
    }
    RecordedInput& recorded = recording.inputs.emplace_back();
    recorded.line = in.number();
    GRAPHDB_ASSIGN_OR_RETURN(at_us, in.Number("a time", at_us, at_us + Microseconds(kServeGapMax)));
    recorded.at = Duration::Microseconds(static_cast<int64_t>(at_us));
    const absl::string_view hash = in.Word();
    if (hash.size() != kHashDigits || !absl::SimpleHexAtoi(hash, &recorded.trace)) {
      return in.Error("a trace hash of 16 hexadecimal digits");
    }
    GRAPHDB_RETURN_IF_ERROR(ReadInput(in, &opened, &recorded.input));
  }
  return recording;
}

}  // namespace graphdb::sim
