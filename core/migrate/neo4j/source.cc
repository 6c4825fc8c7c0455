#include "core/migrate/neo4j/source.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/sha256.h"
#include "core/base/status_macros.h"
#include "core/snapshot/external_source.h"

namespace graphdb::migrate::neo4j {
namespace {

// Ends every statement, so that operators and RecentStatements can tell them from others.
constexpr char kMark[] = " /* graphdb-cli */";
constexpr Duration kFirstPause = Duration::Milliseconds(50);
constexpr Duration kPauseMax = Duration::Seconds(2);

// Only a list of ids is a seek. With a comparison, each page would scan the whole graph. Sending a
// row costs Neo4j three times as much as reading an element, so a row has several.
constexpr char kNodePage[] =
    "UNWIND $ranges AS ids CALL { WITH ids MATCH (n) WHERE id(n) IN range(ids[0], ids[1]) "
    "RETURN collect([id(n), labels(n), properties(n)]) AS elements } RETURN elements";
constexpr char kRelationshipPage[] =
    "UNWIND $ranges AS ids CALL { WITH ids MATCH (a)-[r]->(b) WHERE id(r) IN range(ids[0], ids[1]) "
    "RETURN collect([id(r), type(r), id(a), id(b), properties(r)]) AS elements } RETURN elements";
constexpr char kNodeCensus[] =
    "MATCH (n) WITH id(n) AS i RETURN i / $block, min(i), max(i), count(*)";
constexpr char kRelationshipCensus[] =
    "MATCH ()-[r]->() WITH id(r) AS i RETURN i / $block, min(i), max(i), count(*)";

using Cells = google::protobuf::RepeatedPtrField<v1::Value>;

absl::StatusOr<Cells> CellsOf(absl::string_view message) {
  GRAPHDB_ASSIGN_OR_RETURN(bolt::Message record, bolt::Decode(message));
  if (record.fields.empty()) return Cells();
  return std::move(*record.fields[0].mutable_list_value()->mutable_items());
}

absl::StatusOr<std::vector<v1::Value>> ReadTable(BoltClient& client, absl::string_view text,
                                                 const std::string& bookmark) {
  std::vector<Cells> records;
  const auto keep = [&records](absl::string_view message) -> absl::Status {
    GRAPHDB_ASSIGN_OR_RETURN(records.emplace_back(), CellsOf(message));
    return absl::OkStatus();
  };
  GRAPHDB_ASSIGN_OR_RETURN(
      const StatementSummary summary,
      client.Run({.text = absl::StrCat(text, kMark), .bookmark = bookmark}, keep));
  std::vector<v1::Value> rows;
  for (Cells& cells : records) {
    v1::MapValue* const row = rows.emplace_back().mutable_map_value();
    for (int i = 0; i < cells.size() && static_cast<size_t>(i) < summary.columns.size(); ++i) {
      v1::MapEntry* const entry = row->add_entries();
      entry->set_key(summary.columns[static_cast<size_t>(i)]);
      *entry->mutable_value() = std::move(cells[i]);
    }
  }
  return rows;
}

absl::Status AddBlock(absl::string_view message, Census* census) {
  GRAPHDB_ASSIGN_OR_RETURN(const Cells cells, CellsOf(message));
  if (cells.size() != 4 || cells[1].int_value() < 0 ||
      cells[2].int_value() < cells[1].int_value()) {
    return absl::FailedPreconditionError("the server answered with a range that has no ids");
  }
  const auto number = [&cells](int i) { return static_cast<uint64_t>(cells[i].int_value()); };
  census->ranges.push_back({number(1), number(2)});
  census->elements += number(3);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Source> Source::Open(SourceOptions options) {
  Source source(std::move(options), {}, "");
  GRAPHDB_RETURN_IF_ERROR(source.WithAddress(source.Connect()));
  return source;
}

absl::Status Source::WithAddress(const absl::Status& status) const {
  if (status.ok()) return status;
  return {status.code(),
          absl::StrCat("Neo4j at ", options_.endpoint.address, ": ", status.message())};
}

absl::Status Source::Connect() {
  GRAPHDB_ASSIGN_OR_RETURN(BoltClient client,
                           BoltClient::Open(options_.connect, options_.endpoint));
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<v1::Value> rows,
                           ReadTable(client, "CALL db.info() YIELD id, name", ""));
  const v1::Value& row = rows.empty() ? v1::Value::default_instance() : rows[0];
  const std::string& store = bolt::Entry(row, "id").string_value();
  if (store.empty())
    return absl::FailedPreconditionError("db.info() does not identify the database");
  const std::string id =
      absl::StrCat(snapshot::kExternalSourcePrefix, Sha256Of(store).ToHex()).substr(0, 32);
  if (identity_.id.empty()) {
    identity_ = {id, bolt::Entry(row, "name").string_value(), client.product()};
  }
  if (id != identity_.id && !GRAPHDB_MUTANT("rule-M12.same-database")) {
    return absl::FailedPreconditionError("the address now leads to another database");
  }
  client_ = std::move(client);
  return absl::OkStatus();
}

absl::Status Source::Insist(Attempt attempt) {
  std::optional<uint64_t> failing_since_ms;
  for (Duration pause = kFirstPause;; pause = std::min(pause * 2, kPauseMax)) {  // see `patience`
    absl::Status status = client_.has_value() ? absl::OkStatus() : Connect();
    if (status.ok()) status = attempt(*client_);
    if (status.ok()) return status;
    client_.reset();
    status = WithAddress(status);
    if (!absl::IsUnavailable(status)) return status;
    if (!failing_since_ms.has_value()) {
      failing_since_ms = options_.now_ms();
      if (options_.on_retry != nullptr) options_.on_retry(status);
    }
    const auto failing_ms = static_cast<int64_t>(options_.now_ms() - *failing_since_ms);
    if (failing_ms >= options_.patience.milliseconds()) return status;
    GRAPHDB_COVER("migrate.neo4j_statement_repeated");
    options_.sleep(pause);
  }
}

absl::StatusOr<std::vector<v1::Value>> Source::Table(absl::string_view text) {
  std::vector<v1::Value> rows;
  GRAPHDB_RETURN_IF_ERROR(Insist([&](BoltClient& client) -> absl::Status {
    GRAPHDB_ASSIGN_OR_RETURN(rows, ReadTable(client, text, bookmark_));
    return absl::OkStatus();
  }));
  return rows;
}

// Cypher 5 cannot describe the newest kinds of definitions, and older servers have no Cypher 25.
absl::StatusOr<std::vector<v1::Value>> Source::Show(absl::string_view what) {
  const std::string text = absl::StrCat("SHOW ", what, " YIELD *");
  absl::StatusOr<std::vector<v1::Value>> rows = Table("CYPHER 25 " + text);
  return absl::IsInvalidArgument(rows.status()) ? Table(text) : rows;
}

absl::StatusOr<std::string> Source::Bookmark() {
  const Statement count{.text = absl::StrCat("MATCH (n) RETURN count(n)", kMark),
                        .bookmark = bookmark_};
  GRAPHDB_RETURN_IF_ERROR(Insist([&](BoltClient& client) -> absl::Status {
    GRAPHDB_ASSIGN_OR_RETURN(const StatementSummary summary,
                             client.Run(count, [](absl::string_view) { return absl::OkStatus(); }));
    bookmark_ = summary.bookmark;
    if (!bookmark_.empty()) return absl::OkStatus();
    return absl::FailedPreconditionError("it gives no bookmarks, so its writes cannot be noticed");
  }));
  return bookmark_;
}

absl::StatusOr<Definitions> Source::ReadDefinitions(const std::vector<std::string>& skipped) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<v1::Value> indexes, Show("INDEXES"));
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<v1::Value> constraints, Show("CONSTRAINTS"));
  return DefinitionsOf(indexes, constraints, skipped);
}

absl::StatusOr<Census> Source::TakeCensus(Kind kind, uint64_t block_ids) {
  Statement count{absl::StrCat(kind == Kind::kNodes ? kNodeCensus : kRelationshipCensus, kMark),
                  bolt::Packer(), bookmark_};
  count.parameters.Map(1).String("block").Integer(static_cast<int64_t>(block_ids));
  Census census;
  GRAPHDB_RETURN_IF_ERROR(Insist([&](BoltClient& client) {
    census = {};
    return client.Run(count, [&](absl::string_view row) { return AddBlock(row, &census); })
        .status();
  }));
  std::sort(census.ranges.begin(), census.ranges.end(),
            [](const IdRange& a, const IdRange& b) { return a.last < b.last; });
  return census;
}

absl::StatusOr<std::optional<Page>> Source::ReadPage(Kind kind, const std::vector<IdRange>& ranges,
                                                     size_t bytes_max) {
  Statement read{absl::StrCat(kind == Kind::kNodes ? kNodePage : kRelationshipPage, kMark),
                 bolt::Packer(), bookmark_};
  read.parameters.Map(1).String("ranges").List(ranges.size());
  for (const auto& [first, last] : ranges) {
    read.parameters.List(2)
        .Integer(static_cast<int64_t>(first))
        .Integer(static_cast<int64_t>(last));
  }
  const Position end{kind, ranges.back().last + 1};
  const bool can_shrink = ranges.front().first != ranges.back().last;
  Page page;
  absl::Status status = Insist([&](BoltClient& client) {
    if (!GRAPHDB_MUTANT("rule-M12.page-starts-over") || page.end != end) page = {.end = end};
    size_t bytes = 0;
    const auto add = [&](absl::string_view row) {
      bytes += row.size();
      return bytes > bytes_max && can_shrink ? absl::ResourceExhaustedError("") : page.AddRow(row);
    };
    return client.Run(read, add).status();
  });
  if (status.ok()) return page;
  if (!absl::IsResourceExhausted(status)) return status;
  if (can_shrink) return std::nullopt;
  return Page{
      .end = end,
      .problems = {absl::StrCat(kind == Kind::kNodes ? "node " : "relationship ", end.id - 1,
                                ": it is too large for a message or for Neo4j's memory")}};
}

absl::StatusOr<std::vector<std::string>> Source::RecentStatements() {
  GRAPHDB_ASSIGN_OR_RETURN(
      const std::vector<v1::Value> rows,
      Table("CALL db.stats.retrieve('QUERIES', {maxInvocations: 1}) YIELD data "
            "RETURN data.query AS text"));
  std::vector<std::string> texts;
  for (const v1::Value& row : rows) {
    const std::string& text = bolt::Entry(row, "text").string_value();
    if (!text.empty() && !absl::EndsWith(text, kMark)) texts.push_back(text);
  }
  return texts;
}

}  // namespace graphdb::migrate::neo4j
