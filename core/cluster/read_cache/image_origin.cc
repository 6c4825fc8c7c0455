#include "core/cluster/read_cache/image_origin.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/env/cache_files.h"

namespace graphdb::cluster::read_cache {

std::string ImageOrigin::Name() const {
  const env::CacheFiles* const files = context_.env.cache_files;
  return absl::StrCat(StoreAndHistory(), " ", damage_changes_, " ",
                      files == nullptr ? 0 : files->damages());
}

std::string ImageOrigin::StoreAndHistory() const {
  std::string name =
      absl::StrCat(context_.identity.cluster_id, " ", context_.identity.store.value(), " ",
                   context_.host.Meta().history().id());
  if (const int retired = RetiredStores(); retired > 0) absl::StrAppend(&name, " ", retired);
  return name;
}

// An operator may settle a dispute between replicas by replacing a node that reports no damage.
int ImageOrigin::RetiredStores() const {
  if (GRAPHDB_MUTANT("rule-D2.empties-caches")) return 0;
  int retired = 0;
  for (const v1::Member& member : context_.host.Meta().topology().members()) {
    retired += member.retired_stores_size();
  }
  return retired;
}

bool ImageOrigin::HasAppliedMetaLog() const {
  const GroupHost* const meta = context_.host.Group(kMetaGroup);
  return meta != nullptr && meta->running() &&
         meta->applied().index >= meta->raft()->log().last_index();
}

bool ImageOrigin::WatchDamage() {
  std::vector<uint32_t> damaged;
  for (const v1::MetaMember& member : context_.host.Meta().members()) {
    const v1::Damage damage = context_.host.DamageOf(NodeId(member.node()));
    if (!damage.files().empty() || !damage.groups().empty()) damaged.push_back(member.node());
  }
  const int retired = RetiredStores();
  const bool has_retired_one = retired_stores_.value_or(retired) != retired;
  if (is_known() || HasAppliedMetaLog()) retired_stores_ = retired;
  if (std::exchange(damaged_nodes_, damaged) == damaged && !has_retired_one) return false;
  ++damage_changes_;
  return true;
}

}  // namespace graphdb::cluster::read_cache
