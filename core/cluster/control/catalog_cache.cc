#include "core/cluster/control/catalog_cache.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/threshold.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/shard/index/counts.h"
#include "core/shard/large_schema.h"

namespace graphdb::cluster::control {
namespace {

constexpr Duration kCountPeriod = Duration::Milliseconds(500);
// Plans are made anew when a count has doubled or halved, and by more than this.
constexpr Threshold kSmallChange{"replan-change", 16};

using Counts = decltype(graph::Catalog::labels);

bool DiffersGreatly(uint64_t a, uint64_t b) {
  return std::max(a, b) > 2 * std::min(a, b) + kSmallChange();
}

bool DiffersGreatly(const Counts& a, const Counts& b) {
  const auto misses = [](const Counts& from, const Counts& in) {
    return std::any_of(from.begin(), from.end(), [&](const auto& count) {
      const auto other = in.find(count.first);
      return DiffersGreatly(count.second, other == in.end() ? 0 : other->second);
    });
  };
  return misses(a, b) || misses(b, a);
}

std::vector<graph::IndexDefinition> OnlineIndexesOf(const v1::Schema& schema) {
  std::vector<graph::IndexDefinition> online;
  for (const v1::SchemaIndex& index : schema.indexes()) {
    if (index.phase() == v1::INDEX_ONLINE) online.push_back(schema::FromProto(index.definition()));
  }
  return online;
}

}  // namespace

void CatalogCache::FollowSchema(const v1::Schema& schema) {
  const uint64_t known = std::exchange(revision_, schema.revision());
  ++catalog_.version;
  std::vector<graph::IndexDefinition>& online = catalog_.indexes;
  if (!schema.has_large() || known < schema.large().recent_from() || known > schema.revision()) {
    online = OnlineIndexesOf(schema);
    return;
  }
  for (const v1::LargeSchema::Change& change : schema.large().recent()) {
    if (change.revision() <= known) continue;
    auto at = std::ranges::lower_bound(online, change.name(), {}, &graph::IndexDefinition::name);
    if (at != online.end() && at->name == change.name()) at = online.erase(at);
    const v1::SchemaIndex* const index = shard::FindInWhole(schema, change.name());
    if (index != nullptr && index->phase() == v1::INDEX_ONLINE) {
      online.insert(at, schema::FromProto(index->definition()));
    }
  }
  GRAPHDB_CHECK_SIM(online == OnlineIndexesOf(schema))
      << "the catalog has missed a change between revisions " << known << " and " << revision_;
}

const graph::Catalog& CatalogCache::Get() {
  const v1::Schema& schema = context_.host.Meta().schema();
  if (revision_ != schema.revision()) FollowSchema(schema);
  const bool searches_types = shard::FeaturesOf(context_.host.Meta()).large_queries;
  if (std::exchange(catalog_.searches_types, searches_types) != searches_types) ++catalog_.version;
  const Instant now = context_.env.clock.Monotonic();
  if (!counted_at_.has_value() || now - *counted_at_ >= kCountPeriod) {
    counted_at_ = now;
    ReadCounts();
  }
  return catalog_;
}

std::shared_ptr<const graph::Catalog> CatalogCache::Shared() {
  const graph::Catalog& current = Get();
  if (shared_ == nullptr || shared_->version != current.version) {
    shared_ = std::make_shared<graph::Catalog>(current);
  }
  return shared_;
}

void CatalogCache::ReadCounts() {
  shard::CountMap counts;
  int64_t held = 0;
  for (uint16_t shard = 0; shard < context_.options.num_shards; ++shard) {
    const GroupHost* const group = context_.host.Group(ShardId(shard));
    if (group == nullptr || group->applied().index == LogIndex(0)) continue;
    ++held;
    if (!shard::AddEstimates(context_.env.kv, ShardId(shard), &counts).ok()) return;
  }
  graph::Catalog now;
  for (const auto& [what, count] : counts) {
    const auto& [counted, name] = what;
    if (counted == shard::Counted::kText) continue;
    const bool relationships = counted == shard::Counted::kRelationships;
    // Elements are spread evenly, so the shards on this node stand for all.
    const auto estimate =
        static_cast<uint64_t>(std::max<int64_t>(count, 0) * context_.options.num_shards / held);
    if (name.empty()) {
      (relationships ? now.relationships : now.nodes) = estimate;
    } else {
      (relationships ? now.types : now.labels)[name] = estimate;
    }
  }
  if (!DiffersGreatly(now.nodes, catalog_.nodes) && !DiffersGreatly(now.labels, catalog_.labels) &&
      !DiffersGreatly(now.types, catalog_.types)) {
    return;
  }
  now.version = catalog_.version + 1;
  now.searches_types = catalog_.searches_types;
  now.indexes = std::move(catalog_.indexes);
  catalog_ = std::move(now);
}

}  // namespace graphdb::cluster::control
