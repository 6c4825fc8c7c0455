// The connection to Neo4j. It reaches the right server and the right database, refuses a server
// that it cannot trust to send every value exactly, repeats a statement only after an error that
// may pass and only for so long, and never reads behind its last bookmark.
#include <optional>
#include <string>
#include <utility>

#include "core/migrate/neo4j/source.h"
#include "sim/procedures/drills/neo4j_server.h"
#include "sim/procedures/drills/part_trial.h"
#include "sim/procedures/drills/part_trials.h"

namespace graphdb::sim {
namespace {

class Neo4jConnectionTrial : public PartTrial {
 public:
  explicit Neo4jConnectionTrial(Random& rng) : PartTrial("import", rng) {}

  void Run() {
    server_.graph().Write();
    conditions_.has_leader = rng_.Chance(1, 2);
    conditions_.needs_login = rng_.Chance(2, 3);
    if (rng_.Chance(1, 2)) conditions_.database = "movies";
    options_.endpoint = {"neo4j:7687", rng_.Chance(1, 2), conditions_.needs_login ? "neo4j" : "",
                         Neo4jServer::kPassword, conditions_.database};
    if (rng_.Chance(1, 3)) return CheckRefusal();
    absl::StatusOr<Source> source = Source::Open(options_);
    if (!ExpectOk("connecting", source.status())) return;
    ExpectEqual("the server in use",
                conditions_.has_leader && options_.endpoint.routes ? "leader:7687" : "neo4j:7687",
                server_.last_address());
    const std::string bookmark = source->Bookmark().value_or("none");
    CheckFailure(source->Sibling());
    ExpectEqual("the bookmark of a statement", bookmark, server_.last_bookmark());
    CheckLargeElement(source->Sibling());
    CheckWrongAnswer(source->Sibling());
  }

 private:
  using Code = absl::StatusCode;
  using Kind = migrate::neo4j::Kind;
  using Source = migrate::neo4j::Source;

  void CheckRefusal() {
    Code code = Code::kFailedPrecondition;
    const uint64_t dice = rng_.Below(6);
    if (dice == 0) {
      conditions_.needs_login = true;
      options_.endpoint.password = "wrong";
      code = Code::kUnauthenticated;
    } else if (dice == 1) {
      options_.endpoint.database = "other";
      code = Code::kNotFound;
    } else if (dice == 2) {
      conditions_.handshake = {0, 0, 4, 4};
      conditions_.has_utc_patch = false;
    } else if (dice == 3) {
      conditions_.has_store_id = false;
    } else {
      conditions_.handshake = Pick<std::string>(
          {"HTTP", {0, 0, 0, 0}, {0, 0, 3, 4}, {0, 0, 5, 5}, {0, 1, 4, 5}, {1, 0, 4, 5}});
    }
    ExpectCode("connecting to a server that does not fit", code, Source::Open(options_).status());
  }

  absl::Status RunAStatement(Source& source) {
    const uint64_t dice = rng_.Below(4);
    if (dice == 0) return source.Bookmark().status();
    if (dice == 1) return source.TakeCensus(Kind::kNodes, 4).status();
    if (dice == 2) return source.ReadPage(Kind::kNodes, {{0, 3}}, SIZE_MAX).status();
    return source.RecentStatements().status();
  }

  void CheckFailure(Source source) {
    const auto [name, code] = Pick<std::pair<const char*, Code>>(
        {{"Neo.ClientError.Security.Forbidden", Code::kPermissionDenied},
         {"Neo.ClientError.Security.AuthorizationExpired", Code::kUnauthenticated},
         {"Neo.ClientError.Statement.SyntaxError", Code::kInvalidArgument},
         {"Neo.ClientError.Cluster.NotALeader", Code::kUnavailable},
         {"Neo.ClientError.Statement.EntityNotFound", Code::kUnavailable},
         {"Neo.DatabaseError.General.UnknownError", Code::kUnavailable}});
    SetInput(name);
    // The last of these outlasts the client's patience.
    const int64_t failing_ms = Pick<int64_t>({1, 600, 5'000});
    conditions_.failure_code = [this, failing_ms, failure = name] {
      return slept_.milliseconds() < failing_ms ? failure : "";
    };
    const bool passes = code == Code::kUnavailable && failing_ms < options_.patience.milliseconds();
    ExpectCode("a statement that fails", passes ? Code::kOk : code, RunAStatement(source));
    ExpectEqual("that it is repeated", code == Code::kUnavailable, slept_ > Duration());
    conditions_.failure_code = [] { return ""; };
  }

  // A page of several ids can shrink, but a single element is a problem.
  void CheckLargeElement(Source source) {
    conditions_.failure_code = [] {
      return "Neo.TransientError.General.MemoryPoolOutOfMemoryError";
    };
    const uint64_t last = rng_.Below(2);
    const auto page = source.ReadPage(Kind::kNodes, {{0, last}}, SIZE_MAX);
    conditions_.failure_code = [] { return ""; };
    if (!ExpectOk("reading a page that is too large", page.status())) return;
    Expect(last == 0 ? page->has_value() && (*page)->problems.size() == 1 : !page->has_value(),
           "a page that is too large is neither divided nor reported");
  }

  void CheckWrongAnswer(Source source) {
    using Answer = Neo4jServer::WrongAnswer;
    ExpectOk("a statement", source.Bookmark().status());
    conditions_.wrong_answer = Pick({Answer::kNoBookmark, Answer::kEarlyRecord, Answer::kIgnored,
                                     Answer::kUnknown, Answer::kWrongRange});
    const absl::Status status = conditions_.wrong_answer == Answer::kWrongRange
                                    ? source.TakeCensus(Kind::kNodes, 4).status()
                                    : source.Bookmark().status();
    ExpectCode("a statement with a wrong answer", Code::kFailedPrecondition, status);
  }

  Neo4jServer server_{rng_};
  Neo4jServer::Conditions& conditions_ = server_.conditions();
  Duration slept_;
  migrate::neo4j::SourceOptions options_{
      .endpoint = {},
      .connect = server_.connector(),
      .sleep = [this](Duration time) { slept_ = slept_ + time; },
      .now_ms = [this] { return static_cast<uint64_t>(slept_.milliseconds()); },
      .patience = Duration::Seconds(2)};
};

}  // namespace

MaybeViolation TryNeo4jConnections(Random& rng) {
  return RepeatTrial<Neo4jConnectionTrial>(10, rng);
}

}  // namespace graphdb::sim
