// Unique keys in DistributedTransaction: lookups, their maintenance at commit, and the check of
// constraints (rules X5 and X7).
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/buggify.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/node_filter.h"
#include "core/shard/unique_keys.h"
#include "core/shard/validation.h"
#include "core/storage/element_keys.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/element_searcher.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::txn {
namespace {

constexpr Threshold kNodesPerCheck{"constraint-nodes", 2'000};
constexpr bool kEntities[] = {false, true};  // whether they are relationships
// No cursor of a search begins with it, because no shard has this number.
constexpr absl::string_view kKeyCursor = "\xff\xff";
constexpr char kBuildResult[] = "unique keys";  // tells its retry record from those of clients

absl::StatusOr<std::optional<graph::Node>> ElementOf(absl::string_view key,
                                                     const std::string* record) {
  if (record == nullptr) return std::nullopt;
  GRAPHDB_ASSIGN_OR_RETURN(graph::Node element, shard::DecodeElement(key, *record));
  return element;
}

absl::Status SchemaHasChanged() {
  return absl::AbortedError("conflict: a constraint has changed since the transaction began");
}

}  // namespace

AsyncOr<bool> DistributedTransaction::LoadSchema() {
  absl::StatusOr<std::shared_ptr<const v1::Schema>> schema = co_await manager_.client().Schema();
  if (!schema.ok()) co_return absl::UnavailableError(schema.status().message());
  schema_ = *std::move(schema);
  co_return true;
}

bool DistributedTransaction::ReliesOn(const v1::KeySet& set) const {
  const bool complete = set.complete_from() != 0 || GRAPHDB_MUTANT("rule-X7.only-complete");
  return complete && !set.retired() && set.complete_from() <= identity_.start_ts() && !copied_ &&
         !manager_.void_key_sets().contains(set.generation());
}

AsyncOr<std::vector<std::optional<std::string>>> DistributedTransaction::ReadUniqueKeys(
    std::vector<std::string> keys, bool use_cache) {
  std::vector<std::optional<std::string>> values(keys.size());
  std::vector<size_t> open;
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::optional<std::string>* const known = use_cache ? cache_.FindKey(keys[i]) : nullptr;
    if (known != nullptr) values[i] = *known;
    if (known == nullptr) open.push_back(i);
  }
  const KeySink take = [&](size_t place, const absl::string_view* value) {
    std::optional<std::string>& kept = values[place];
    cache_.AddKey(keys[place], value != nullptr ? &kept.emplace(*value) : nullptr);
    if (value != nullptr && value->empty()) {
      manager_.void_key_sets().insert(shard::GenerationOfKey(keys[place]));
    }
  };
  while (!open.empty()) GRAPHDB_CO_RETURN_IF_ERROR((co_await ReadKeys(keys, &open, take)).status());
  co_return values;
}

// ---- lookups ----

AsyncOr<std::optional<uint64_t>> DistributedTransaction::KeySetFor(const ElementSearch& search) {
  if (search.values == nullptr || search.ordered || search.relationships) co_return std::nullopt;
  if (schema_ == nullptr) GRAPHDB_CO_RETURN_IF_ERROR((co_await LoadSchema()).status());
  const v1::KeySet* const set = FindKeySet(*schema_, search.label, search.properties);
  if (set == nullptr || !ReliesOn(*set)) co_return std::nullopt;
  co_return set->generation();
}

bool DistributedTransaction::IsKeyCursor(const std::string& cursor) {
  return cursor.starts_with(std::string(kKeyCursor));
}

AsyncOr<bool> DistributedTransaction::AddHolders(uint64_t generation, const ElementSearch& search,
                                                 ElementPage* page) {
  std::vector<std::string> keys;
  keys.reserve(search.values->size());
  for (const graph::ExactValue& value : *search.values) {
    keys.push_back(shard::UniqueKeyOf(value.exact, generation));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto values, co_await ReadUniqueKeys(keys));
  const auto is_blank = [](const auto& value) { return value.has_value() && value->empty(); };
  if (absl::c_any_of(values, is_blank) && !GRAPHDB_MUTANT("rule-X7.blank-means-search")) {
    co_return false;
  }
  GRAPHDB_COVER("txn.found_by_unique_key");
  std::vector<ElementId> ids;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!read_only_ && !GRAPHDB_MUTANT("rule-X7.validates-lookups")) {
      unique_reads_ += AddReadKey(std::move(keys[i])) ? 1 : 0;
    }
    const std::optional<ElementId> id = shard::DecodeHolder(values[i].value_or(""));
    if (id.has_value() && !writes_.contains(storage::NodeKey(*id))) ids.push_back(*id);
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(auto nodes, co_await GetNodes(std::move(ids)));
  for (std::optional<graph::Node>& node : nodes) {
    if (node.has_value()) page->nodes.push_back(*std::move(node));
  }
  if (has_writes()) co_return co_await Searcher().FindOwn(search, page);
  co_return true;
}

// A page has the next values. If their keys cannot tell, it searches for all of them at once.
AsyncOr<ElementPage> DistributedTransaction::FindByKeys(std::optional<uint64_t> generation,
                                                        ElementSearch search,
                                                        std::optional<std::string> cursor) {
  const std::shared_ptr<const std::vector<graph::ExactValue>> all = search.values;
  const size_t first = cursor.has_value() ? LoadBig64(cursor->data() + kKeyCursor.size()) : 0;
  const size_t end = std::min<size_t>(all->size(), first + manager_.limits().page_nodes_max);
  if (end - first < all->size()) {
    SetValues({all->data() + first, all->data() + end}, &search);
  }
  ElementPage page;
  bool found = false;
  if (generation.has_value()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(found, co_await AddHolders(*generation, search, &page));
  }
  for (std::optional<std::string> rest; !found; found = !rest.has_value()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(ElementPage part, co_await Searcher().Find(search, rest));
    absl::c_move(part.nodes, std::back_inserter(page.nodes));
    rest = std::move(part.next);
  }
  if (end < all->size()) PutBig64(&page.next.emplace(kKeyCursor), end);
  co_return page;
}

// ---- writing ----

AsyncOr<uint64_t> DistributedTransaction::ChooseNodeId(const graph::Node& node) {
  if (schema_ == nullptr) GRAPHDB_CO_RETURN_IF_ERROR((co_await LoadSchema()).status());
  const shard::ShardMap& map = manager_.client().map();
  std::optional<ShardId> shard;
  for (const v1::KeySet& set : schema_->key_sets()) {
    if (set.retired() || shard.has_value() || map.shards().size() == 1) continue;
    const std::optional<std::string> value = ConstrainedValue(set, node);
    if (value.has_value()) shard = map.ShardOf(storage::SlotOfKey(shard::UniqueKeyOf(*value, 0)));
  }
  if (shard.has_value()) co_return co_await manager_.ids().NextOn(*shard);
  // In a small transaction, each further shard would add two log entries to the commit.
  constexpr size_t kSmallWritesMax = 32;
  constexpr size_t kShardsMax = 64;  // with more, too many ids would be skipped
  std::vector<ShardId> updated;
  if (map.shards().size() > 1 && map.shards().size() <= kShardsMax &&
      writes_.size() <= kSmallWritesMax) {
    for (const auto& [key, write] : writes_) {
      if (!write.create) updated.push_back(map.ShardOf(storage::SlotOfKey(key)));
    }
  }
  if (updated.empty()) co_return co_await manager_.ids().Next();
  co_return co_await manager_.ids().NextPreferring(std::move(updated));
}

// Unique keys do not count toward the limits of a transaction.
void DistributedTransaction::PutUniqueKey(std::string key, std::optional<std::string> value,
                                          bool create) {
  write_bytes_ += key.size() + sizeof(uint64_t);
  if (!value.has_value() || !value->empty()) used_keys_.push_back(key);
  writes_.insert_or_assign(std::move(key), Buffered{std::move(value), create, ++last_write_});
}

// The key is written even if it stays as it is, so that a concurrent step of the build conflicts.
void DistributedTransaction::ReleaseKey(std::string key, ElementId node,
                                        std::optional<std::string> stored) {
  const auto own = writes_.find(key);
  if (own != writes_.end()) {  // another node of this transaction takes the value
    own->second.create = false;
    claims_.Erase(key);
    return;
  }
  if (stored == shard::EncodeHolder(node) && !GRAPHDB_MUTANT("rule-X7.releases-keys")) {
    stored.reset();
  }
  PutUniqueKey(std::move(key), std::move(stored), false);
}

absl::Status DistributedTransaction::ClaimKey(const v1::KeySet& set, std::string key,
                                              const graph::Node& node, bool relies) {
  const auto own = writes_.find(key);
  const bool written = own != writes_.end();
  const std::optional<ElementId> rival =
      written ? shard::DecodeHolder(own->second.value.value_or("")) : std::nullopt;
  if (relies && rival.has_value() && !GRAPHDB_MUTANT("rule-X7.own-duplicates")) {
    return ViolationOf(*schema_, set, *rival, node);
  }
  if (written && own->second.value == "") return relies ? SchemaHasChanged() : absl::OkStatus();
  if (relies && !written) claims_.Insert(key, node.id);
  PutUniqueKey(std::move(key), shard::EncodeHolder(node.id), relies && !written);
  return absl::OkStatus();
}

AsyncOr<bool> DistributedTransaction::MaintainKeys(const v1::KeySet& set, bool relies,
                                                   const std::vector<ElementChange>& changes) {
  const bool blanks = set.retired() || manager_.void_key_sets().contains(set.generation());
  if (blanks && relies) co_return SchemaHasChanged();
  std::vector<std::string> released;
  std::vector<ElementId> releasers;
  std::vector<std::pair<std::string, const graph::Node*>> claimed;
  for (const ElementChange& change : changes) {
    const auto [before, after] = ChangedValues(set, change);
    if (before.has_value()) {
      released.push_back(shard::UniqueKeyOf(*before, set.generation()));
      releasers.push_back(change.id);
    }
    if (after.has_value() && change.after.has_value()) {
      claimed.emplace_back(shard::UniqueKeyOf(*after, set.generation()), &*change.after);
    }
  }
  if (blanks) {
    if (GRAPHDB_MUTANT("rule-X7.blanks-retired-keys")) co_return true;
    for (auto& [key, node] : claimed) released.push_back(std::move(key));
    for (std::string& key : released) PutUniqueKey(std::move(key), std::string(), false);
    co_return true;
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(auto stored, co_await ReadUniqueKeys(released));
  for (size_t i = 0; i < released.size(); ++i) {
    ReleaseKey(std::move(released[i]), releasers[i], std::move(stored[i]));
  }
  for (auto& [key, node] : claimed) {
    GRAPHDB_CO_RETURN_IF_ERROR(ClaimKey(set, std::move(key), *node, relies));
  }
  co_return true;
}

// Takes the next written elements out of `rest`. It leaves out those that no constraint concerns,
// as far as it can tell without a read.
AsyncOr<std::vector<ElementChange>> DistributedTransaction::NextChanges(storage::KeyRange* rest) {
  std::vector<ElementChange> changes;
  KeyValues before;
  std::vector<std::string> unknown;
  std::vector<const std::string*> keys;  // of `changes`
  auto it = writes_.lower_bound(rest->begin);
  const size_t most = GRAPHDB_BUGGIFY("txn.constraints_in_steps") ? 1 : kNodesPerCheck();
  for (size_t seen = 0; it != writes_.end() && it->first < rest->end && seen < most; ++it, ++seen) {
    const auto& [key, buffered] = *it;
    if (!storage::IsElementKey(key)) continue;
    ElementChange change{shard::IdAt(key), {}, {}};
    const std::optional<std::string>& value = buffered.value;
    GRAPHDB_CO_ASSIGN_OR_RETURN(change.after, ElementOf(key, value ? &*value : nullptr));
    const bool is_edge = shard::IsEdgeKey(key);
    if (change.after.has_value() && !GRAPHDB_MUTANT("rule-X5.checks-properties")) {
      GRAPHDB_CO_RETURN_IF_ERROR(CheckProperties(*schema_, is_edge, *change.after));
    }
    const bool has_keys = !is_edge && !schema_->key_sets().empty();
    if (!has_keys && !HasUniqueValue(*schema_, is_edge, change.after)) continue;
    keys.push_back(&key);
    changes.push_back(std::move(change));
    if (buffered.create) continue;
    const std::optional<std::string>* const known = cache_.FindKey(key);
    if (known == nullptr) unknown.push_back(key);
    if (known != nullptr && known->has_value()) before[key] = **known;
  }
  rest->begin = it == writes_.end() ? rest->end : std::min(it->first, rest->end);
  while (!unknown.empty()) {
    GRAPHDB_CO_RETURN_IF_ERROR((co_await FetchRound(&unknown, &before)).status());
  }
  for (size_t i = 0; i < changes.size(); ++i) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(changes[i].before, ElementOf(*keys[i], before.Find(*keys[i])));
  }
  co_return changes;
}

AsyncOr<bool> DistributedTransaction::CheckChanges(bool relationships,
                                                   const std::vector<ElementChange>& changes,
                                                   const std::set<uint64_t>& relied_on) {
  for (const v1::SchemaIndex& index : schema_->indexes()) {
    if (!EnforcesUniqueness(index, relationships) || GRAPHDB_MUTANT("rule-X5.checks-writes"))
      continue;
    const v1::KeySet* const set = FindKeySet(*schema_, index.definition());
    if (set != nullptr && relied_on.contains(set->generation())) continue;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckBySearch(*this, index.definition(), changes));
  }
  if (relationships) co_return true;
  for (const v1::KeySet& set : schema_->key_sets()) {
    if (set.complete_from() == 0 && GRAPHDB_MUTANT("rule-X7.maintained-while-built")) continue;
    const bool relies = relied_on.contains(set.generation());
    GRAPHDB_CO_RETURN_IF_ERROR((co_await MaintainKeys(set, relies, changes)).status());
  }
  co_return true;
}

AsyncOr<bool> DistributedTransaction::CheckConstraints() {
  GRAPHDB_CO_RETURN_IF_ERROR((co_await LoadSchema()).status());
  const auto writes = [this](const storage::KeyRange& keys) {
    const auto first = writes_.lower_bound(keys.begin);
    return first != writes_.end() && first->first < keys.end;
  };
  // It could commit below the timestamp of a reader that still relies on the removed keys.
  if (identity_.start_ts() < schema_->keys_removed_at() &&
      writes(shard::AllKeysOf(storage::Tag::kNode))) {
    co_return SchemaHasChanged();
  }
  std::set<uint64_t> relied_on;
  for (const v1::KeySet& set : schema_->key_sets()) {
    if (ReliesOn(set)) relied_on.insert(set.generation());
  }
  for (const bool relationships : kEntities) {
    const auto applies = [relationships](const v1::SchemaIndex& index) {
      return IsEnforced(index) && index.definition().relationships() == relationships;
    };
    const bool has_keys = !relationships && !schema_->key_sets().empty();
    if (!has_keys && absl::c_none_of(schema_->indexes(), applies)) continue;
    if (relationships && GRAPHDB_MUTANT("rule-X5.checks-relationships")) continue;
    storage::KeyRange rest = shard::AllKeysOf(shard::TagOfElements(relationships));
    for (bool open = writes(rest); open; open = rest.begin < rest.end) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const auto changes, co_await NextChanges(&rest));
      GRAPHDB_CO_RETURN_IF_ERROR(
          (co_await CheckChanges(relationships, changes, relied_on)).status());
      if (rest.begin < rest.end) co_await Yield();
    }
  }
  // A key that it has read and then blanked is no longer validated as a read.
  for (auto key = read_keys_.rbegin(); key != read_keys_.rend(); ++key) {
    if (!storage::IsUniqueKey(*key)) break;
    if (!relied_on.contains(shard::GenerationOfKey(*key))) co_return SchemaHasChanged();
  }
  // The schema and the results of searches may change before the commit arrives.
  if ((searcher_ != nullptr || !used_keys_.empty()) && GRAPHDB_BUGGIFY("txn.search_commits_late")) {
    co_await manager_.client().Sleep(Duration::Milliseconds(100));
  }
  co_return true;
}

std::string DistributedTransaction::DescribeConflict() const {
  std::string text = absl::StrCat("conflict: ", decision_.message);
  if (!shard::CheckKey(decision_.key).ok() || !storage::IsUniqueKey(decision_.key)) return text;
  for (const v1::KeySet& set : schema_->key_sets()) {
    if (set.generation() != shard::GenerationOfKey(decision_.key)) continue;
    absl::StrAppend(&text, " of :", set.label(), " (`", absl::StrJoin(set.properties(), "`, `"),
                    "`)");
  }
  return text;
}

// Reading the keys also tells the gateway if their set is void, so that the next attempt searches.
Task<absl::Status> DistributedTransaction::ExplainTakenKey() {
  constexpr Threshold kKeysPerRound{"unique-round-keys", 4'000};
  while (!used_keys_.empty()) {
    const auto first =
        used_keys_.end() - static_cast<ptrdiff_t>(std::min(used_keys_.size(), kKeysPerRound()));
    const std::vector<std::string> keys(first, used_keys_.end());
    used_keys_.erase(first, used_keys_.end());
    const auto stored = co_await ReadUniqueKeys(keys, /*use_cache=*/false);
    if (!stored.ok()) co_return absl::AbortedError(stored.status().message());
    for (size_t i = 0; i < keys.size(); ++i) {
      const std::optional<ElementId> holder = shard::DecodeHolder((*stored)[i].value_or(""));
      const ElementId* const claimant = claims_.Find(keys[i]);
      if (!holder.has_value() || claimant == nullptr) continue;
      co_return co_await DescribeHolder(keys[i], *claimant, *holder);
    }
  }
  co_return SchemaHasChanged();
}

Task<absl::Status> DistributedTransaction::DescribeHolder(std::string key, ElementId claimant,
                                                          ElementId holder) {
  const std::string holder_key = storage::NodeKey(holder);
  std::vector<std::string> keys(1, holder_key);
  KeyValues found;
  const absl::StatusOr<bool> read = co_await FetchRound(&keys, &found);
  if (!read.ok()) co_return absl::AbortedError(read.status().message());
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::optional<graph::Node> node,
                              ElementOf(holder_key, found.Find(holder_key)));
  for (const v1::KeySet& set : schema_->key_sets()) {
    if (set.generation() != shard::GenerationOfKey(key)) continue;
    if (!node.has_value() || !ConstrainedValue(set, *node).has_value()) break;
    GRAPHDB_COVER("txn.unique_key_taken");
    graph::Node duplicate = *node;
    duplicate.id = claimant;
    co_return ViolationOf(*schema_, set, holder, duplicate);
  }
  co_return absl::DataLossError(
      "a unique key names a node that lacks its value; drop the constraint and create it again");
}

// ---- building ----

// The nodes are not validated, because whoever changes their values also writes their keys.
AsyncOr<KeyBuildStep> DistributedTransaction::BuildKeys(v1::KeySet set,
                                                        std::optional<std::string> cursor) {
  ElementSearch search;
  search.label = set.label();
  DistributedTransaction reader(manager_, identity_, /*read_only=*/true);
  GRAPHDB_CO_ASSIGN_OR_RETURN(ElementPage page, co_await reader.FindElements(search, cursor));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const KeyBuildStep::Outcome outcome,
                              co_await AddMissingKeys(std::move(set), std::move(page.nodes)));
  co_return KeyBuildStep{outcome, std::move(page.next)};
}

AsyncOr<KeyBuildStep::Outcome> DistributedTransaction::BuildKeysOf(v1::KeySet set,
                                                                   std::vector<ElementId> nodes) {
  DistributedTransaction reader(manager_, identity_, /*read_only=*/true);
  GRAPHDB_CO_ASSIGN_OR_RETURN(auto found, co_await reader.GetNodes(std::move(nodes)));
  std::vector<graph::Node> live;
  for (std::optional<graph::Node>& node : found) {
    if (node.has_value()) live.push_back(*std::move(node));
  }
  co_return co_await AddMissingKeys(std::move(set), std::move(live));
}

void DistributedTransaction::PutBuiltKeys(KeyHolders keys) {
  SetResult(kBuildResult);
  builds_keys_ = true;
  for (auto& [key, node] : keys) {
    write_bytes_ += key.size() + sizeof(uint64_t);
    writes_.emplace_hint(writes_.end(), std::move(key),
                         Buffered{shard::EncodeHolder(node), false, ++last_write_});
  }
}

AsyncOr<KeyBuildStep::Outcome> DistributedTransaction::AddMissingKeys(
    v1::KeySet set, std::vector<graph::Node> nodes) {
  SetResult(kBuildResult);
  std::vector<std::string> keys;
  std::vector<std::string> holders;
  for (const graph::Node& node : nodes) {
    const std::optional<std::string> value = ConstrainedValue(set, node);
    if (!value.has_value()) continue;
    keys.push_back(shard::UniqueKeyOf(*value, set.generation()));
    holders.push_back(shard::EncodeHolder(node.id));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto stored, co_await ReadUniqueKeys(keys));
  for (size_t i = 0; i < keys.size(); ++i) {
    if (stored[i] == holders[i]) continue;
    if (stored[i].has_value() || writes_.contains(keys[i])) {
      co_return stored[i] == "" ? KeyBuildStep::Outcome::kVoid : KeyBuildStep::Outcome::kDuplicate;
    }
    PutUniqueKey(std::move(keys[i]), std::move(holders[i]), false);
  }
  co_return KeyBuildStep::Outcome::kDone;
}

}  // namespace graphdb::txn
