// A search or a count that one node asks of another is compared with the versions that are
// committed at its timestamp. Requests that a node answers for itself are not recorded.
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/graph/codec.h"
#include "core/shard/node_filter.h"
#include "core/storage/element_keys.h"
#include "proto/peer.pb.h"
#include "sim/explain/brief.h"
#include "sim/explain/cause/inquiry.h"

namespace graphdb::sim::cause {
namespace {

// The elements of a shard that exist at a timestamp, by logical key.
using Content = std::map<std::string, const Version*>;

Content ContentOf(const Past& past, ShardId shard, Timestamp at) {
  Content content;
  for (const auto& [key, versions] : past.keys(Db::kCluster)) {
    const Version* const version = Newest(versions, at, [](const Version&) { return true; });
    if (!Exists(version) || !storage::IsElementKey(key)) continue;
    if (past.ShardOf(Db::kCluster, key) == shard) content[key] = version;
  }
  return content;
}

std::optional<graph::Node> NodeOf(const std::string& key, const Version& version) {
  const auto parsed = storage::ParseLogicalKey(key);
  if (!parsed.ok() || parsed->tag != storage::Tag::kNode) return std::nullopt;
  const auto node = graph::DecodeNode(parsed->node, version.value);
  return node.ok() ? std::optional(*node) : std::nullopt;
}

struct Mistake {
  std::string key;  // empty for a count
  std::string right;
  std::string wrong;
};

std::optional<Mistake> CheckCount(const Content& content, const v1::CountElements& asked,
                                  uint64_t answer) {
  uint64_t count = 0;
  for (const auto& [key, version] : content) {
    const std::optional<graph::Node> node = NodeOf(key, *version);
    if (node.has_value() == asked.relationships()) continue;
    const auto edge = storage::ParseLogicalKey(key);
    const bool has_name =
        node ? node->HasLabel(asked.name()) : edge.ok() && edge->type == asked.name();
    if (asked.name().empty() || has_name) ++count;
  }
  if (count == answer) return std::nullopt;
  return Mistake{"",
                 absl::StrCat(count, asked.relationships() ? " relationships" : " nodes",
                              asked.name().empty() ? "" : " :", asked.name()),
                 absl::StrCat("the answer counts ", answer)};
}

std::optional<Mistake> CheckSearch(const Content& content, const v1::SearchNodes& asked,
                                   const v1::SearchResult& answer) {
  if (!asked.program().empty() || answer.index_missing()) return std::nullopt;
  std::set<std::string> returned;
  for (const v1::ReadEntry& entry : answer.nodes()) {
    const auto found = content.find(entry.key());
    const Version* const version = found == content.end() ? nullptr : found->second;
    const std::string right = VersionText(entry.key(), version);
    const Version given{.ts = Timestamp(entry.version()), .value = entry.value()};
    if (!SameContent(version, &given)) {
      return Mistake{entry.key(), right, "the answer has " + VersionText(entry.key(), &given)};
    }
    if (!returned.insert(entry.key()).second) {
      return Mistake{entry.key(), right, "the answer has the node twice"};
    }
  }
  const bool lists_all_nodes = !asked.filter().relationships() && asked.substring().empty() &&
                               !asked.has_terms() && !asked.has_vectors();
  if (!lists_all_nodes || !asked.from().empty() || !answer.resume().empty()) return std::nullopt;
  for (const auto& [key, version] : content) {
    const std::optional<graph::Node> node = NodeOf(key, *version);
    if (!node || returned.contains(key) || !shard::Matches(asked.filter(), *node)) continue;
    return Mistake{key, VersionText(key, version), "the node matches, but the answer lacks it"};
  }
  return std::nullopt;
}

std::optional<Mistake> CheckRead(const Past& past, const v1::ShardRequest& request,
                                 const v1::ReadResponse& answer) {
  const v1::ReadRequest& read = request.read();
  const Content content =
      ContentOf(past, ShardId(static_cast<uint16_t>(request.shard())), Timestamp(read.read_ts()));
  for (int i = 0; i < read.counts_size() && i < answer.counts_size(); ++i) {
    if (auto mistake = CheckCount(content, read.counts(i), answer.counts(i))) return mistake;
  }
  if (!read.has_search() || !answer.has_search()) return std::nullopt;
  return CheckSearch(content, read.search(), answer.search());
}

// "the index on :A(x) is being built", for each such index.
std::string UnbuiltText(const Past& past, Db db, ShardId shard, size_t position) {
  std::vector<std::string> names;
  const v1::ShardStateRecord state = past.ShardAt(db, shard, position);
  for (const v1::ShardIndex& index : state.indexes().indexes()) {
    if (index.built()) continue;
    names.push_back(index.properties().empty()
                        ? "the label index"
                        : absl::StrCat("the index on :", index.label(), "(",
                                       absl::StrJoin(index.properties(), ", "), ")"));
  }
  if (names.empty()) return "";
  return absl::StrCat("At that time ", GroupText(past.journal(), db, shard), " was still building ",
                      absl::StrJoin(names, " and "), ".");
}

Cause CauseOf(const Inquiry& inquiry, const Message& response, const v1::ShardRequest& request,
              const Mistake& mistake) {
  const Past& past = inquiry.past;
  const ShardId shard(static_cast<uint16_t>(request.shard()));
  const Timestamp at(request.read().read_ts());
  const v1::NodeFilter& filter = request.read().search().filter();
  const std::string group = GroupText(inquiry.journal, Db::kCluster, shard);
  const std::string asked = mistake.key.empty()
                                ? "a count"
                                : absl::StrCat("a search for :", filter.label(), "(",
                                               absl::StrJoin(filter.properties(), ", "), ")");
  Cause cause{absl::StrCat(mistake.key.empty() ? "a count" : KeyText(mistake.key), " on ", group),
              {0, absl::StrCat(mistake.right, ", as committed at the read's timestamp")},
              {response.event, absl::StrCat(ActorName(response.from), " answered ", asked, " on ",
                                            group, " at timestamp ", at.value())},
              mistake.wrong};
  const Version* const version =
      Newest(past.VersionsOf(Db::kCluster, mistake.key), at, [](const Version&) { return true; });
  if (version != nullptr) cause.before.event = past.write(version->written).event;
  if (cause.before.event > response.event) {
    cause.notes.emplace_back("The shard answered before it had applied that commit.");
  }
  const std::string unbuilt =
      UnbuiltText(past, Db::kCluster, shard, past.PositionAt(response.event));
  if (!unbuilt.empty()) cause.notes.push_back(unbuilt);
  return cause;
}

}  // namespace

MaybeCause TraceSearch(const Inquiry& inquiry) {
  const RecordedOp& op = *inquiry.witness.back();
  std::map<uint64_t, v1::ShardRequest> asked;  // by the id of the call
  MaybeCause cause;
  for (const Message& message : inquiry.journal.messages()) {
    const Duration sent = inquiry.journal.event(message.event).at;
    if (sent > op.completed) break;
    v1::PeerMessage peer;
    if (!peer.ParseFromString(message.bytes)) continue;
    v1::ShardRequest request;
    if (peer.has_request() && peer.request().group() < inquiry.journal.shards(Db::kCluster) &&
        request.ParseFromString(peer.request().body()) &&
        (request.read().has_search() || request.read().counts_size() > 0)) {
      request.set_shard(peer.request().group());
      asked[peer.request().id()] = request;
    }
    const auto call = peer.has_response() ? asked.find(peer.response().id()) : asked.end();
    v1::ShardResponse response;
    if (call == asked.end() || !response.ParseFromString(peer.response().body())) continue;
    const std::optional<Mistake> mistake = CheckRead(inquiry.past, call->second, response.read());
    if (!mistake) continue;
    cause = CauseOf(inquiry, message, call->second, *mistake);
    if (sent >= op.invoked) break;
    // An earlier statement may have written what it derived from the wrong answer.
    cause->notes.emplace_back("This wrong answer was given to an earlier statement.");
  }
  return cause;
}

MaybeCause DescribeRead(const Inquiry& inquiry) {
  if (inquiry.witness.empty() || !inquiry.witness.back()->done) return std::nullopt;
  const Past& past = inquiry.past;
  const RecordedOp& op = *inquiry.witness.back();
  Cause cause;
  cause.proven = false;
  cause.step = inquiry.AnswerOf(op);
  cause.after = "the answer is wrong, but no stored state was found to be";
  const size_t position = past.PositionAt(cause.step.event);
  const std::vector<std::string> keys = NamedKeys(inquiry);
  if (keys.empty()) {
    cause.subject = "the answer to " + Brief(op.text);
    cause.before = {0, "every index entry and count agrees with a scan of the stored versions"};
    for (uint16_t shard = 0; shard < inquiry.journal.shards(inquiry.db); ++shard) {
      const std::string unbuilt = UnbuiltText(past, inquiry.db, ShardId(shard), position);
      if (!unbuilt.empty()) cause.notes.push_back(unbuilt);
    }
    if (inquiry.journal.migrates()) return std::nullopt;
    return cause;
  }
  cause.subject = absl::StrCat(KeyText(keys[0]), ", as ", ActorName(op.client), " read it");
  std::vector<std::string> sides;
  for (const Db db : kBothDbs) {
    if (inquiry.journal.shards(db) == 0) continue;
    const ShardId shard = past.ShardOf(db, keys[0]);
    const Version* const version = Stored(past.VersionsOf(db, keys[0]), kMaxTimestamp, position);
    sides.push_back(absl::StrCat(DbText(db), ": ", VersionText(keys[0], version)));
    const Fields state = Select(StateFields(past, db, shard, position),
                                {"live.role.mode", "live.through", "import.", "read_floor"});
    cause.notes.push_back(absl::StrCat("The state of ", GroupText(inquiry.journal, db, shard),
                                       " was: ", DifferenceText(state, state), "."));
  }
  cause.before = {0, absl::StrJoin(sides, "; ")};
  return cause;
}

}  // namespace graphdb::sim::cause
