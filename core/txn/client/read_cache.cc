#include "core/txn/client/read_cache.h"

#include <utility>

#include "core/base/check.h"

namespace graphdb::txn {
namespace {

// About what an entry takes beside its key and value.
constexpr size_t kEntryBytes = 128;

size_t BytesOf(absl::string_view key, const std::string* value) {
  return kEntryBytes + key.size() + (value != nullptr ? value->size() : 0);
}

}  // namespace

const std::optional<std::string>* ReadCache::FindKey(absl::string_view key) {
  const std::optional<std::string>* known = keys_.Find(key);
  if (known == nullptr || given_bytes_ >= bytes_max_) return nullptr;
  given_bytes_ += BytesOf(key, known->has_value() ? &**known : nullptr);
  return known;
}

const v1::ReadRangeResult* ReadCache::FindPage(const PageRequest& asked) {
  const Page* page = pages_.Find(asked.begin);
  const bool same = page != nullptr && page->end == asked.end && page->limit == asked.limit;
  if (!same || given_bytes_ >= bytes_max_) return nullptr;
  GRAPHDB_CHECK_SIM(page->result.resume().empty() || page->result.resume() > asked.begin)
      << "a cached page does not move its scan on";
  given_bytes_ += page->bytes;
  return &page->result;
}

void ReadCache::AddKey(const std::string& key, const std::string* value) {
  given_bytes_ = 0;
  const size_t bytes = BytesOf(key, value);
  if (held_bytes_ + bytes > bytes_max_) return;
  const bool added = value != nullptr ? keys_.Insert(key, *value) : keys_.Insert(key, std::nullopt);
  if (added) held_bytes_ += bytes;
  GRAPHDB_CHECK_SIM((keys_.size() + pages_.size()) * kEntryBytes <= held_bytes_ &&
                    held_bytes_ <= bytes_max_);
}

void ReadCache::AddPage(const PageRequest& asked, v1::ReadRangeResult result) {
  given_bytes_ = 0;
  // The answer had no room for this range; the next one may have.
  if (!result.resume().empty() && result.resume() <= asked.begin) return;
  size_t bytes = kEntryBytes + asked.begin.size() + asked.end.size() + result.resume().size() +
                 result.packed().size();
  for (const v1::ReadEntry& entry : result.entries()) bytes += BytesOf(entry.key(), &entry.value());
  if (held_bytes_ + bytes > bytes_max_) return;
  Page page{std::string(asked.end), asked.limit, std::move(result), bytes};
  if (pages_.Insert(std::string(asked.begin), std::move(page))) held_bytes_ += bytes;
}

void ReadCache::Clear() {
  keys_.Clear();
  pages_.Clear();
  held_bytes_ = 0;
  given_bytes_ = 0;
}

}  // namespace graphdb::txn
