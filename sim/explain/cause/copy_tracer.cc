// A database that receives a copy claims from time to time that the copy is complete through some
// timestamp. An element goes wrong at the first claim that is not true of it.
#include <algorithm>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/storage/element_keys.h"
#include "core/storage/packed_versions.h"
#include "core/storage/restore_marker.h"
#include "sim/explain/cause/inquiry.h"
#include "sim/oracles/key_elements.h"

namespace graphdb::sim::cause {
namespace {

struct Claim {
  enum class Kind : uint8_t {
    kStream,  // a follower's shard is complete through a timestamp, and may hold newer versions
    kFile,    // the database is exactly the other one at a timestamp
    kSwitch,  // the database holds all that the other one has stored
  };
  const Write* write = nullptr;
  Kind kind = Kind::kStream;
  Db db = Db::kCluster;
  Timestamp through;
  std::optional<ShardId> shard = {};
};

std::optional<Claim> ClaimOfRestore(const Write& write) {
  for (const env::KvBatch::Op& op : write.batch.ops()) {
    if (op.kind != env::KvBatch::Kind::kPut ||
        storage::TagOfKey(op.key) != storage::Tag::kNodeLocal) {
      continue;
    }
    const auto marker = storage::DecodeRestoreMarker(op.value);
    if (!marker.ok() || marker->state != storage::RestoreMarker::State::kComplete) continue;
    return Claim{&write, Claim::Kind::kFile, write.db, marker->to_seq};
  }
  return std::nullopt;
}

std::optional<Claim> ClaimOfMeta(const Past& past, const Write& write) {
  const v1::LiveState was = past.MigrationAt(write.position - 1);
  const v1::LiveState live = past.MigrationAt(write.position);
  if (live.switches() > was.switches() || (live.diverged() && !was.diverged())) {
    const Db follower = was.cluster_is_primary() ? Db::kSource : Db::kCluster;
    return Claim{&write, Claim::Kind::kSwitch, follower, kMaxTimestamp};
  }
  const v1::CopyState copy = past.MetaAt(write.db, write.position).copy();
  const bool was_idle = past.MetaAt(write.db, write.position - 1).copy().phase() == v1::COPY_IDLE;
  if (was_idle || copy.phase() != v1::COPY_IDLE) return std::nullopt;
  return Claim{&write, Claim::Kind::kFile, write.db, Timestamp(copy.through())};
}

std::optional<Claim> ClaimOfShard(const Past& past, const Write& write) {
  const v1::LiveShard live = past.ShardAt(write.db, write.group, write.position).live();
  if (live.role().mode() == v1::LIVE_FOLLOWER) {
    if (live.through() == 0 || live.role().abandoned()) return std::nullopt;
    return Claim{&write, Claim::Kind::kStream, write.db, Timestamp(live.through()), write.group};
  }
  // A follower that leaves without its primary keeps only the complete part of its copy.
  const v1::LiveShard was = past.ShardAt(write.db, write.group, write.position - 1).live();
  if (was.role().mode() != v1::LIVE_FOLLOWER || !was.role().abandoned()) return std::nullopt;
  uint64_t through = 0;
  for (uint16_t shard = 0; shard < past.journal().shards(write.db); ++shard) {
    through = std::max(through,
                       past.ShardAt(write.db, ShardId(shard), write.position - 1).live().through());
  }
  if (through == 0 || through > was.through()) return std::nullopt;
  return Claim{&write, Claim::Kind::kFile, write.db, Timestamp(through), write.group};
}

std::vector<Claim> ClaimsOf(const Past& past) {
  std::vector<Claim> claims;
  for (const Write& write : past.journal().writes()) {
    if (!write.first || write.position == 0) continue;
    std::optional<Claim> claim;
    if (write.kind == Write::Kind::kRestore) {
      claim = ClaimOfRestore(write);
    } else if (write.group != kMetaGroup) {
      claim = ClaimOfShard(past, write);
    } else if (write.db == Db::kCluster) {
      claim = ClaimOfMeta(past, write);
    }
    if (claim) claims.push_back(*claim);
  }
  return claims;
}

// An import whose verification has failed makes no claim, although its last batch was meant to
// complete the copy.
std::optional<Claim> ClaimOfFailedImport(const Inquiry& inquiry) {
  const Past& past = inquiry.past;
  std::optional<Claim> claim;
  if (!inquiry.Says("differs from the file")) return claim;
  for (const Write* write : past.history(Db::kCluster)) {
    const v1::ShardCommand command = past.CommandOf(*write);
    if (!command.has_import() && !command.control().has_import_versions()) continue;
    const Timestamp to(past.MetaAt(Db::kCluster, write->position).copy().to_timestamp());
    claim = Claim{write, Claim::Kind::kFile, Db::kCluster, to};
  }
  return claim;
}

// One key at one claim.
struct Comparison {
  const Claim* claim = nullptr;
  const Version* copy = nullptr;
  const Version* original = nullptr;
};

Comparison Compare(const Past& past, const Claim& claim, const std::string& key) {
  const size_t at = claim.write->position;
  const bool stream = claim.kind == Claim::Kind::kStream;
  // A commit at or below the claimed timestamp counts even if it is stored only later.
  const auto counts = [&](const Version& version) {
    if (version.written > at) return version.by_client && claim.kind != Claim::Kind::kSwitch;
    return version.collected || version.removed > at;
  };
  return {&claim,
          Stored(past.VersionsOf(claim.db, key), stream ? claim.through : kMaxTimestamp, at),
          Newest(past.VersionsOf(Other(claim.db), key), claim.through, counts)};
}

// A file has one timestamp for each relationship, that of its out edge. The other keys of a
// relationship may therefore be newer in a correct copy.
bool Agree(const std::string& key, const Version* a, const Version* b) {
  return SameContent(a, b) && (!Exists(a) || a->ts == b->ts || !storage::IsElementKey(key));
}

// The last change of a key from right to wrong.
struct Turn {
  std::string key;
  Comparison right;  // has no claim if the key was wrong at the first one
  Comparison wrong;
  bool lasts = false;
};

std::optional<Turn> FindTurn(const Past& past, const std::vector<Claim>& claims,
                             const std::string& key) {
  const ShardId shards[] = {past.ShardOf(Db::kCluster, key), past.ShardOf(Db::kSource, key)};
  std::optional<Turn> turn;
  Comparison right;
  for (const Claim& claim : claims) {
    if (claim.shard && claim.shard != shards[static_cast<size_t>(claim.db)]) continue;
    const Comparison now = Compare(past, claim, key);
    const bool own = claim.kind == Claim::Kind::kFile && !claim.shard && now.copy != nullptr &&
                     now.copy->by_client;
    if (own || Agree(key, now.copy, now.original)) {
      right = now;
      if (turn) turn->lasts = false;
    } else if (!turn || !turn->lasts) {
      turn = Turn{key, right, now, true};
    }
  }
  return turn;
}

bool Carries(const v1::ShardCommand& command, const std::string& key, Timestamp ts) {
  bool found = false;
  storage::ForEachVersion(command.control().apply_copy().versions(),
                          [&](const storage::VersionView& version) {
                            found = found || (version.key == key && version.ts == ts);
                            return absl::OkStatus();
                          })
      .IgnoreError();
  const v1::ImportVersions& import =
      command.has_import() ? command.import() : command.control().import_versions();
  return found || absl::c_any_of(import.versions(), [&](const v1::ImportedVersion& version) {
           return version.key() == key && version.commit_ts() == ts.value();
         });
}

struct Blame {
  const Write* write = nullptr;
  std::string why;
};

// The step is the claim itself unless an earlier write mishandled the version.
Blame FindBlame(const Past& past, const Turn& turn) {
  const auto& [claim, copy, original] = turn.wrong;
  const auto is_copy = [&turn](const Version& version) {
    return Agree(turn.key, &version, turn.wrong.copy);
  };
  if (copy != nullptr && !copy->by_client && (original == nullptr || copy->ts >= original->ts) &&
      absl::c_none_of(past.VersionsOf(Other(claim->db), turn.key), is_copy)) {
    return {&past.write(copy->written), absl::StrCat("The step stored a version that ",
                                                     DbText(Other(claim->db)), " never had.")};
  }
  if (original == nullptr || (copy != nullptr && copy->ts > original->ts)) {
    return {claim->write, absl::StrCat("The version was left behind. It was stored at ",
                                       TimeText(past.journal(), past.write(copy->written).event),
                                       " and should have been removed by now.")};
  }
  const size_t since = turn.right.claim == nullptr ? 0 : turn.right.claim->write->position;
  for (const Version& version : past.VersionsOf(claim->db, turn.key)) {
    if (version.ts != original->ts || version.removed <= since ||
        version.removed > claim->write->position) {
      continue;
    }
    return {&past.write(version.removed), "The step removed the right version."};
  }
  const Write* carrier = nullptr;
  for (const Write* write : past.history(claim->db)) {
    if (write->position > claim->write->position) break;
    if (Carries(past.CommandOf(*write), turn.key, original->ts)) carrier = write;
  }
  if (carrier != nullptr) {
    return {carrier, "The entry carried the right version, but applying it did not store that."};
  }
  if (claim->write->kind == Write::Kind::kRestore) {
    return {claim->write, "The step marked the restore as complete without the right version."};
  }
  return {claim->write, absl::StrCat("The step passed the change by: no entry of ",
                                     DbText(claim->db), " had carried it.")};
}

// Whether the other database knew of the version in time to send it.
std::string OriginText(const Past& past, const Turn& turn) {
  const Write& origin = past.write(turn.wrong.original->written);
  std::string text =
      absl::StrCat("The right version was stored ",
                   origin.position > turn.wrong.claim->write->position ? "only " : "", "at ",
                   TimeText(past.journal(), origin.event));
  if (turn.wrong.original->by_client && storage::IsElementKey(turn.key)) {
    const bool logged = absl::c_any_of(origin.batch.ops(), [&](const env::KvBatch::Op& op) {
      return storage::TagOfKey(op.key) == storage::Tag::kChangeLog &&
             absl::StrContains(op.value, turn.key);
    });
    absl::StrAppend(&text, logged ? ", with" : ", without", " a change record");
  }
  return absl::StrCat(text, ": ", WriteText(past, origin), ".");
}

// The plan of a live migration may damage a node on purpose.
bool IsPlannedDamage(const Journal& journal, const std::string& key) {
  const std::string text = KeyText(key) + " is damaged on ";
  return absl::c_any_of(journal.remarks(), [&text](const Remark& remark) {
    return remark.kind == TraceEvent::Kind::kFault && absl::StartsWith(remark.text, text);
  });
}

std::string ThroughText(const Claim& claim) {
  if (claim.kind == Claim::Kind::kSwitch) return "at the fence";
  return absl::StrCat("at timestamp ", claim.through.value());
}

Cause CauseOf(const Inquiry& inquiry, const std::vector<Claim>& claims, const Turn& turn) {
  const Past& past = inquiry.past;
  const Claim& claim = *turn.wrong.claim;
  Blame blame = FindBlame(past, turn);
  if (IsPlannedDamage(inquiry.journal, turn.key) && claims.back().kind == Claim::Kind::kSwitch) {
    blame = {
        claims.back().write,
        absl::StrCat("The plan damaged the node at ", TimeText(inquiry.journal, blame.write->event),
                     ", so the step should have found the digests to differ.")};
  }
  Cause cause;
  cause.subject =
      absl::StrCat(KeyText(turn.key), " on ",
                   GroupText(inquiry.journal, claim.db, past.ShardOf(claim.db, turn.key)));
  // Later claims may still be true, because they are about earlier timestamps.
  Comparison right;
  for (const Claim& earlier : claims) {
    if (earlier.write->position >= blame.write->position) break;
    if (earlier.shard && earlier.shard != past.ShardOf(earlier.db, turn.key)) continue;
    const Comparison then = Compare(past, earlier, turn.key);
    if (Agree(turn.key, then.copy, then.original)) right = then;
  }
  if (right.claim != nullptr) {
    cause.before = {right.claim->write->event,
                    absl::StrCat(VersionText(turn.key, right.copy), " on both sides ",
                                 ThroughText(*right.claim))};
  } else {
    const Version* const original = turn.wrong.original;
    cause.before = {original == nullptr ? 0 : past.write(original->written).event,
                    absl::StrCat(VersionText(turn.key, original), " on ", DbText(Other(claim.db)),
                                 ", before the first copy was complete")};
  }
  cause.step = inquiry.StepOf(*blame.write);
  cause.after = absl::StrCat(ThroughText(claim), ", ", DbText(claim.db), ": ",
                             VersionText(turn.key, turn.wrong.copy), "; ", DbText(Other(claim.db)),
                             ": ", VersionText(turn.key, turn.wrong.original));
  cause.notes = {blame.why};
  if (turn.wrong.original != nullptr) cause.notes.push_back(OriginText(past, turn));
  inquiry.NoteProposal(*blame.write, &cause);
  return cause;
}

std::set<std::string> AllKeys(const Past& past) {
  std::set<std::string> keys;
  for (const Db db : kBothDbs) {
    for (const auto& [key, versions] : past.keys(db)) {
      if (storage::ParseLogicalKey(key).ok()) keys.insert(key);
    }
  }
  return keys;
}

// The place at which the message spells out the key, as in "node 5" but not in "node 51".
size_t FindKey(const std::string& message, const std::string& key) {
  const std::string name = storage::DescribeKey(key);
  for (size_t at = message.find(name); at != std::string::npos; at = message.find(name, at + 1)) {
    if (!absl::ascii_isdigit(static_cast<unsigned char>(message[at + name.size()]))) return at;
  }
  return std::string::npos;
}

}  // namespace

std::vector<std::string> NamedKeys(const Inquiry& inquiry) {
  std::vector<uint64_t> ids = inquiry.clue.elements;
  for (const char* text : {"relationship ", "get_node { id: ", "expand { id: "}) {
    for (const uint64_t id : inquiry.NumbersAfter(text)) ids.push_back(id);
  }
  std::vector<std::pair<size_t, std::string>> ranked;
  for (const std::string& key : AllKeys(inquiry.past)) {
    const std::vector<uint64_t> own = ElementsOfKey(key);
    const size_t spelled = FindKey(inquiry.message, key);
    const bool lists = own.size() > 1 && absl::c_linear_search(ids, own[1]);
    if (spelled != std::string::npos) {
      ranked.emplace_back(spelled, key);
    } else if (absl::c_linear_search(ids, own[0]) || (lists && inquiry.Says("expand"))) {
      const bool is_node = storage::TagOfKey(key) == storage::Tag::kNode;
      ranked.emplace_back(inquiry.message.size() + (is_node ? 0 : 1), key);
    }
  }
  std::sort(ranked.begin(), ranked.end());
  std::vector<std::string> keys;
  keys.reserve(ranked.size());
  for (auto& [rank, key] : ranked) keys.push_back(std::move(key));
  return keys;
}

MaybeCause TraceNamedCopy(const Inquiry& inquiry) {
  const std::vector<Claim> claims = ClaimsOf(inquiry.past);
  for (const std::string& key : NamedKeys(inquiry)) {
    const std::optional<Turn> turn = FindTurn(inquiry.past, claims, key);
    if (!turn || (IsPlannedDamage(inquiry.journal, key) && inquiry.oracle != "switch")) continue;
    return CauseOf(inquiry, claims, *turn);
  }
  return std::nullopt;
}

MaybeCause TraceAnyCopy(const Inquiry& inquiry) {
  std::vector<Claim> claims = ClaimsOf(inquiry.past);
  if (const std::optional<Claim> failed = ClaimOfFailedImport(inquiry)) claims.push_back(*failed);
  // Prefers a key that is still wrong, and then the one that went wrong first.
  const auto rank = [](const Turn& turn) {
    return std::tuple(!turn.lasts, turn.wrong.claim->write->position,
                      !storage::IsElementKey(turn.key));
  };
  std::optional<Turn> first;
  for (const std::string& key : AllKeys(inquiry.past)) {
    const std::optional<Turn> turn = FindTurn(inquiry.past, claims, key);
    if (!turn || IsPlannedDamage(inquiry.journal, key)) continue;
    if (!first || rank(*turn) < rank(*first)) first = turn;
  }
  if (!first) return std::nullopt;
  return CauseOf(inquiry, claims, *first);
}

const Write* LastHandover(const Inquiry& inquiry) {
  const Write* last = nullptr;
  for (const Claim& claim : ClaimsOf(inquiry.past)) {
    if (claim.kind != Claim::Kind::kStream) last = claim.write;
  }
  return last;
}

}  // namespace graphdb::sim::cause
