#include "core/shard/index/superseded.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/cluster_version.h"
#include "core/shard/garbage_queue.h"
#include "core/shard/image_read.h"
#include "core/shard/index/elements.h"

namespace graphdb::shard {
namespace {

constexpr size_t kSupersededBits = 1u << 20;
constexpr Threshold kGarbageKeysPerSearch{"superseded-keys", 20'000};

// A mixed id often ends with a counter, which the ids of other slots have too.
size_t BitOfElement(uint64_t id) { return storage::MixId(storage::MixId(id)) % kSupersededBits; }

}  // namespace

bool Superseded::MayHave(uint64_t id) const { return !bits_.empty() && bits_[BitOfElement(id)]; }

absl::StatusOr<Superseded::Ref> Superseded::Extend(const SearchContext& context, bool relationships,
                                                   Ref known) {
  const v1::ShardStateRecord& state = context.state;
  std::string lineage = LineageOf(state);
  if (lineage.empty() || !FeaturesOf(state).garbage_queue ||
      state.collection().walk() == v1::CollectionState::ALL_VERSIONS) {
    return nullptr;
  }
  // Collection takes and adds items only at or below the floor. A new beginning also forgets the
  // elements whose garbage is gone.
  const bool continues = known != nullptr && known->lineage_ == lineage &&
                         std::min(known->begun_, known->through_).value() >= state.read_floor();
  if (continues && known->complete_ && known->through_ >= context.ts) return known;
  auto next = std::make_shared<Superseded>(continues ? *known : Superseded());
  next->lineage_ = std::move(lineage);
  if (!continues) next->begun_ = context.ts;
  const auto add = [&](absl::string_view key) {
    if (storage::TagOfKey(key) != TagOfElements(relationships)) return;
    if (continues && GRAPHDB_MUTANT("rule-X9.follows-garbage")) return;
    next->bits_.resize(kSupersededBits);
    next->bits_[BitOfElement(IdAt(key).value())] = true;
  };
  GRAPHDB_ASSIGN_OR_RETURN(const Timestamp through,
                           ForEachGarbageKey(context.reader, context.shard, state, next->through_,
                                             kGarbageKeysPerSearch(), add));
  next->through_ = std::min(through, context.ts);
  next->complete_ = through == kMaxTimestamp;
  return next;
}

}  // namespace graphdb::shard
