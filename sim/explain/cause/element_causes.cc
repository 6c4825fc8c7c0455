// The analyses that compare an element with the versions that were stored for it.
#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"
#include "sim/explain/cause/analyses.h"
#include "sim/explain/cause/versions.h"
#include "sim/explain/cause/wording.h"
#include "sim/explain/story.h"
#include "sim/oracles/key_elements.h"
#include "sim/oracles/key_text.h"

namespace graphdb::sim::cause {
namespace {

constexpr size_t kCarriersMax = 3;
constexpr size_t kStoredShown = 3;
constexpr absl::string_view kOraclesOfCopies[] = {"comparison",       "copy",          "follower",
                                                  "import",           "read-mismatch", "restore",
                                                  "restored-cluster", "switch"};

// A node and a relationship may have the same id, so the verdict has to say which it means.
std::vector<Version> VersionsOfElement(const Case& c, std::optional<Db> db) {
  const uint64_t id = *c.element;
  const auto of_kind = [&](bool relationship) {
    return VersionsWhere(c.journal, db, [&](const storage::LogicalKey& key) {
      if (!relationship) return key.tag == storage::Tag::kNode && key.node.value() == id;
      return key.tag == storage::Tag::kEdge && key.outgoing && key.relationship.value() == id;
    });
  };
  const bool relationship = NumberAfter("relationship ", c.headline) == id;
  std::vector<Version> versions = of_kind(relationship);
  if (versions.empty() && NumberAfter("element ", c.headline) == id) versions = of_kind(true);
  absl::c_stable_sort(versions, [](const Version& a, const Version& b) { return a.ts < b.ts; });
  return versions;
}

// Whether the observed value of a clue is that of `version`, which is null before the first one.
bool WasObserved(const Clue& clue, uint64_t id, const Version* version) {
  const std::string& observed = clue.observed;
  const bool absent = version == nullptr || version->deleted();
  const std::string ts = version == nullptr ? "none" : absl::StrCat(version->ts.value());
  if (absl::StartsWith(observed, "[relationship ") || observed == "[]") {
    const auto listed = NumberAfter(absl::StrCat("relationship ", id, " at timestamp "), observed);
    return absent ? !listed : listed == version->ts.value();
  }
  if (observed == "none" || observed == "absent" || observed == "no version") return absent;
  if (absl::EndsWith(observed, " at timestamp " + ts) ||
      absl::EndsWith(observed, " of version " + ts))
    return true;
  // The oracle `image` compares one property: "age = 3" with "2".
  const size_t equals = clue.expected.find(" = ");
  if (absent || equals == std::string::npos) return false;
  const std::string text = version->Text();
  const std::string key = clue.expected.substr(0, equals) + ": ";
  const size_t at = std::min(text.find("{" + key), text.find(" " + key));
  if (at == std::string::npos) return observed == "null";
  const absl::string_view value = absl::string_view(text).substr(at + 1 + key.size());
  return absl::StartsWith(value, observed + ",") || absl::StartsWith(value, observed + "}");
}

// The pieces of a backup and the steps of a copy whose range of timestamps includes the version.
void AddCarriers(const Case& c, const Version& version, Cause* cause) {
  const bool of_source = version.write->db == c.journal.source();
  size_t count = 0;
  for (const Fact& fact : c.facts) {
    const bool object = fact.kind == Fact::Kind::kObject;
    if (fact.at < version.write->at) continue;
    if (!object && (!c.journal.source() || IsSourceActor(fact.actor) == of_source)) continue;
    const auto part = absl::c_find_if(fact.parts, [&](const Fact::Part& one) {
      return one.above < version.ts.value() && version.ts.value() <= one.through &&
             (object || absl::StrContains(one.text, ".through "));
    });
    if (part == fact.parts.end() || ++count > kCarriersMax) continue;
    cause->Add(
        "Covered by",
        Timed(fact.at, object ? part->text : absl::StrCat(fact.parts[0].text, "; ", part->text)));
  }
}

// What the node did with its image or its caches.
void AddMemoryEvents(const Case& c, Duration since, Cause* cause) {
  const std::vector<NodeId>& nodes = c.result.clue.nodes;
  const auto on_node = [&](const RecordedMark& mark) {
    return nodes.empty() ? IsSourceActor(mark.actor) : mark.actor == NodeActor(nodes.front());
  };
  const RecordedMark* last = nullptr;
  for (const RecordedMark& mark : c.recording.marks()) {
    const bool empties =
        mark.kind == TraceEvent::Kind::kStart || mark.kind == TraceEvent::Kind::kInstall;
    if (empties && mark.at > since && on_node(mark)) last = &mark;
  }
  if (last != nullptr) cause->Add("Since then", Timed(last->at, DescribeMark(*last)));
  const absl::string_view topic = c.result.oracle == "image"                   ? "image."
                                  : absl::StrContains(c.headline, "dead span") ? "dead_span"
                                                                               : "cache";
  cause->Add("Rare paths", LastProbes(c.journal, [&](const RecordedMark& mark) {
               return on_node(mark) && absl::StrContains(mark.text, topic);
             }));
}

Diagnosis ListStored(const Case& c, const std::vector<Version>& versions, size_t count) {
  Diagnosis found{{.summary = "the stored versions do not show which write is wrong or missing"}};
  for (size_t i = count - std::min(count, kStoredShown); i < count; ++i) {
    const Write& write = *versions[i].write;
    found.cause.Add("Stored", Timed(write.at, absl::StrCat(WriteText(c.journal, write), "; ",
                                                           versions[i].Text())));
  }
  return found;
}

// `due` is the number of versions up to the expected one.
Diagnosis CompareVersions(const Case& c, const std::vector<Version>& versions, size_t due) {
  const auto last_of = [&](size_t count) { return count == 0 ? nullptr : &versions[count - 1]; };
  const auto observed = [&](size_t count) {
    return WasObserved(c.result.clue, *c.element, last_of(count));
  };
  for (size_t count = due; count-- > 0;) {
    if (!observed(count)) continue;
    Diagnosis found = StepOf(c, last_of(count), versions[count]);
    found.cause.summary = "the subject lacks the write of this step, and has the state before it";
    AddCarriers(c, versions[count], &found.cause);
    return found;
  }
  for (size_t count = due + 1; count <= versions.size(); ++count) {
    if (!observed(count)) continue;
    Diagnosis found = StepOf(c, last_of(due), versions[count - 1]);
    found.cause.summary = "the subject has the write of this step, which is too new for it";
    AddCarriers(c, versions[count - 1], &found.cause);
    return found;
  }
  return ListStored(c, versions, due);
}

struct Newest {
  Timestamp ts;
  std::string value;  // empty if the element does not exist
  std::string text = "absent";
};
using Sides = std::pair<Newest, Newest>;  // on the source and on the cluster

// The newest versions up to `bound` that the two databases hold at the end.
std::map<std::string, Sides> NewestOnBothSides(const Case& c, Timestamp bound) {
  std::map<std::string, Sides> keys;
  for (const bool source : {true, false}) {
    storage::MemoryKv store;
    for (const Write& write : c.journal.writes()) {
      if (write.first && (write.db == c.journal.source()) == source)
        store.Write(write.group, write.index, write.batch).IgnoreError();
    }
    for (const auto& [key, value] : store.map()) {
      const std::vector<uint64_t> ids = ElementsOfKey(key);
      absl::string_view logical;
      Timestamp ts;
      if (ids.empty() || !storage::SplitVersionedKey(key, &logical, &ts)) continue;
      if (ts > bound || ids[0] != c.element.value_or(ids[0])) continue;
      Sides& sides = keys[std::string(logical)];
      Newest& newest = source ? sides.first : sides.second;
      if (ts < newest.ts) continue;
      newest = {ts, storage::IsTombstone(key, value).value_or(true) ? "" : value,
                ValueInWords(key, value)};
    }
  }
  return keys;
}

// The step is the first write to the key that only the database with the newer version has.
Diagnosis StepOfDifference(const Case& c, const std::string& key, const Sides& sides) {
  const bool source_leads = sides.first.ts >= sides.second.ts;
  const Newest& older = source_leads ? sides.second : sides.first;
  const Db cluster = c.journal.source() == 0 ? 1 : 0;
  const std::vector<Version> versions =
      VersionsWhere(c.journal, source_leads ? *c.journal.source() : cluster,
                    [&](const storage::LogicalKey& one) { return one.Encode() == key; });
  const auto next = absl::c_find_if(versions, [&](const Version& v) { return v.ts > older.ts; });
  const Version* const before = next == versions.begin() ? nullptr : &*std::prev(next);
  const bool shared =
      (before == nullptr || before->deleted() ? "" : before->op->value) == older.value;
  if (next == versions.end() || !shared)
    return {{.summary = "neither database has an earlier state of the other"}};
  Diagnosis found = StepOf(c, before, *next);
  found.cause.summary = source_leads ? "the cluster lacks what this step stored in the source"
                                     : "the source lacks what this step stored in the cluster";
  AddCarriers(c, *next, &found.cause);
  return found;
}

}  // namespace

std::optional<Diagnosis> FindOtherVersion(const Case& c) {
  const Clue& clue = c.result.clue;
  const bool in_memory = c.result.oracle == "caches" || c.result.oracle == "image";
  const bool of_model = absl::StrContains(clue.expected + clue.observed, ") of version ");
  if (!in_memory && !(of_model && c.element)) return std::nullopt;
  Diagnosis found;
  if (c.element) {
    const std::vector<Version> versions =
        VersionsOfElement(c, in_memory ? std::optional(c.db) : std::nullopt);
    const std::string subject = c.headline.substr(0, c.headline.find(": expected "));
    std::optional<uint64_t> bound = NumberAfter(" of version ", clue.expected);
    if (!bound) bound = NumberAfter("timestamp ", subject);
    const auto due = static_cast<size_t>(absl::c_count_if(
        versions, [&](const Version& v) { return !bound || v.ts.value() <= *bound; }));
    if (due > 0 && absl::StrContains(subject, "dead span")) {
      found = StepOf(c, due > 1 ? &versions[due - 2] : nullptr, versions[due - 1]);
      found.cause.summary = "a dead span hides an entry that this step stored";
    } else if (!in_memory && !bound) {
      found = ListStored(c, versions, due);
    } else {
      found = CompareVersions(c, versions, due);
    }
  }
  if (in_memory) AddMemoryEvents(c, found.write ? found.write->at : Duration(), &found.cause);
  return found;
}

std::optional<Diagnosis> CompareDatabases(const Case& c) {
  const absl::string_view oracle = c.result.oracle;
  if (!c.journal.source() || !absl::c_linear_search(kOraclesOfCopies, oracle) ||
      (!c.element && !absl::StrContains(c.headline, "differ")))
    return std::nullopt;
  const std::optional<uint64_t> named = NumberAfter("timestamp ", c.headline);
  const auto keys = NewestOnBothSides(c, named ? Timestamp(*named) : kMaxTimestamp);
  const std::pair<const std::string, Sides>* oldest = nullptr;
  const auto age = [](const Sides& sides) { return std::max(sides.first.ts, sides.second.ts); };
  for (const auto& key : keys) {
    if (key.second.first.value == key.second.second.value) continue;
    if (oldest == nullptr || age(key.second) < age(oldest->second)) oldest = &key;
  }
  if (oldest == nullptr) {
    Diagnosis found = DescribeSurroundings(c);
    found.cause.summary =
        absl::StrCat("the two databases store the same ", c.element ? "element" : "graph",
                     named ? absl::StrCat(" at timestamp ", *named) : " at the end");
    return found;
  }
  Diagnosis found = StepOfDifference(c, oldest->first, oldest->second);
  Cause& cause = found.cause;
  cause.subject = KeyInWords(oldest->first);
  cause.expected = "the same state in both databases";
  cause.observed = absl::StrCat("the source: ", oldest->second.first.text,
                                "; the cluster: ", oldest->second.second.text);
  if (!c.element && cause.established) {
    cause.established = false;
    cause.summary += ". This is their oldest difference, but it may be a change that was not due";
  }
  return found;
}

}  // namespace graphdb::sim::cause
