#include "core/cluster/read_cache/own_writes.h"

#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/storage/element_keys.h"
#include "core/storage/image/image_page.h"
#include "core/storage/keys.h"

namespace graphdb::cluster::read_cache {

std::optional<Pages> OwnWritesOf(const txn::GraphTransaction& transaction, size_t most) {
  v1::ImagePage page;
  bool deletes_node = false;
  const auto add = [&](absl::string_view key, const std::string* written) {
    if (!storage::IsElementKey(key)) return;
    const absl::StatusOr<storage::LogicalKey> parsed = storage::ParseLogicalKey(key);
    GRAPHDB_CHECK(parsed.ok()) << parsed.status();
    const absl::string_view record = written != nullptr ? *written : absl::string_view();
    if (parsed->tag == storage::Tag::kNode) {
      deletes_node = deletes_node || written == nullptr;
      image::Append(image::PagedNode{parsed->node.value(), record}, page.mutable_nodes());
    } else if (!GRAPHDB_MUTANT("rule-R3.own-relationships")) {
      image::Append(image::PagedRelationship{parsed->relationship.value(), parsed->node.value(),
                                             parsed->other.value(), parsed->type, record},
                    page.mutable_relationships());
    }
  };
  if (!transaction.ListWrites(most, add) || deletes_node) return std::nullopt;
  return Pages{std::move(page)};
}

}  // namespace graphdb::cluster::read_cache
