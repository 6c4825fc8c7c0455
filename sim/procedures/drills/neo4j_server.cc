#include "sim/procedures/drills/neo4j_server.h"

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/bolt/framing.h"
#include "core/bolt/packstream.h"

namespace graphdb::sim {

class Neo4jServer::Connection final : public env::ByteStream {
 public:
  Connection(Neo4jServer* server, bool is_other)
      : server_(*server), graph_(is_other ? server->other_graph_ : server->graph_) {}

  absl::Status Write(absl::string_view bytes) override {
    if (Happens(conditions_.failure_odds)) return absl::UnavailableError("broken pipe");
    if (!std::exchange(has_shaken_hands_, true)) {
      output_ = {0, 0, static_cast<char>(server_.bolt_version_ % 10),
                 static_cast<char>(server_.bolt_version_ / 10)};
      if (!conditions_.handshake.empty()) output_ = conditions_.handshake;
      return absl::OkStatus();
    }
    while (!bytes.empty()) {
      const std::optional<std::string> message = dechunker_.Take(&bytes).value();
      if (message.has_value()) Answer(bolt::Decode(*message).value());
    }
    return absl::OkStatus();
  }

  absl::StatusOr<absl::string_view> Read() override {
    GRAPHDB_RETURN_IF_ERROR(conditions_.on_read());
    GRAPHDB_CHECK(!output_.empty()) << "the client waits for an answer that is not due";
    if (Happens(conditions_.failure_odds)) return absl::UnavailableError("connection reset");
    piece_ = output_.substr(0, 1 + server_.rng_.Below(uint64_t{16} << server_.rng_.Below(8)));
    output_.erase(0, piece_.size());
    return piece_;
  }

 private:
  static constexpr uint8_t kHello = 0x01, kRun = 0x10, kPull = 0x3f, kRoute = 0x66, kLogon = 0x6a;

  static bolt::Packer Success(size_t entries) {
    return std::move(bolt::Packer().Structure(0x70, 1).Map(entries));
  }
  static bolt::Packer Record(size_t cells) {
    return std::move(bolt::Packer().Structure(0x71, 1).List(cells));
  }

  bool Happens(uint64_t odds) { return odds != 0 && server_.rng_.Below(odds) == 0; }
  void Send(const bolt::Packer& message) { bolt::AppendChunked(message.bytes(), &output_); }
  void Fail(absl::string_view code) {
    Send(bolt::Packer().Structure(0x7f, 1).Map(1).String("code").String(code));
    has_failed_ = true;
  }
  void LetWritersRun() {
    if (Happens(conditions_.write_odds)) server_.graph_.Write();
    if (Happens(conditions_.swap_odds)) server_.graph_.Swap();
  }

  void Answer(const bolt::Message& request) {
    if (has_failed_) return Send(bolt::Packer().Structure(0x7e, 0));
    if (request.tag == (server_.bolt_version_ > 50 ? kLogon : kHello)) {
      const v1::Value& login = request.fields[0];
      const bool is_right = conditions_.needs_login
                                ? bolt::Entry(login, "scheme").string_value() == "basic" &&
                                      bolt::Entry(login, "credentials").string_value() == kPassword
                                : bolt::Entry(login, "scheme").string_value() == "none";
      if (!is_right) return Fail("Neo.ClientError.Security.Unauthorized");
    }
    if (request.tag == kRun || request.tag == kRoute) {
      if (bolt::Entry(request.fields[2], "db").string_value() != conditions_.database) {
        return Fail("Neo.ClientError.Database.DatabaseNotFound");
      }
      return request.tag == kRun ? Run(request) : Route();
    }
    if (request.tag == kHello && conditions_.has_utc_patch) {
      return Send(Success(1).String("patch_bolt").List(1).String("utc"));
    }
    if (request.tag != kPull || conditions_.wrong_answer == WrongAnswer::kNoBookmark) {
      return Send(Success(0));
    }
    Send(Success(1).String("bookmark").String(absl::StrCat("tx", graph_.transactions())));
  }

  // The one server of a database often advertises an address that its clients cannot reach.
  void Route() {
    bolt::Packer table = Success(1);
    table.String("rt").Map(1).String("servers").List(2);
    for (const bool writes : {true, false}) {
      const char* const address = writes ? "leader:7687" : "neo4j:7687";
      table.Map(2).String("role").String(writes ? "WRITE" : "READ").String("addresses").List(1);
      table.String(conditions_.has_leader ? address : "localhost:7687");
    }
    Send(table);
  }

  void SendWrongAnswer() {
    const WrongAnswer wrong = conditions_.wrong_answer;
    if (wrong == WrongAnswer::kEarlyRecord) Send(Record(0));
    if (wrong == WrongAnswer::kIgnored) Send(bolt::Packer().Structure(0x7e, 0));
    if (wrong == WrongAnswer::kUnknown) Send(bolt::Packer().Structure(0x55, 1).Map(0));
  }

  void Run(const bolt::Message& request) {
    GRAPHDB_CHECK(bolt::Entry(request.fields[2], "mode").string_value() == "r");
    const std::string& text = request.fields[0].string_value();
    const auto has = [&text](absl::string_view part) { return absl::StrContains(text, part); };
    LetWritersRun();
    if (has("CYPHER 25") && server_.bolt_version_ < 54) {
      return Fail("Neo.ClientError.Statement.ArgumentError");
    }
    if (Happens(conditions_.failure_odds)) {
      return Fail("Neo.TransientError.General.DatabaseUnavailable");
    }
    if (has("SHOW ")) return Show(has("CONSTRAINTS"));
    if (!has("db.info()")) {
      const auto& bookmarks = bolt::Entry(request.fields[2], "bookmarks").list_value().items();
      server_.last_bookmark_ = bookmarks.empty() ? "" : bookmarks[0].string_value();
      if (const std::string code = conditions_.failure_code(); !code.empty()) return Fail(code);
      SendWrongAnswer();
    }
    Send(Success(1).String("fields").List(2).String("id").String("name"));
    if (has("db.info()")) {
      if (!conditions_.has_store_id) return;
      return Send(Record(2).String(&graph_ == &server_.graph_ ? "A1" : "B2").String("neo4j"));
    }
    const v1::Value& parameters = request.fields[1];
    if (has("$block")) return Count(has("[r]"), NumberOf(bolt::Entry(parameters, "block")));
    for (const v1::Value& range : bolt::Entry(parameters, "ranges").list_value().items()) {
      const auto& ends = range.list_value().items();
      if (!has_failed_) ReadRange(has("[r]"), NumberOf(ends[0]), NumberOf(ends[1]));
    }
  }

  static uint64_t NumberOf(const v1::Value& value) {
    return static_cast<uint64_t>(value.int_value());
  }

  void Show(bool constraints) {
    Send(Success(1).String("fields").Strings(
        std::vector<std::string>{"name", "type", "entityType", "labelsOrTypes", "properties"}));
    std::vector<Neo4jGraph::Definition> definitions = graph_.definitions();
    if (conditions_.has_foreign_index)
      definitions.push_back({kForeignIndex, "BLOOM", false, false, "v"});
    for (const Neo4jGraph::Definition& one : definitions) {
      const bool has_index = !absl::EndsWith(one.type, "EXISTENCE");
      if (constraints ? !one.is_constraint : !has_index) continue;
      bolt::Packer row = Record(5);
      row.String(one.name).String(constraints == one.is_constraint ? one.type : "RANGE");
      row.String(one.of_relationships ? "RELATIONSHIP" : "NODE");
      Send(row.List(1).String(Neo4jGraph::kConstrained).List(1).String(one.property));
    }
  }

  void Count(bool relationships, uint64_t block_ids) {
    if (conditions_.wrong_answer == WrongAnswer::kWrongRange) {
      const uint64_t flaw = server_.rng_.Below(3);
      if (flaw == 0) return Send(Record(3).Null().Integer(1).Integer(1));
      return Send(Record(4).Null().Integer(flaw == 1 ? -1 : 2).Integer(1).Integer(1));
    }
    std::map<uint64_t, std::vector<int64_t>, std::greater<>> blocks;
    for (const auto& [id, element] : graph_.elements(relationships)) {
      blocks[id / block_ids].push_back(static_cast<int64_t>(id));
    }
    for (const auto& [block, ids] : blocks) {
      Send(Record(4).Null().Integer(ids.front()).Integer(ids.back()).Integer(std::ssize(ids)));
    }
  }

  void ReadRange(bool relationships, uint64_t first, uint64_t last) {
    const Neo4jGraph::Elements& elements = graph_.elements(relationships);
    std::vector<std::vector<v1::Value>> rows;
    for (uint64_t id = first; id <= last; ++id) {
      if (!elements.contains(id)) continue;
      rows.push_back(Neo4jGraph::RowOf(relationships, id, elements.at(id)));
      LetWritersRun();
      if (!elements.contains(id) && Happens(2)) {
        if (Happens(2)) return Fail("Neo.ClientError.Statement.EntityNotFound");
        rows.back()[1].Clear();
      }
    }
    bolt::Packer record = Record(1);
    record.List(rows.size());
    for (const std::vector<v1::Value>& row : rows) {
      record.List(row.size());
      for (const v1::Value& cell : row) record.Value(cell);
    }
    Send(record);
  }

  Neo4jServer& server_;
  const Conditions& conditions_ = server_.conditions_;
  const Neo4jGraph& graph_;
  bool has_shaken_hands_ = false;
  bool has_failed_ = false;
  bolt::Dechunker dechunker_;
  std::string output_;
  std::string piece_;
};

Neo4jServer::Neo4jServer(Random& rng)
    : rng_(rng),
      graph_(rng),
      other_graph_(rng),
      bolt_version_(rng.Chance(1, 2)   ? 54
                    : rng.Chance(1, 2) ? 50
                                       : 44) {}

env::Connector Neo4jServer::connector() {
  return [this](const std::string& address) -> absl::StatusOr<std::unique_ptr<env::ByteStream>> {
    const bool listens =
        address == "neo4j:7687" || (conditions_.has_leader && address == "leader:7687");
    if (!listens || (conditions_.failure_odds != 0 && rng_.Chance(1, conditions_.failure_odds))) {
      return absl::UnavailableError("connection refused");
    }
    last_address_ = address;
    const bool is_other = conditions_.connections_max == 0;
    if (!is_other) --conditions_.connections_max;
    return std::make_unique<Connection>(this, is_other);
  };
}

}  // namespace graphdb::sim
