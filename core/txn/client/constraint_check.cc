#include "core/txn/client/constraint_check.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/buggify.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/unique_keys.h"
#include "core/storage/element_keys.h"

namespace graphdb::txn {
namespace {

constexpr Threshold kNodesPerCheck{"constraint-nodes", 2'000};
constexpr bool kEntities[] = {false, true};  // whether they are relationships

// The changes whose earlier images are in the snapshot: their places, and their keys.
using StoredChanges = std::vector<std::pair<size_t, const std::string*>>;

// The element as the constraints see it. Unset if `record` is null.
absl::StatusOr<std::optional<graph::Node>> ImageOf(const ConstraintTable& table,
                                                   absl::string_view key,
                                                   const std::string* record) {
  if (record == nullptr) return std::nullopt;
  const auto mentioned = [&table](absl::string_view name) { return table.Mentions(name); };
  GRAPHDB_ASSIGN_OR_RETURN(graph::Node element,
                           shard::DecodePartOfElement(key, *record, mentioned));
  return element;
}

Task<absl::Status> AddStoredImages(TransactionView& view, const ConstraintTable& table,
                                   const StoredChanges& stored,
                                   std::vector<ElementChange>* changes) {
  KeyValues before;
  std::vector<std::string> unknown;
  for (const auto& [place, key] : stored) {
    const std::optional<std::string>* const known = view.snapshot.cache().FindKey(*key);
    if (known == nullptr) unknown.push_back(*key);
    if (known != nullptr && known->has_value()) before[*key] = **known;
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await view.snapshot.FetchAll(std::move(unknown), &before));
  for (const auto& [place, key] : stored) {
    GRAPHDB_CO_ASSIGN_OR_RETURN((*changes)[place].before, ImageOf(table, *key, before.Find(*key)));
  }
  co_return absl::OkStatus();
}

// The parts of the schema that concern the changes, each once.
ConstraintTable::Parts PartsOfChanges(const ConstraintTable& table,
                                      const std::vector<ElementChange>& changes) {
  std::set<std::string> labels;
  for (const ElementChange& change : changes) {
    if (!table.schema().has_large()) break;
    for (const std::optional<graph::Node>* const image : {&change.before, &change.after}) {
      if (image->has_value()) labels.insert((*image)->labels.begin(), (*image)->labels.end());
    }
  }
  return table.PartsFor({labels.begin(), labels.end()});
}

bool HasConstrainedValue(const ConstraintTable& table, bool relationship,
                         const std::optional<graph::Node>& element) {
  return element.has_value() &&
         absl::c_any_of(table.PartsFor(element->labels), [&](const v1::Schema* part) {
           return HasUniqueValue(*part, relationship, element);
         });
}

// A set stays among them even if the transaction later learns that it is void.
void AddReliedSets(const UniqueKeys& keys, const v1::Schema& part, std::set<uint64_t>* relied_on) {
  for (const v1::KeySet& set : part.key_sets()) {
    if (keys.ReliesOn(set)) relied_on->insert(set.generation());
  }
}

// Takes the next written elements out of `rest`. It leaves out those that no constraint concerns,
// as far as it can tell without a read.
AsyncOr<std::vector<ElementChange>> NextChanges(TransactionView& view, const ConstraintTable& table,
                                                storage::KeyRange* rest) {
  std::vector<ElementChange> changes;
  StoredChanges stored;
  const WriteBuffer::Entries& written = view.writes.entries();
  auto it = written.lower_bound(rest->begin);
  const size_t most = GRAPHDB_BUGGIFY("txn.constraints_in_steps") ? 1 : kNodesPerCheck();
  for (size_t seen = 0; it != written.end() && it->first < rest->end && seen < most; ++it, ++seen) {
    const auto& [key, buffered] = *it;
    if (!storage::IsElementKey(key)) continue;
    ElementChange change{shard::IdAt(key), {}, {}};
    GRAPHDB_CO_ASSIGN_OR_RETURN(change.after, ImageOf(table, key, buffered.record()));
    const bool is_edge = shard::IsEdgeKey(key);
    if (change.after.has_value() && !GRAPHDB_MUTANT("rule-X5.checks-properties")) {
      for (const v1::Schema* const part : table.PartsFor(change.after->labels)) {
        GRAPHDB_CO_RETURN_IF_ERROR(CheckProperties(*part, is_edge, *change.after));
      }
    }
    const bool has_keys = !is_edge && !table.schema().key_sets().empty();
    if (!has_keys && !HasConstrainedValue(table, is_edge, change.after)) continue;
    if (!buffered.create) stored.emplace_back(changes.size(), &key);
    changes.push_back(std::move(change));
  }
  rest->begin = it == written.end() ? rest->end : std::min(it->first, rest->end);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await AddStoredImages(view, table, stored, &changes));
  co_return changes;
}

// The elements with a unique value among the writes [begin, end) of the step. The earlier image is
// the one from before the step.
AsyncOr<std::vector<ElementChange>> ChangesOfStep(TransactionView& view,
                                                  const ConstraintTable& table, bool relationships,
                                                  size_t begin, size_t end) {
  std::vector<ElementChange> changes;
  StoredChanges stored;
  for (size_t i = begin; i < end; ++i) {
    const auto& [entry, earlier] = view.writes.step().replaced[i];
    const auto& [key, buffered] = *entry;
    if (!storage::IsElementKey(key) || shard::IsEdgeKey(key) != relationships) continue;
    ElementChange change{shard::IdAt(key), {}, {}};
    GRAPHDB_CO_ASSIGN_OR_RETURN(change.after, ImageOf(table, key, buffered.record()));
    if (!HasConstrainedValue(table, relationships, change.after)) continue;
    if (earlier.has_value()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(change.before, ImageOf(table, key, earlier->record()));
    } else if (!buffered.create) {
      stored.emplace_back(changes.size(), &key);
    }
    changes.push_back(std::move(change));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await AddStoredImages(view, table, stored, &changes));
  co_return changes;
}

struct Changes {
  bool relationships;
  std::vector<ElementChange> elements;
};

// `schema` is a part of the table.
Task<absl::Status> CheckChanges(GraphTransaction& transaction, UniqueKeys& keys,
                                const v1::Schema& schema, const Changes& written,
                                const std::set<uint64_t>& relied_on) {
  const bool relationships = written.relationships;
  const std::vector<ElementChange>& changes = written.elements;
  for (const v1::SchemaIndex& index : schema.indexes()) {
    if (!EnforcesUniqueness(index, relationships) || GRAPHDB_MUTANT("rule-X5.checks-writes"))
      continue;
    const v1::KeySet* const set = FindKeySet(schema, index.definition());
    if (set != nullptr && relied_on.contains(set->generation())) continue;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckBySearch(transaction, index.definition(), changes));
  }
  if (relationships) co_return absl::OkStatus();
  for (const v1::KeySet& set : schema.key_sets()) {
    if (set.complete_from() == 0 && GRAPHDB_MUTANT("rule-X7.maintained-while-built")) continue;
    const bool relies = relied_on.contains(set.generation());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await keys.Maintain(set, relies, changes));
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> CheckConstraints(GraphTransaction& transaction, TransactionView& view,
                                    UniqueKeys& keys) {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await keys.LoadSchema());
  const v1::Schema& schema = keys.schema();
  // It could commit below the timestamp of a reader that still relies on the removed keys.
  if (view.snapshot.ts().value() < schema.keys_removed_at() &&
      view.writes.HasAnyIn(shard::AllKeysOf(storage::Tag::kNode))) {
    co_return SchemaHasChanged();
  }
  std::set<uint64_t> relied_on;
  const ConstraintTable& table = keys.constraints();
  AddReliedSets(keys, table.PartOf(""), &relied_on);
  for (const bool relationships : kEntities) {
    const bool has_keys = !relationships && !schema.key_sets().empty();
    if (!has_keys && !table.HasConstraints(relationships)) continue;
    if (relationships && GRAPHDB_MUTANT("rule-X5.checks-relationships")) continue;
    storage::KeyRange rest = shard::AllKeysOf(shard::TagOfElements(relationships));
    for (bool open = view.writes.HasAnyIn(rest); open; open = rest.begin < rest.end) {
      Changes changes{relationships, {}};
      GRAPHDB_CO_ASSIGN_OR_RETURN(changes.elements, co_await NextChanges(view, table, &rest));
      for (const v1::Schema* const part : PartsOfChanges(table, changes.elements)) {
        AddReliedSets(keys, *part, &relied_on);
        GRAPHDB_CO_RETURN_IF_ERROR(
            co_await CheckChanges(transaction, keys, *part, changes, relied_on));
      }
      if (rest.begin < rest.end) co_await view.pacer.Yield();
    }
  }
  // A key that it has read and then blanked is no longer validated as a read.
  for (auto key = view.reads.keys().rbegin(); key != view.reads.keys().rend(); ++key) {
    if (!storage::IsUniqueKey(*key)) break;
    const uint64_t generation = shard::GenerationOfKey(*key);
    if (relied_on.contains(generation)) continue;
    const v1::KeySet* const set = table.SetOf(generation);
    if (set == nullptr || !keys.ReliesOn(*set)) co_return SchemaHasChanged();
  }
  // The schema and the results of searches may change before the commit arrives.
  if ((view.reads.searches().started() || keys.has_written()) &&
      GRAPHDB_BUGGIFY("txn.search_commits_late")) {
    co_await view.client().Sleep(Duration::Milliseconds(100));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> CheckUniquenessOfStep(GraphTransaction& transaction, TransactionView& view,
                                         UniqueKeys& keys) {
  const size_t written = view.writes.step().replaced.size();
  if (written == 0) co_return absl::OkStatus();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await keys.LoadSchema());
  const ConstraintTable& table = keys.constraints();
  if (!table.HasConstraints(false) && !table.HasConstraints(true)) co_return absl::OkStatus();
  for (size_t begin = 0, end = 0; begin < written; begin = end) {
    if (begin > 0) co_await view.pacer.Yield();
    end = std::min(written, begin + kNodesPerCheck());
    for (const bool relationships : kEntities) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const auto changes,
                                  co_await ChangesOfStep(view, table, relationships, begin, end));
      if (changes.empty()) continue;
      for (const v1::Schema* const part : PartsOfChanges(table, changes)) {
        for (const v1::SchemaIndex& index : part->indexes()) {
          if (!EnforcesUniqueness(index, relationships)) continue;
          GRAPHDB_CO_RETURN_IF_ERROR(
              co_await CheckBySearch(transaction, index.definition(), changes));
        }
      }
    }
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::txn
