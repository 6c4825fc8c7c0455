#include "sim/bolt/script.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/bolt/packstream.h"

namespace graphdb::sim {
namespace {

using bolt::Packer;

// The tags are those of the specification, and are not shared with the server on purpose.
enum class Request : uint8_t {
  kHello = 0x01,
  kReset = 0x0f,
  kRun = 0x10,
  kBegin = 0x11,
  kCommit = 0x12,
  kRollback = 0x13,
  kDiscard = 0x2f,
  kPull = 0x3f,
  kLogOn = 0x6a,
};

constexpr int64_t kAll = -1;
constexpr int64_t kNewestResult = -1;

Packer Start(Request tag, size_t fields) {
  return std::move(Packer().Structure(static_cast<uint8_t>(tag), fields));
}

std::string TransactionOptions(bool write, Duration timeout) {
  Packer out;
  out.Map(2).String("mode").String(write ? "w" : "r");
  return out.String("tx_timeout").Integer(timeout.milliseconds()).bytes();
}

BoltStep RunText(absl::string_view text) {
  return {"RUN", Start(Request::kRun, 3).String(text).Map(0).Map(0).bytes()};
}

BoltStep RunOperation(const v1::ElementOp& op, absl::string_view options) {
  const bool appends = op.has_append_to_list();
  const uint64_t id = appends ? op.append_to_list().id() : op.get_node().id();
  Packer out = Start(Request::kRun, 3);
  out.String(absl::StrCat("MATCH (n) WHERE id(n) = $id WITH n, coalesce(n.l, []) AS items ",
                          appends ? "SET n.l = items + $item WITH items " : "",
                          "UNWIND items AS item RETURN item"));
  out.Map(2).String("id").Integer(static_cast<int64_t>(id));
  out.String("item").Integer(op.append_to_list().item().int_value());
  return {"RUN", absl::StrCat(out.bytes(), options)};
}

BoltStep Fetch(Request tag, int64_t count, bool needs_qid = false) {
  Packer out = Start(tag, 1);
  out.Map(2).String("n").Integer(count).String("qid");
  if (!needs_qid) out.Integer(kNewestResult);
  const bool pulls = tag == Request::kPull;
  return {.name = pulls ? "PULL" : "DISCARD",
          .message = out.bytes(),
          .records_max = pulls ? count : 0,
          .needs_qid = needs_qid};
}

BoltStep PullOperation(int operation, Random& rng, bool needs_qid = false) {
  BoltStep step = Fetch(Request::kPull, rng.Chance(1, 2) ? kAll : rng.Between(1, 8), needs_qid);
  step.operation = operation;
  return step;
}

// A read whose result is given up after a few rows.
void AddDiscardedRead(Random& rng, BoltScript* script) {
  script->push_back(RunText("UNWIND range(1, 300) AS i RETURN i"));
  script->push_back(Fetch(Request::kPull, rng.Between(1, 3)));
  script->push_back(Fetch(Request::kDiscard, kAll));
}

void AddStatements(const v1::BatchRequest& batch, Random& rng, BoltScript* script) {
  BoltScript later;  // results that are read after further statements have run
  for (int i = 0; i < batch.ops_size(); ++i) {
    script->emplace_back(RunOperation(batch.ops(i), Packer().Map(0).bytes())).operation = i;
    if (rng.Chance(1, 3)) {
      later.push_front(PullOperation(i, rng, /*needs_qid=*/true));
    } else {
      script->push_back(PullOperation(i, rng));
    }
    if (rng.Chance(1, 12)) AddDiscardedRead(rng, script);
  }
  script->insert(script->end(), later.begin(), later.end());
}

void AddEnd(Random& rng, BoltScript* script) {
  const uint64_t dice = rng.Below(20);
  if (dice == 0) return script->push_back({"ROLLBACK", Start(Request::kRollback, 0).bytes()});
  if (dice == 1) return script->push_back(ResetStep());
  if (dice == 2) {
    script->push_back(RunText("RETURN 1 / 0"));
    script->back().must_fail = true;
  }
  script->push_back({.name = "COMMIT",
                     .message = Start(Request::kCommit, 0).bytes(),
                     .may_commit = dice != 2,
                     .acknowledges = true});
}

}  // namespace

std::string BoltHandshake(bolt::Version version) {
  std::string bytes = "\x60\x60\xb0\x17";
  bytes += {0, 0, static_cast<char>(version.minor), static_cast<char>(version.major)};
  bytes.resize(bolt::kHandshakeBytes);
  return bytes;
}

BoltScript LoginScript(bolt::Version version, const std::string& user) {
  Packer token;
  token.Map(user.empty() ? 0 : 3);
  if (!user.empty()) {
    token.String("scheme").String("basic").String("principal").String(user);
    token.String("credentials").String("password");
  }
  Packer hello = Start(Request::kHello, 1);
  if (version < bolt::Version{5, 1}) return {{"HELLO", hello.bytes() + token.bytes()}};
  return {{"HELLO", hello.Map(0).bytes()},
          {"LOGON", Start(Request::kLogOn, 1).bytes() + token.bytes()}};
}

BoltScript DrawBoltScript(const v1::BatchRequest& batch, bool write, Duration timeout,
                          Random& rng) {
  const std::string options = TransactionOptions(write, timeout);
  BoltScript script;
  if (rng.Chance(1, 20)) AddDiscardedRead(rng, &script);
  if (batch.ops_size() == 1 && rng.Chance(2, 3)) {
    script.emplace_back(RunOperation(batch.ops(0), options)).may_commit = true;
    script.emplace_back(PullOperation(0, rng)).acknowledges = true;
    return script;
  }
  script.push_back({"BEGIN", Start(Request::kBegin, 1).bytes() + options});
  AddStatements(batch, rng, &script);
  AddEnd(rng, &script);
  return script;
}

BoltStep ResetStep() {
  return {.name = "RESET", .message = Start(Request::kReset, 0).bytes(), .resets = true};
}

}  // namespace graphdb::sim
