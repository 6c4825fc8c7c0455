#include "core/txn/client/unique_keys.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/entries.h"
#include "core/shard/unique_keys.h"
#include "core/shard/validation.h"
#include "core/storage/element_keys.h"

namespace graphdb::txn {

absl::StatusOr<std::optional<graph::Node>> ElementOf(absl::string_view key,
                                                     const std::string* record) {
  if (record == nullptr) return std::nullopt;
  GRAPHDB_ASSIGN_OR_RETURN(graph::Node element, shard::DecodeElement(key, *record));
  return element;
}

absl::Status SchemaHasChanged() {
  return absl::AbortedError("conflict: a constraint has changed since the transaction began");
}

Task<absl::Status> UniqueKeys::LoadSchema() {
  absl::StatusOr<std::shared_ptr<const v1::Schema>> schema = co_await view_.client().Schema();
  if (!schema.ok()) co_return absl::UnavailableError(schema.status().message());
  constraints_ = view_.manager.ConstraintsOf(*std::move(schema));
  co_return absl::OkStatus();
}

bool UniqueKeys::ReliesOn(const v1::KeySet& set) const {
  const bool complete = set.complete_from() != 0 || GRAPHDB_MUTANT("rule-X7.only-complete");
  return complete && !set.retired() && set.complete_from() <= view_.snapshot.ts().value() &&
         !view_.snapshot.copied() && !view_.manager.void_key_sets().contains(set.generation());
}

AsyncOr<std::vector<std::optional<std::string>>> UniqueKeys::Read(std::vector<std::string> keys,
                                                                  bool use_cache) {
  std::vector<std::optional<std::string>> values(keys.size());
  std::vector<size_t> open;
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::optional<std::string>* const known =
        use_cache ? view_.snapshot.cache().FindKey(keys[i]) : nullptr;
    if (known != nullptr) values[i] = *known;
    if (known == nullptr) open.push_back(i);
  }
  const auto take = [&](size_t place, const absl::string_view* value) {
    std::optional<std::string>& kept = values[place];
    view_.snapshot.cache().AddKey(keys[place], value != nullptr ? &kept.emplace(*value) : nullptr);
    if (value != nullptr && value->empty()) {
      view_.manager.void_key_sets().insert(shard::GenerationOfKey(keys[place]));
    }
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await view_.snapshot.ReadAll(keys, std::move(open), take));
  co_return values;
}

void UniqueKeys::Put(std::string key, std::optional<std::string> value, bool create) {
  if (!value.has_value() || !value->empty()) written_.push_back(key);
  view_.writes.PutDerived(std::move(key), {std::move(value), create});
}

// The key is written even if it stays as it is, so that a concurrent step of the build conflicts.
void UniqueKeys::Release(std::string key, ElementId node, std::optional<std::string> stored) {
  if (view_.writes.Find(key) != nullptr) {  // another node of this transaction takes the value
    view_.writes.ClearCreate(key);
    claims_.Erase(key);
    return;
  }
  if (stored == shard::EncodeHolder(node) && !GRAPHDB_MUTANT("rule-X7.releases-keys")) {
    stored.reset();
  }
  Put(std::move(key), std::move(stored), false);
}

absl::Status UniqueKeys::Claim(const v1::KeySet& set, std::string key, const graph::Node& node,
                               bool relies) {
  const WriteBuffer::Write* const own = view_.writes.Find(key);
  const bool written = own != nullptr;
  const std::optional<ElementId> rival =
      written ? shard::DecodeHolder(own->value.value_or("")) : std::nullopt;
  if (relies && rival.has_value() && !GRAPHDB_MUTANT("rule-X7.own-duplicates")) {
    return ViolationOf(schema(), set, *rival, node);
  }
  if (written && own->value == "") return relies ? SchemaHasChanged() : absl::OkStatus();
  if (relies && !written) claims_.Insert(key, node.id);
  Put(std::move(key), shard::EncodeHolder(node.id), relies && !written);
  return absl::OkStatus();
}

Task<absl::Status> UniqueKeys::Maintain(const v1::KeySet& set, bool relies,
                                        const std::vector<ElementChange>& changes) {
  const bool blanks = set.retired() || view_.manager.void_key_sets().contains(set.generation());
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
    if (GRAPHDB_MUTANT("rule-X7.blanks-retired-keys")) co_return absl::OkStatus();
    for (auto& [key, node] : claimed) released.push_back(std::move(key));
    for (std::string& key : released) Put(std::move(key), std::string(), false);
    co_return absl::OkStatus();
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(auto stored, co_await Read(released));
  for (size_t i = 0; i < released.size(); ++i) {
    Release(std::move(released[i]), releasers[i], std::move(stored[i]));
  }
  for (auto& [key, node] : claimed) {
    GRAPHDB_CO_RETURN_IF_ERROR(Claim(set, std::move(key), *node, relies));
  }
  co_return absl::OkStatus();
}

std::string UniqueKeys::DescribeKey(const std::string& key) const {
  if (!shard::CheckKey(key).ok() || !storage::IsUniqueKey(key)) return "";
  for (const v1::KeySet& set : schema().key_sets()) {
    if (set.generation() != shard::GenerationOfKey(key)) continue;
    return absl::StrCat(" of :", set.label(), " (`", absl::StrJoin(set.properties(), "`, `"), "`)");
  }
  return "";
}

// Reading the keys also tells the gateway if their set is void, so that the next attempt searches.
Task<absl::Status> UniqueKeys::ExplainTakenKey() {
  constexpr Threshold kKeysPerRound{"unique-round-keys", 4'000};
  while (!written_.empty()) {
    const auto first =
        written_.end() - static_cast<ptrdiff_t>(std::min(written_.size(), kKeysPerRound()));
    const std::vector<std::string> keys(first, written_.end());
    written_.erase(first, written_.end());
    const auto stored = co_await Read(keys, /*use_cache=*/false);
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

Task<absl::Status> UniqueKeys::DescribeHolder(std::string key, ElementId claimant,
                                              ElementId holder) {
  const std::string holder_key = storage::NodeKey(holder);
  std::vector<std::string> keys(1, holder_key);
  KeyValues found;
  const absl::Status read = co_await view_.snapshot.FetchRound(&keys, &found);
  if (!read.ok()) co_return absl::AbortedError(read.message());
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::optional<graph::Node> node,
                              ElementOf(holder_key, found.Find(holder_key)));
  for (const v1::KeySet& set : schema().key_sets()) {
    if (set.generation() != shard::GenerationOfKey(key)) continue;
    if (!node.has_value() || !ConstrainedValue(set, *node).has_value()) break;
    GRAPHDB_COVER("txn.unique_key_taken");
    graph::Node duplicate = *node;
    duplicate.id = claimant;
    co_return ViolationOf(schema(), set, holder, duplicate);
  }
  co_return absl::DataLossError(
      "a unique key names a node that lacks its value; drop the constraint and create it again");
}

}  // namespace graphdb::txn
