#include "sim/explain/rules.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace graphdb::sim {
namespace {

// The names of oracles, and the rule that they share.
constexpr std::pair<absl::string_view, absl::string_view> kRules[] = {
    {"abandon", "an abandoned command leaves a state that the commands allow"},
    {"admission", "only a node with an admitted data folder acts as a member"},
    {"answers", "a running gateway answers within the request's timeout"},
    {"audit", "the audit log is complete and describes the migration's state"},
    {"background", "background jobs leave time to the clients of a late node, and still advance"},
    {"backup", "every promised moment restores to its graph, schema and users"},
    {"bank", "the total of the accounts is constant, and no balance is negative"},
    {"bolt", "a Bolt session gives the answers that its state allows"},
    {"caches image", "a cache holds what the shards store at its timestamp"},
    {"cause", "a node stops, or a request fails, only if a fault has happened"},
    {"check", "every internal check holds, and every event ends"},
    {"claims", "the health, `can-stop` and readiness never count on a replica that cannot serve"},
    {"collection", "a shard removes exactly the versions and records that nobody needs"},
    {"command", "a command takes effect in the states that allow it, and in no other"},
    {"commit-order", "a single-shard commit is later than the decisions before it"},
    {"conflicts", "a shard accepts no part that conflicts with a prepared one"},
    {"comparison", "a comparison reports exactly the elements that differ"},
    {"constraints", "every element satisfies the constraints that are in force"},
    {"copy switch", "the copy equals the original at the timestamp that it claims"},
    {"damage", "a node stops when it reads damaged data"},
    {"definitions", "the indexes and constraints are those that were acknowledged"},
    {"degraded",
     "clients of the healthy nodes get their rate back, and the status names the gray node"},
    {"delta snapshot", "a file has exactly the commits of its timestamps"},
    {"digest", "a shard's maintained digest equals the digest of its keys"},
    {"durability", "a node relies only on data that its disk cannot lose"},
    {"election-safety", "a term has at most one leader"},
    {"elements queries results", "the answer equals that of the model"},
    {"entries", "each entry of a hold or a live migration changes a shard as its rule says"},
    {"epoch", "a shard changes its role only with a higher epoch"},
    {"exactly-once leaves requests", "a write takes effect at most once, and as reported"},
    {"examples", "the answer equals the recorded one"},
    {"exec", "an interrupted write takes effect once if the command says so, and else never"},
    {"feed", "the feed delivers every commit once, whole and in order"},
    {"fence", "a fenced or read-only database accepts no write"},
    {"file-format", "a valid file is read back unchanged, and a damaged one is refused"},
    {"fitness", "a node calls itself unfit if its disk has stalled, and never without a cause"},
    {"follower", "a follower leaves the complete part of its copy unchanged"},
    {"forming", "a cluster serves only after a majority of its nodes has started"},
    {"graph-ledger restored-cluster", "the graph is the result of the acknowledged writes"},
    {"graph-symmetry", "a relationship is listed at both of its nodes"},
    {"health", "status, readiness and plans fit the replicas that are really running"},
    {"hold", "a hold is listed until it expires or is released, and no longer"},
    {"holds", "a shard keeps exactly what its live holds need"},
    {"import restore", "a valid file gives exactly its graph, and any other file is refused"},
    {"indexes unique-keys", "index entries, unique keys and counts equal a scan of the data"},
    {"input invariant", "the user's statements succeed, and no invariant returns a row"},
    {"intents", "the intents are exactly those of the prepared transactions"},
    {"keys unique", "a unique key has at most one node, and a lookup finds that node"},
    {"leader-completeness", "a leader's log has every committed entry"},
    {"leadership", "a leader keeps its role, and serves, exactly while it has a quorum"},
    {"leaks", "a node holds resources only for running requests"},
    {"leases", "a reservation ends with its lease"},
    {"ledger", "an acknowledged write is present once, and a refused one is absent"},
    {"list-append phantoms counters",
     "the transactions have a serial order that explains their results"},
    {"live-read past time-travel", "a read returns the graph as of its timestamp"},
    {"liveness stalled", "requests and commands finish in time after the faults have ended"},
    {"log-matching", "two logs that share an entry are equal up to it"},
    {"membership", "a change of members completes as reported, with enough valid voters"},
    {"memory storm", "the memory and the event rate of a run stay within their limits"},
    {"mistake", "a node with a contradicting configuration is refused"},
    {"needless-stop", "a migration stops only if it has lost its hold"},
    {"one-cluster", "a node that has lost its disk does not found a second cluster"},
    {"operator status", "a report agrees with the state that it describes"},
    {"outage", "the loss of one shard neither stops the others nor splits a transaction"},
    {"pace starvation", "without faults, every request succeeds promptly"},
    {"phantom", "every committed write was sent by a client"},
    {"prepared", "a prepared transaction is resolved in time"},
    {"protocol", "a request gets an answer and has an effect that its state allows"},
    {"proxy", "a proxy hides redirects, keeps its limits and uses only its own databases"},
    {"read-floor", "nothing can commit at or below the timestamp of an answered read"},
    {"read-index", "a quorum confirms a read at or above the commit index"},
    {"read-mismatch", "a shifted read has the same result on both databases"},
    {"read-result", "a shard answers a read with the versions at its timestamp"},
    {"rebuild", "a node with wrong or damaged folders is refused, reported and rebuilt"},
    {"recover", "a recovery keeps the surviving data and shuts out the lost nodes"},
    {"refresh", "a transaction moves or commits only if nothing that it read was written since"},
    {"refusal", "a valid request is accepted, and an invalid one gets the right error"},
    {"register", "a read returns the latest write to its key"},
    {"resolution", "all shards resolve a transaction in the same way"},
    {"retry-records", "the new primary knows every request that was committed or fenced"},
    {"ring", "the nodes form one ring"},
    {"searches", "a search gives the same answer as a scan of all elements"},
    {"single-writer", "at most one of the two databases serves clients"},
    {"state-equality", "replicas that have applied the same entries hold the same data"},
    {"switch-backups", "every commit and time of a live migration is in one of its two backups"},
    {"state-machine-safety", "at most one entry is committed at an index"},
    {"scrub", "a scrub finds exactly the damage that exists, and no intact copy is lost"},
    {"statements", "a gateway lists, limits, interleaves and stops its statements as documented"},
    {"time-marks", "the time marks ascend and say when each timestamp was issued"},
    {"time-order", "a request gets a later timestamp than those that finished before it"},
    {"timestamps", "a confirmed leader issues each timestamp once, within the durable bound"},
    {"transactions", "a transaction takes effect whole and once, on data that is unchanged"},
    {"transfer", "a node catches up by snapshot and keeps no partial file"},
    {"transition", "the migration changes its state only as its state machine allows"},
    {"twin", "a copy of a node or a database does not disturb its original"},
    {"unique-id", "an id is assigned at most once"},
    {"upgrade-hold", "the version and the cluster key change only as the operator asked"},
    {"users", "a node admits exactly the requests that the current users may make"},
    {"version", "the cluster version is one that every member supports"},
    {"vote", "a node votes only for a log that is at least as new as its own"},
    {"write-skew", "of two transactions that read each other's key, one sees the other's write"},
    {"write-stall", "no shard is written to during a write stall"},
    {"zones", "every group survives the loss of a zone, and repair acts only when it is due"},
};

}  // namespace

std::string RuleOf(absl::string_view oracle) {
  for (const auto& [names, rule] : kRules) {
    for (const absl::string_view name : absl::StrSplit(names, ' ')) {
      if (name == oracle.substr(0, oracle.find('.'))) return std::string(rule);
    }
  }
  return absl::StrCat("the rule of `", oracle, "` in sim/oracles/README.md holds");
}

}  // namespace graphdb::sim
