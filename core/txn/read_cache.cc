#include "core/txn/read_cache.h"

#include <utility>

namespace graphdb::txn {
namespace {

// About what an entry takes beside its key and value.
constexpr size_t kEntryBytes = 128;

}  // namespace

const std::optional<std::string>* ReadCache::FindKey(absl::string_view key) const {
  return keys_.Find(key);
}

const v1::ReadRangeResult* ReadCache::FindPage(const PageRequest& asked) const {
  const Page* page = pages_.Find(asked.begin);
  const bool same = page != nullptr && page->end == asked.end && page->limit == asked.limit;
  return same ? &page->result : nullptr;
}

void ReadCache::AddKey(const std::string& key, const std::string* value) {
  const size_t bytes = kEntryBytes + key.size() + (value != nullptr ? value->size() : 0);
  if (bytes > bytes_left_) return;
  const bool added = value != nullptr ? keys_.Insert(key, *value) : keys_.Insert(key, std::nullopt);
  if (added) bytes_left_ -= bytes;
}

void ReadCache::AddPage(const PageRequest& asked, v1::ReadRangeResult result) {
  // The answer had no room for this range; the next one may have.
  if (!result.resume().empty() && result.resume() <= asked.begin) return;
  size_t bytes = kEntryBytes + asked.begin.size() + asked.end.size() + result.resume().size();
  for (const v1::ReadEntry& entry : result.entries()) {
    bytes += kEntryBytes + entry.key().size() + entry.value().size();
  }
  if (bytes > bytes_left_) return;
  Page page{std::string(asked.end), asked.limit, std::move(result)};
  if (pages_.Insert(std::string(asked.begin), std::move(page))) bytes_left_ -= bytes;
}

}  // namespace graphdb::txn
