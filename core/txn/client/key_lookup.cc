#include "core/txn/client/key_lookup.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/unique_keys.h"

namespace graphdb::txn {
namespace {

// No cursor of a search begins with it, because no shard has this number.
constexpr absl::string_view kKeyCursor = "\xff\xff";

// False, without a change, if a key is blank.
AsyncOr<bool> AddHolders(const KeyLookup& lookup, uint64_t generation, const ElementSearch& search,
                         ElementPage* page) {
  TransactionView& view = lookup.view;
  std::vector<std::string> keys;
  keys.reserve(search.values->size());
  for (const graph::ExactValue& value : *search.values) {
    keys.push_back(shard::UniqueKeyOf(value.exact, generation));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto values, co_await lookup.keys.Read(keys));
  const auto is_blank = [](const auto& value) { return value.has_value() && value->empty(); };
  if (absl::c_any_of(values, is_blank) && !GRAPHDB_MUTANT("rule-X7.blank-means-search")) {
    co_return false;
  }
  GRAPHDB_COVER("txn.found_by_unique_key");
  std::vector<ElementId> ids;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!GRAPHDB_MUTANT("rule-X7.validates-lookups")) view.reads.AddUniqueKey(std::move(keys[i]));
    const std::optional<ElementId> id = shard::DecodeHolder(values[i].value_or(""));
    if (id.has_value() && view.writes.Find(storage::NodeKey(*id)) == nullptr) ids.push_back(*id);
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(auto nodes, co_await view.GetNodes(std::move(ids)));
  for (std::optional<graph::Node>& node : nodes) {
    if (node.has_value()) page->nodes.push_back(*std::move(node));
  }
  if (view.writes.has_writes()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await lookup.searcher.FindOwn(search, page));
  }
  co_return true;
}

}  // namespace

AsyncOr<std::optional<uint64_t>> KeyLookup::KeySetFor(const ElementSearch& search) const {
  if (search.values == nullptr || search.ordered || search.relationships) co_return std::nullopt;
  if (!keys.has_schema()) GRAPHDB_CO_RETURN_IF_ERROR(co_await keys.LoadSchema());
  const v1::KeySet* const set =
      FindKeySet(keys.constraints().PartOf(search.label), search.label, search.properties);
  if (set == nullptr || !keys.ReliesOn(*set)) co_return std::nullopt;
  co_return set->generation();
}

bool KeyLookup::IsCursor(const std::string& cursor) {
  return cursor.starts_with(std::string(kKeyCursor));
}

AsyncOr<ElementPage> KeyLookup::Find(std::optional<uint64_t> generation, ElementSearch search,
                                     std::optional<std::string> cursor) const {
  const std::shared_ptr<const std::vector<graph::ExactValue>> all = search.values;
  const size_t first = cursor.has_value() ? LoadBig64(cursor->data() + kKeyCursor.size()) : 0;
  // A few values beyond a page do not get one of their own.
  const size_t page_max = view.limits().page_nodes_max;
  const size_t end =
      all->size() <= first + page_max + page_max / 4 ? all->size() : first + page_max;
  if (end - first < all->size()) {
    SetValues({all->data() + first, all->data() + end}, &search);
  }
  ElementPage page;
  bool found = false;
  if (generation.has_value()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(found, co_await AddHolders(*this, *generation, search, &page));
  }
  for (std::optional<std::string> rest; !found; found = !rest.has_value()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(ElementPage part, co_await searcher.Find(search, rest));
    absl::c_move(part.nodes, std::back_inserter(page.nodes));
    rest = std::move(part.next);
  }
  if (end < all->size()) PutBig64(&page.next.emplace(kKeyCursor), end);
  co_return page;
}

}  // namespace graphdb::txn
