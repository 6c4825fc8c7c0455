#include "sim/examples/bolt_answers.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "sim/examples/value_text.h"

// NOLINTBEGIN(misc-no-recursion): the depth of a value is limited.
namespace graphdb::sim {
namespace {

constexpr uint8_t kRunTag = 0x10;
constexpr uint8_t kSuccess = 0x70;
constexpr uint8_t kRecord = 0x71;
constexpr uint8_t kIgnored = 0x7e;
constexpr uint8_t kFailure = 0x7f;
constexpr std::pair<absl::string_view, uint8_t> kTags[] = {
    {"HELLO", 0x01},      {"GOODBYE", 0x02},     {"RESET", 0x0f},     {"RUN", kRunTag},
    {"BEGIN", 0x11},      {"COMMIT", 0x12},      {"ROLLBACK", 0x13},  {"DISCARD", 0x2f},
    {"PULL", 0x3f},       {"TELEMETRY", 0x54},   {"ROUTE", 0x66},     {"LOGON", 0x6a},
    {"LOGOFF", 0x6b},     {"SUCCESS", kSuccess}, {"RECORD", kRecord}, {"IGNORED", kIgnored},
    {"FAILURE", kFailure}};
constexpr absl::string_view kLoginMark = "+login";

// The name of a message and its fields, or its bytes in hexadecimal after a '#'.
std::optional<std::string> ParseMessage(absl::string_view text, Random& rng) {
  if (absl::ConsumePrefix(&text, "#")) {
    return absl::HexStringToBytes(absl::StrReplaceAll(text, {{" ", ""}}));
  }
  for (const auto& [name, tag] : kTags) {
    if (!absl::ConsumePrefix(&text, name)) continue;
    WireMessage message{tag, {}};
    while (!text.empty()) {
      std::optional<v1::Value> field = TakeExampleValue(&text);
      if (!field.has_value()) return std::nullopt;
      message.fields.push_back(*std::move(field));
    }
    return EncodeWireMessage(message, {}, rng);
  }
  return std::nullopt;
}

std::string Handshake(int version) {
  std::string bytes = "\x60\x60\xb0\x17";
  bytes += {0, 0, static_cast<char>(version % 10), static_cast<char>(version / 10)};
  bytes.resize(20);
  return bytes;
}

void SortKeys(v1::Value* value) {
  if (value->has_list_value()) {
    for (v1::Value& item : *value->mutable_list_value()->mutable_items()) SortKeys(&item);
  }
  if (!value->has_map_value()) return;
  auto& entries = *value->mutable_map_value()->mutable_entries();
  std::stable_sort(
      entries.pointer_begin(), entries.pointer_end(),
      [](const v1::MapEntry* a, const v1::MapEntry* b) { return a->key() < b->key(); });
  for (v1::MapEntry& entry : entries) SortKeys(entry.mutable_value());
}

absl::StatusOr<WireMessage> DecodeAnswer(absl::string_view bytes, WireDialect dialect) {
  GRAPHDB_ASSIGN_OR_RETURN(WireMessage message, DecodeWireMessage(bytes, dialect));
  if (message.fields.size() != (message.tag == kIgnored ? 0u : 1u)) {
    return absl::InvalidArgumentError("a Bolt answer has the wrong number of fields");
  }
  if (message.tag == kSuccess || message.tag == kFailure) SortKeys(message.fields.data());
  return message;
}

std::string Quoted(const std::string& text) {
  v1::Value value;
  value.set_string_value(text);
  return ExampleText(value);
}

std::string KeysOf(const v1::Value& map) {
  std::vector<std::string> keys;
  for (const v1::MapEntry& entry : map.map_value().entries()) keys.push_back(entry.key());
  return absl::StrJoin(keys, " ");
}

// The classes and statuses are those that Neo4j 5.26 sends.
std::string NotificationText(const v1::Notification& note, const v1::Value& position, bool gql) {
  const std::map<std::string, std::pair<const char*, const char*>> classes = {
      {"UnknownLabelWarning", {"01N50", "UNRECOGNIZED"}},
      {"UnknownRelationshipTypeWarning", {"01N51", "UNRECOGNIZED"}},
      {"UnknownPropertyKeyWarning", {"01N52", "UNRECOGNIZED"}},
      {"CartesianProduct", {"03N90", "PERFORMANCE"}}};
  const auto known = classes.find(note.code());
  const auto [status, category] = known != classes.end()
                                      ? known->second
                                      : std::pair<const char*, const char*>("01000", "GENERIC");
  const bool informs = note.code() == "CartesianProduct";
  const char* const severity = informs ? "INFORMATION" : "WARNING";
  const bool placed = known != classes.end() || position.has_map_value();
  const std::string place =
      placed ? absl::StrCat(gql ? "_" : "", "position: ", ExampleText(position), ", ") : "";
  const std::string code = "Neo.ClientNotification.Statement." + note.code();
  const std::string description = Quoted(note.description());
  if (!gql) {
    return absl::StrCat("{category: '", category, "', code: '", code,
                        "', description: ", description, ", ", place, "severity: '", severity,
                        "', title: ", Quoted(note.title()), "}");
  }
  return absl::StrCat(
      "{description: ", description, ", diagnostic_record: {_classification: '", category, "', ",
      place, "_severity: '", severity, "'}, gql_status: '", status, "', neo4j_code: '", code,
      "', status_description: ", Quoted((informs ? "info: " : "warn: ") + note.description()),
      ", title: ", Quoted(note.title()), "}");
}

class StatementReader {
 public:
  StatementReader(const v1::QueryRequest& query, const BoltStyle& style)
      : style_(style), database_(query.administrative_only() ? "system" : "neo4j") {}

  absl::StatusOr<BoltAnswer> Read(const BoltTranscript& transcript) {
    Expect(absl::BytesToHexString(transcript.version),
           absl::StrCat("00000", style_.version % 10, "0", style_.version / 10));
    for (const std::string& bytes : transcript.answers) {
      GRAPHDB_ASSIGN_OR_RETURN(const WireMessage message, DecodeAnswer(bytes, style_.dialect()));
      if ((message.tag == kIgnored) != answer_.failure.has_value()) {
        return absl::InvalidArgumentError("exactly the messages after a FAILURE must be ignored");
      }
      if (message.tag == kFailure) answer_.failure = message.fields[0];
      if (message.tag == kSuccess) OnSuccess(message.fields[0]);
      if (message.tag != kRecord) continue;
      *answer_.rows.add_rows()->mutable_values() = message.fields[0].list_value().items();
      if (fetched_++ == style_.fetch_size) Expect("too many records", "");
    }
    if (!problem_.empty()) return absl::InvalidArgumentError(problem_);
    return std::move(answer_);
  }

 private:
  enum class Stage : uint8_t { kHello, kLogOn, kBegin, kRun, kPull, kCommit };

  void Expect(absl::string_view text, absl::string_view pattern) {
    if (!problem_.empty() || MatchesPattern(text, pattern)) return;
    problem_ = absl::StrCat("Bolt answered ", text, " instead of ", pattern);
  }

  void OnSuccess(const v1::Value& data) {
    const std::string text = ExampleText(data);
    const Stage first = style_.in_transaction ? Stage::kBegin : Stage::kRun;
    const std::string db = absl::StrCat("db: '", database_, "'");
    if (stage_ == Stage::kHello) {
      const bool patched = style_.asks_for_utc && style_.version < 50;
      Expect(text,
             absl::StrCat("{connection_id: 'bolt-**', hints: {connection.recv_timeout_seconds"
                          ": 30, ssr.enabled: true}, ",
                          patched ? "patch_bolt: ['utc'], " : "", "server: 'Neo4j/5.26.0 **'}"));
      stage_ = style_.version >= 51 ? Stage::kLogOn : first;
    } else if (stage_ == Stage::kLogOn) {
      Expect(text, "{}");
      stage_ = first;
    } else if (stage_ == Stage::kBegin) {
      Expect(text, "{" + db + "}");
      stage_ = Stage::kRun;
    } else if (stage_ == Stage::kRun) {
      Expect(text, style_.in_transaction ? "{fields: [**], qid: 0, t_first: **}"
                                         : "{" + db + ", fields: [**], t_first: **}");
      ExpectMilliseconds(EntryOf(data, "t_first"));
      for (const v1::Value& name : EntryOf(data, "fields").list_value().items()) {
        answer_.rows.add_columns(name.string_value());
      }
      stage_ = Stage::kPull;
    } else if (stage_ == Stage::kCommit) {
      Expect(text, "{bookmark: 'graphdb:**'}");
    } else if (text == "{has_more: true}") {
      Expect(absl::StrCat(std::exchange(fetched_, 0), " records"),
             absl::StrCat(style_.fetch_size, " records"));
    } else {
      Expect(text,
             absl::StrCat(style_.in_transaction ? "{" : "{bookmark: 'graphdb:**', ", db, ", **"));
      OnSummary(data);
      stage_ = Stage::kCommit;
    }
  }

  // No statement takes longer than its ten minutes.
  void ExpectMilliseconds(const v1::Value& time) {
    const bool plausible =
        time.has_int_value() && time.int_value() >= 0 && time.int_value() < 700'000;
    if (!plausible) Expect(ExampleText(time), "a number of milliseconds");
  }

  void OnSummary(const v1::Value& data) {
    answer_.type = EntryOf(data, "type").string_value();
    ExpectMilliseconds(EntryOf(data, "t_last"));
    explained_ = EntryOf(data, "plan").has_map_value();
    if (style_.version >= 56) Expect(ExampleText(EntryOf(data, "statuses")), "[**]");
    for (const v1::MapEntry& entry : data.map_value().entries()) {
      const std::string& key = entry.key();
      if (key == "stats") OnCounters(entry.value());
      if (key == "plan" || key == "profile") OnOperator(entry.value(), key == "profile", 0);
      if (key != "notifications" && key != "statuses") continue;
      Expect(key, style_.version >= 56 ? "statuses" : "notifications");
      OnNotifications(entry.value());
    }
  }

  void OnCounters(const v1::Value& stats) {
    Expect(ExampleText(EntryOf(stats, "contains-updates")), "true");
    const auto count = [&](absl::string_view name) {
      const v1::Value& value = EntryOf(stats, name);
      if (value.has_int_value() && value.int_value() == 0) Expect(name, "no counter of zero");
      return static_cast<uint64_t>(value.int_value());
    };
    v1::QueryCounters& out = *answer_.rows.mutable_counters();
    out.set_nodes_created(count("nodes-created"));
    out.set_nodes_deleted(count("nodes-deleted"));
    out.set_relationships_created(count("relationships-created"));
    out.set_relationships_deleted(count("relationships-deleted"));
    out.set_properties_set(count("properties-set"));
    out.set_labels_added(count("labels-added"));
    out.set_labels_removed(count("labels-removed"));
    out.set_indexes_added(count("indexes-added"));
    out.set_indexes_removed(count("indexes-removed"));
    out.set_constraints_added(count("constraints-added"));
    out.set_constraints_removed(count("constraints-removed"));
  }

  void OnOperator(const v1::Value& step, bool measured, uint32_t depth) {
    Expect(KeysOf(step), measured ? "args children dbHits identifiers operatorType rows time"
                                  : "args children identifiers operatorType");
    Expect(KeysOf(EntryOf(step, "args")), "Details EstimatedRows");
    v1::OperatorProfile& out = *answer_.rows.add_profile();
    out.set_name(EntryOf(step, "operatorType").string_value());
    out.set_details(EntryOf(EntryOf(step, "args"), "Details").string_value());
    out.set_depth(depth);
    out.set_rows(static_cast<uint64_t>(EntryOf(step, "rows").int_value()));
    out.set_calls(static_cast<uint64_t>(EntryOf(step, "dbHits").int_value()));
    for (const v1::Value& child : EntryOf(step, "children").list_value().items()) {
      OnOperator(child, measured, depth + 1);
    }
  }

  // Builds the list that the server must have sent for the notifications that it names.
  void OnNotifications(const v1::Value& list) {
    constexpr absl::string_view kPrefix = "Neo.ClientNotification.Statement.";
    const bool gql = style_.version >= 56;
    std::vector<std::string> expected;
    std::vector<std::string> informing;  // GQL lists these last
    for (const v1::Value& item : list.list_value().items()) {
      const std::string& code = EntryOf(item, gql ? "neo4j_code" : "code").string_value();
      if (!absl::StartsWith(code, kPrefix)) continue;
      v1::Notification note;
      note.set_code(code.substr(kPrefix.size()));
      note.set_title(EntryOf(item, "title").string_value());
      note.set_description(EntryOf(item, "description").string_value());
      const v1::Value& position = gql ? EntryOf(EntryOf(item, "diagnostic_record"), "_position")
                                      : EntryOf(item, "position");
      const bool informs = note.code() == "CartesianProduct";
      (gql && informs ? informing : expected).push_back(NotificationText(note, position, gql));
      // Advice has a position. It is for Bolt alone, and the server may leave it out.
      if (!position.has_map_value()) *answer_.rows.add_notifications() = std::move(note);
    }
    if (expected.empty() && !gql) Expect(ExampleText(list), "a warning");
    const auto status = [](const char* code, const char* text) {
      return absl::StrCat("{gql_status: '", code, "', status_description: 'note: ", text, "'}");
    };
    if (gql && (answer_.rows.columns_size() == 0 || explained_)) {
      expected.push_back(status("00001", "successful completion - omitted result"));
    } else if (gql && answer_.rows.rows_size() == 0) {
      expected.insert(expected.begin(), status("02000", "no data"));
    } else if (gql) {
      expected.push_back(status("00000", "successful completion"));
    }
    expected.insert(expected.end(), informing.begin(), informing.end());
    Expect(ExampleText(list), absl::StrCat("[", absl::StrJoin(expected, ", "), "]"));
  }

  const BoltStyle style_;
  const std::string database_;
  Stage stage_ = Stage::kHello;
  bool explained_ = false;
  int64_t fetched_ = 0;  // by the current PULL
  BoltAnswer answer_;
  std::string problem_;  // the first one
};

}  // namespace

const v1::Value& EntryOf(const v1::Value& map, absl::string_view key) {
  for (const v1::MapEntry& entry : map.map_value().entries()) {
    if (entry.key() == key) return entry.value();
  }
  return v1::Value::default_instance();
}

// The versions at which something changes are more frequent.
BoltStyle DrawBoltStyle(Random& rng) {
  constexpr int kVersions[] = {44, 44, 44, 50, 51, 52, 53, 54, 56, 57, 57, 58};
  BoltStyle style;
  style.version = kVersions[rng.Below(std::size(kVersions))];
  style.asks_for_utc = rng.Chance(1, 3);
  style.in_transaction = rng.Chance(1, 4);
  if (rng.Chance(1, 3)) style.fetch_size = rng.Between(1, 4);
  return style;
}

BoltDialogue StatementDialogue(const v1::QueryRequest& query, const BoltStyle& style, Random& rng) {
  BoltDialogue dialogue{Handshake(style.version), {}, /*repeats_pulls=*/true};
  const auto add = [&](const std::string& text) {
    dialogue.messages.push_back(ParseMessage(text, rng).value());
  };
  const std::string options =
      absl::StrCat("{tx_timeout: 20000, mode: '", query.read_only() ? "r" : "w",
                   query.administrative_only() ? "', db: 'system'}" : "'}");
  add(style.asks_for_utc ? "HELLO {patch_bolt: ['other', 'utc']}" : "HELLO {}");
  if (style.version >= 51) add("LOGON {}");
  if (style.in_transaction) add("BEGIN " + options);
  WireMessage run{kRunTag, std::vector<v1::Value>(3)};
  run.fields[0].set_string_value(query.text());
  *run.fields[1].mutable_map_value() = query.parameters();
  absl::string_view extra = style.in_transaction ? absl::string_view("{}") : options;
  run.fields[2] = TakeExampleValue(&extra).value();
  dialogue.messages.push_back(EncodeWireMessage(run, style.dialect(), rng));
  add(absl::StrCat("PULL {n: ", style.fetch_size, "}"));
  if (style.in_transaction) add("COMMIT");
  return dialogue;
}

absl::StatusOr<BoltAnswer> ReadStatementAnswers(const BoltTranscript& transcript,
                                                const v1::QueryRequest& query,
                                                const BoltStyle& style) {
  return StatementReader(query, style).Read(transcript);
}

std::string ExpectedFailure(const ErrorClass& error, const std::string& message, int version) {
  const std::string code = absl::StrCat("'Neo.", error.bolt_code, "'");
  if (version < 57) return absl::StrCat("{code: ", code, ", message: ", Quoted(message), "}");
  const auto status = [&](absl::string_view gql) {
    return absl::StrCat("description: ", Quoted("error: " + message),
                        ", diagnostic_record: {_classification: '",
                        absl::StartsWith(error.bolt_code, "Client") ? "CLIENT" : "DATABASE",
                        "_ERROR'}, gql_status: '", gql, "', message: ", Quoted(message));
  };
  return absl::StrCat("{",
                      error.gql_cause.empty() ? "" : "cause: {" + status(error.gql_cause) + "}, ",
                      status(error.gql_status), ", neo4j_code: ", code, "}");
}

std::optional<BoltDialogue> ParseDialogue(absl::string_view text, Random& rng) {
  std::vector<absl::string_view> parts = absl::StrSplit(text, " ;; ");
  absl::string_view head = parts[0];
  const bool logs_in = absl::ConsumeSuffix(&head, kLoginMark);
  BoltDialogue dialogue;
  if (head.size() == 3 && absl::ascii_isdigit(static_cast<unsigned char>(head[0]))) {
    const int version = (head[0] - '0') * 10 + head[2] - '0';
    dialogue.handshake = Handshake(version);
    if (logs_in && version >= 51) parts.insert(parts.begin() + 1, "LOGON {}");
    if (logs_in) parts.insert(parts.begin() + 1, "HELLO {}");
  } else {
    dialogue.handshake = ParseMessage(head, rng).value_or("");
  }
  for (size_t i = 1; i < parts.size(); ++i) {
    std::optional<std::string> message = ParseMessage(parts[i], rng);
    if (!message.has_value()) return std::nullopt;
    dialogue.messages.push_back(*std::move(message));
  }
  if (dialogue.handshake.size() != 20 || dialogue.messages.empty()) return std::nullopt;
  return dialogue;
}

std::string TranscriptText(const BoltTranscript& transcript, absl::string_view dialogue) {
  const bool modern = !absl::StartsWith(dialogue, "4.");
  const bool logs_in = absl::StrContains(dialogue, kLoginMark);
  std::vector<std::string> parts;
  if (!logs_in) parts.push_back("#" + absl::BytesToHexString(transcript.version));
  size_t skipped = !logs_in ? 0 : modern && !absl::StartsWith(dialogue, "5.0") ? 2 : 1;
  for (const std::string& bytes : transcript.answers) {
    const absl::StatusOr<WireMessage> message = DecodeAnswer(bytes, {modern, modern});
    if (!message.ok()) return std::string(message.status().message());
    if (skipped > 0 && message->tag == kSuccess) {
      --skipped;
      continue;
    }
    std::string& part = parts.emplace_back();
    for (const auto& [name, tag] : kTags) {
      if (tag == message->tag) part = std::string(name);
    }
    if (!message->fields.empty()) absl::StrAppend(&part, " ", ExampleText(message->fields[0]));
  }
  if (transcript.broken) parts.emplace_back("closed");
  return absl::StrJoin(parts, " ;; ");
}

}  // namespace graphdb::sim
// NOLINTEND(misc-no-recursion)
