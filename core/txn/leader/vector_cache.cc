#include "core/txn/leader/vector_cache.h"

#include <algorithm>
#include <utility>

#include "core/base/threshold.h"

namespace graphdb::txn {
namespace {

// A part keeps its place until so many searches of others have passed. Evicting the oldest one at
// once would leave nothing useful in a cache that is too small for one index.
constexpr Threshold kIdleUsesMax{"vector-idle-uses", 256};
constexpr Threshold kVectorPartsMax{"vector-cached-parts", 4096};

}  // namespace

shard::VectorPartRef VectorCache::Lend(const std::string& name) {
  const uint64_t damages = files_ == nullptr ? 0 : files_->damages();
  const bool is_damaged = std::exchange(damages_, damages) != damages;
  if (is_damaged || entries_.size() >= kVectorPartsMax()) Clear();
  Entry& entry = entries_[name];
  entry.used = ++uses_;
  return entry.part;
}

size_t VectorCache::RoomFor(const std::string& name) const {
  size_t room = bytes_max_;
  for (const auto& [other, entry] : entries_)
    room -= other == name ? 0 : std::min(room, entry.bytes);
  return room;
}

void VectorCache::TakeBack(const std::string& name, const shard::VectorPartRef& lent,
                           shard::VectorPartRef made) {
  const auto own = entries_.find(name);
  if (made == nullptr || made == lent || own == entries_.end() || own->second.part != lent) return;
  const size_t bytes = made->heap_bytes();
  size_t total = bytes;
  for (const auto& [other, entry] : entries_) total += other == name ? 0 : entry.bytes;
  for (auto it = entries_.begin(); it != entries_.end() && total > bytes_max_;) {
    const bool is_idle = it != own && it->second.used + kIdleUsesMax() < uses_;
    if (is_idle) total -= it->second.bytes;
    it = is_idle ? entries_.erase(it) : std::next(it);
  }
  // Concurrent searches may have counted on the same room. The next ones move the excess.
  if (total > bytes_max_ && files_ == nullptr) return;
  own->second.part = std::move(made);
  own->second.bytes = bytes;
}

std::vector<std::pair<std::string, shard::VectorPartRef>> VectorCache::Parts() const {
  std::vector<std::pair<std::string, shard::VectorPartRef>> parts;
  for (const auto& [name, entry] : entries_) {
    if (entry.part != nullptr) parts.emplace_back(name, entry.part);
  }
  return parts;
}

void VectorCache::FollowSchema(uint64_t revision) {
  if (std::exchange(schema_revision_, revision) != revision) Clear();
}

}  // namespace graphdb::txn
