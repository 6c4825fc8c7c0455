#include "sim/workload/protocol_bolt.h"

#include <deque>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/bolt/wire_values.h"

namespace graphdb::sim {
namespace {

using Request = BoltTrial::Request;

constexpr char kInvalidRequest[] = "Neo.ClientError.Request.Invalid";

// Its size or its number is next to one at which the encoding changes.
v1::Value DrawBoundaryValue(Random& rng) {
  const int64_t bits = rng.Chance(1, 40) ? 16 : rng.Chance(1, 4) ? 8 : 4;
  const int64_t size = rng.Chance(1, 8) ? 0 : (int64_t{1} << bits) - rng.Between(0, 1);
  const uint64_t kind = rng.Below(bits == 16 ? 2 : 8);
  v1::Value value;
  if (kind == 0) return WireText(std::string(static_cast<size_t>(size), 's'));
  if (kind == 1) value.set_bytes_value(std::string(static_cast<size_t>(size), '\xb1'));
  if (kind == 2) value.mutable_list_value();
  WireEntries entries;
  for (int64_t i = 0; i < size && (kind == 2 || kind == 3); ++i) {
    if (kind == 2) value.mutable_list_value()->add_items()->set_int_value(i);
    if (kind == 3) entries.emplace_back(absl::StrCat(1'000 + i), WireInteger(i));
  }
  if (kind <= 3) return kind == 3 ? WireMap(entries) : value;
  constexpr int kWidths[] = {4, 7, 15, 31};
  const int64_t power = int64_t{1} << kWidths[rng.Below(std::size(kWidths))];
  const int64_t edge = rng.Chance(1, 2) ? power : -power;
  return WireInteger(edge - rng.Between(0, 1));
}

// A node, a relationship, and a path that returns to its start against a relationship's direction.
// The ids of the relationships are not known, and are left out.
std::vector<v1::Value> GraphValues(const ProtocolPlace& place) {
  std::vector<v1::Value> values(3);
  v1::PathValue* const path = values[2].mutable_path_value();
  for (const int64_t number : {0, 1, 0}) {
    v1::NodeValue* const node = path->add_nodes();
    node->set_id(place.first_id + static_cast<uint64_t>(number));
    node->add_labels(place.label);
    *node->mutable_properties() = WireMap({{"tag", WireInteger(number)}}).map_value();
  }
  for (const int64_t tag : {1, 2}) {
    v1::RelationshipValue* const edge = path->add_relationships();
    edge->set_start(place.first_id);
    edge->set_end(place.first_id + 1);
    edge->set_type(place.label);
    *edge->mutable_properties() = WireMap({{"tag", WireInteger(tag)}}).map_value();
  }
  *values[0].mutable_node_value() = path->nodes(1);
  *values[1].mutable_relationship_value() = path->relationships(0);
  return values;
}

std::string WithoutRelationshipIds(v1::Value value) {
  if (value.has_relationship_value()) value.mutable_relationship_value()->clear_id();
  for (int i = 0; i < value.path_value().relationships_size(); ++i) {
    value.mutable_path_value()->mutable_relationships(i)->clear_id();
  }
  return value.SerializeAsString();
}

// The states of the specification, with the results that are open.
struct SessionModel {
  enum State : uint8_t { kNew, kLoggedOut, kReady, kFailed, kClosed };
  struct Result {
    std::deque<v1::Value> rows;
    int64_t mark = 0;
  };

  int version = 0;
  State state = kNew;
  bool in_transaction = false;
  bool read_only = false;
  std::map<int64_t, Result> results = {};
  int64_t last_qid = -1;
  std::vector<int64_t> uncommitted = {};  // marks

  static bool Fetches(const Request& r) { return r.name == "PULL" || r.name == "DISCARD"; }
  int64_t QidOf(const Request& r) const { return r.qid == -1 ? last_qid : r.qid; }
  bool Ignores(const Request& r) const {
    return state == kFailed && (r.name != "RESET" || !r.malformed.empty());
  }

  bool Allows(const Request& r) const {
    if (state == kNew) return r.name == "HELLO";
    if (state == kLoggedOut) return r.name == "LOGON";
    if (r.name == "RESET") return true;
    if (Fetches(r)) return results.contains(QidOf(r)) && (r.count > 0 || r.count == -1);
    if (in_transaction) return r.name == "RUN" || r.name == "COMMIT" || r.name == "ROLLBACK";
    return results.empty() && (r.name == "RUN" || r.name == "BEGIN" || r.name == "ROUTE" ||
                               r.name == "TELEMETRY" || (r.name == "LOGOFF" && version >= 51));
  }

  // Empty if the request is valid.
  std::string ErrorOf(const Request& r) const {
    if (!r.malformed.empty()) return r.malformed;
    if (!Allows(r)) return kInvalidRequest;
    const bool denied = r.mark != 0 && (in_transaction ? read_only : r.read_only);
    return denied ? "Neo.ClientError.Statement.AccessMode" : r.error;
  }

  void Enter(State next) { *this = {.version = version, .state = next}; }
  void Fail() { Enter(state == kReady ? kFailed : kClosed); }

  void Succeed(const Request& r, bool has_more) {
    if (r.name == "RUN") {
      results[++last_qid] = {{r.rows.begin(), r.rows.end()}, r.mark};
      if (in_transaction && r.mark != 0) uncommitted.push_back(r.mark);
    } else if (Fetches(r)) {
      if (!has_more) results.erase(QidOf(r));
    } else if (r.name == "BEGIN") {
      in_transaction = true;
      read_only = r.read_only;
    } else {
      Enter(r.name == "LOGOFF" || (r.name == "HELLO" && version >= 51) ? kLoggedOut : kReady);
    }
  }
};

const char* DrawRequestName(const SessionModel& model, Random& rng) {
  const bool logged_in = model.state >= SessionModel::kReady;
  if (rng.Chance(1, logged_in ? 6 : 30)) {
    return kRequestTags[rng.Below(std::size(kRequestTags))].first;
  }
  if (!logged_in) return model.state == SessionModel::kNew ? "HELLO" : "LOGON";
  if (model.state == SessionModel::kFailed) return rng.Chance(1, 4) ? "COMMIT" : "RESET";
  if (!model.results.empty() && (!model.in_transaction || rng.Chance(1, 2))) {
    return rng.Chance(1, 4) ? "DISCARD" : "PULL";
  }
  if (rng.Chance(model.in_transaction ? 2 : 1, 3)) return "RUN";
  return model.in_transaction ? "COMMIT" : "BEGIN";
}

std::vector<v1::Value> DrawRun(const ProtocolPlace& place, Random& rng, Request* request) {
  const uint64_t dice = rng.Below(12);
  std::string text = "UNWIND $items AS v RETURN v";
  v1::Value items;
  if (dice < 5) {
    request->mark = place.first_mark;
    text = MarkingStatement(place.label, request->mark, /*fails=*/dice == 0);
    if (dice == 0) request->error = "Neo.ClientError.Statement.ArithmeticError";
  } else if (dice < 7) {
    text = absl::StrCat("MATCH p = (a)-[r {tag: 1}]->(b)<-[{tag: 2}]-(a) WHERE id(a) = ",
                        place.first_id, " UNWIND [b, r, p] AS v RETURN v");
    request->rows = GraphValues(place);
  } else {
    for (uint64_t left = rng.Below(6); left > 0; --left) {
      *items.mutable_list_value()->add_items() = request->rows.emplace_back(DrawBoundaryValue(rng));
    }
  }
  return {WireText(text), WireMap({{"items", items}})};
}

std::vector<v1::Value> DrawFields(const ProtocolPlace& place, const SessionModel& model,
                                  Random& rng, Request* request) {
  const std::string& name = request->name;
  if (name == "RESET" || name == "COMMIT" || name == "ROLLBACK" || name == "LOGOFF") return {};
  if (name == "TELEMETRY") return {WireInteger(1)};
  if (name == "ROUTE") return {WireMap({}), v1::Value(), WireMap({})};
  if (SessionModel::Fetches(*request)) {
    request->count = rng.Chance(1, 2) ? -1 : rng.Between(rng.Chance(1, 8) ? -2 : 1, 3);
    if (model.in_transaction && rng.Chance(1, 3)) request->qid = rng.Between(-1, model.last_qid);
    return {WireMap({{"n", WireInteger(request->count)}, {"qid", WireInteger(request->qid)}})};
  }
  if (name != "RUN" && name != "BEGIN") return {WireMap({})};
  std::vector<v1::Value> fields;
  if (name == "RUN") fields = DrawRun(place, rng, request);
  request->read_only = rng.Chance(1, 6);
  const bool lost = name == "BEGIN" && rng.Chance(1, 16);
  if (lost) request->error = "Neo.ClientError.Database.DatabaseNotFound";
  fields.push_back(WireMap({{"mode", WireText(request->read_only ? "r" : "w")},
                            {"db", WireText(lost ? "other" : "GraphDB")},
                            {"tx_timeout", WireInteger(2'000)}}));
  return fields;
}

// Whether no fault explains the error.
bool BlamesClient(const std::string& code) {
  return code.empty() || absl::StrContains(code, "Error.Request.") ||
         absl::StrContains(code, "Error.Statement.") || absl::StrContains(code, "DatabaseNotFound");
}

// Takes the rows that a PULL or DISCARD has consumed from `result`.
std::string JudgeFetch(const Request& r, const std::vector<v1::Value>& records,
                       const v1::Value& summary, SessionModel::Result* result) {
  const bool has_more = WireEntry(summary, "has_more").bool_value();
  const int64_t left = std::ssize(result->rows);
  if (has_more ? r.count == -1 || r.count > left : r.count != -1 && r.count < left) {
    return absl::StrCat("for ", r.count, " of ", left, " rows has a wrong has_more");
  }
  const int64_t taken = has_more ? r.count : left;
  if (std::ssize(records) != (r.name == "PULL" ? taken : 0)) {
    return absl::StrCat("for ", r.count, " of ", left, " rows got ", records.size());
  }
  for (size_t i = 0; i < records.size(); ++i) {
    const v1::ListValue& row = records[i].list_value();
    if (row.items_size() == 1 &&
        WithoutRelationshipIds(row.items(0)) == result->rows[i].SerializeAsString()) {
      continue;
    }
    constexpr size_t kShownBytes = 300;
    return absl::StrCat("got ", row.ShortDebugString().substr(0, kShownBytes), " instead of ",
                        result->rows[i].ShortDebugString().substr(0, kShownBytes));
  }
  result->rows.erase(result->rows.begin(), result->rows.begin() + taken);
  if (has_more) return "";
  std::string told = WireEntry(summary, "type").string_value();
  for (const char* counter : {"nodes-created", "labels-added", "properties-set"}) {
    absl::StrAppend(&told, " ", WireEntry(WireEntry(summary, "stats"), counter).int_value());
  }
  return told == (result->mark != 0 ? "w 1 2 3" : "r 0 0 0") ? "" : "has the summary " + told;
}

std::string JudgeAnswer(const Request& r, const WireMessage& answer,
                        const std::vector<v1::Value>& records, SessionModel* model, Marks* marks) {
  if (model->state == SessionModel::kClosed) return "was answered after a failed login";
  const bool ignored = answer.tag == kIgnoredAnswer;
  if (ignored != model->Ignores(r)) return ignored ? "was ignored" : "was not ignored";
  if (!records.empty() && (ignored || r.name != "PULL")) return "got records";
  if (ignored) return "";
  if (answer.fields.size() != 1) return "got a malformed answer";
  const v1::Value& summary = answer.fields[0];
  const std::string error = model->ErrorOf(r);
  if (answer.tag == kFailureAnswer) {
    const std::string& code =
        WireEntry(summary, model->version >= 57 ? "neo4j_code" : "code").string_value();
    // The limits are lower before the login.
    const bool too_large = model->state < SessionModel::kReady && absl::StrContains(code, "Limit");
    model->Fail();
    const bool excused =
        too_large || (!BlamesClient(code) && error != kInvalidRequest && r.name != "RESET");
    if (excused || (!error.empty() && code == error)) return "";
    return absl::StrCat("failed with '", code, "' instead of '", error,
                        "': ", WireEntry(summary, "message").string_value());
  }
  if (answer.tag != kSuccessAnswer || !error.empty()) return "did not fail with " + error;
  const bool has_more = WireEntry(summary, "has_more").bool_value();
  std::vector<int64_t> committed = r.name == "COMMIT" ? model->uncommitted : std::vector<int64_t>();
  if (SessionModel::Fetches(r)) {
    SessionModel::Result& result = model->results.at(model->QidOf(r));
    if (std::string wrong = JudgeFetch(r, records, summary, &result); !wrong.empty()) return wrong;
    if (!has_more && !model->in_transaction && result.mark != 0) committed = {result.mark};
  }
  for (const int64_t mark : committed) (*marks)[mark] = Outcome::kOk;
  if (!committed.empty() && !WireEntry(summary, "bookmark").has_string_value()) {
    return "committed without a bookmark";
  }
  if (r.name == "RUN" && model->in_transaction) {
    const v1::Value& qid = WireEntry(summary, "qid");
    if (!qid.has_int_value() || model->results.contains(qid.int_value())) return "has no new qid";
    model->last_qid = qid.int_value() - 1;  // the server chooses it
  }
  model->Succeed(r, has_more);
  return "";
}

}  // namespace

std::string MarkingStatement(const std::string& label, int64_t mark, bool fails) {
  return absl::StrCat("CREATE (n:", label, "Mark:", label, "Extra {mark: ", mark, ", a: 1, b: 0})",
                      fails ? " WITH n RETURN n.a / n.b" : "");
}

BoltTrial::BoltTrial(const ProtocolPlace& place, Random& rng) {
  constexpr int kSpoken[] = {44, 44, 50, 51, 52, 53, 54, 56, 57, 58};
  version_ = kSpoken[rng.Below(std::size(kSpoken))];
  dialect_ = {.element_ids = version_ >= 50, .utc = version_ >= 50};
  // The first proposal is unknown. The second is a range, whose upper end may be unknown too.
  const int above = version_ % 10 == 4 || version_ == 58 ? static_cast<int>(rng.Below(2)) : 0;
  dialogue_.handshake = "\x60\x60\xb0\x17";
  dialogue_.handshake += {0,
                          0,
                          0,
                          9,
                          0,
                          static_cast<char>(above + rng.Between(0, 1)),
                          static_cast<char>(version_ % 10 + above),
                          static_cast<char>(version_ / 10)};
  dialogue_.handshake.resize(20);
  // This model assumes that there are no faults. It only makes most of the requests valid.
  SessionModel model{.version = version_};
  ProtocolPlace next = place;
  for (int left = 30; left > 0 && model.state != SessionModel::kClosed; --left, ++next.first_mark) {
    Request& request = requests_.emplace_back(Request{.name = DrawRequestName(model, rng)});
    WireMessage message{TagOfRequest(request.name), DrawFields(next, model, rng, &request)};
    const uint64_t flaw = request.name == "RESET" ? UINT64_MAX : rng.Below(120);
    if (flaw == 0) message.fields.emplace_back();
    std::string& bytes = dialogue_.messages.emplace_back(EncodeWireMessage(message, dialect_, rng));
    if (flaw == 1) bytes.resize(1 + rng.Below(bytes.size() - 1));
    if (flaw == 2) bytes += '\x01';
    if (flaw <= 2) request.malformed = kInvalidRequest;
    if (model.Ignores(request)) continue;
    model.ErrorOf(request).empty() ? model.Succeed(request, request.count == 1) : model.Fail();
  }
}

std::string BoltTrial::Judge(const BoltTranscript& transcript, Marks* marks, Clue* clue) const {
  const std::string agreed = {0, 0, static_cast<char>(version_ % 10),
                              static_cast<char>(version_ / 10)};
  if (!transcript.version.empty() && transcript.version != agreed) {
    *clue = WithValues(absl::BytesToHexString(agreed), absl::BytesToHexString(transcript.version));
    return absl::StrCat("the handshake did not choose version ", version_ / 10, ".", version_ % 10);
  }
  for (const Request& request : requests_) (*marks)[request.mark] = Outcome::kFail;
  SessionModel model{.version = version_};
  std::string sent = absl::StrCat("Bolt ", version_ / 10, ".", version_ % 10, ":");
  auto bytes = transcript.answers.begin();
  for (const Request& request : requests_) {
    absl::StrAppend(&sent, " ", request.name);
    const std::string refusal = model.Ignores(request) ? "IGNORED" : model.ErrorOf(request);
    if (refusal.empty()) {
      if (request.name == "RUN" && !model.in_transaction) marks->erase(request.mark);
      for (const int64_t mark : model.uncommitted) {
        if (request.name == "COMMIT") marks->erase(mark);
      }
    }
    std::vector<v1::Value> records;
    absl::StatusOr<WireMessage> answer;
    do {
      if (bytes == transcript.answers.end()) return "";
      answer = DecodeWireMessage(*bytes++, dialect_);
      if (!answer.ok()) {
        *clue = WithValues("a valid message", answer.status().message());
        return absl::StrCat(sent, ": ", answer.status().message());
      }
      if (answer->tag == kRecordAnswer) records.push_back(answer->fields.at(0));
    } while (answer->tag == kRecordAnswer);
    const std::string wrong = JudgeAnswer(request, *answer, records, &model, marks);
    if (wrong.empty()) continue;
    *clue = WithValues(refusal.empty() ? "SUCCESS with the model's rows and summary" : refusal,
                       absl::StrCat(request.name, " ", wrong));
    return absl::StrCat(sent, " ", wrong);
  }
  return "";
}

}  // namespace graphdb::sim
