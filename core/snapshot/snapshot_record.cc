#include "core/snapshot/snapshot_record.h"

#include <cstring>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/graph/element_digest.h"
#include "core/storage/element_keys.h"
#include "core/storage/keys.h"

namespace graphdb::snapshot {
namespace {

// Offsets in a logical key (docs/formats/keys.md).
constexpr size_t kIdBytes = 8;
constexpr size_t kSlotAt = storage::kKeyHeadBytes;
constexpr size_t kNodeAt = kSlotAt + 2;
constexpr size_t kNodeKeyBytes = kNodeAt + kIdBytes;
constexpr size_t kTypeSizeAt = kNodeKeyBytes + 1;
constexpr size_t kTypeAt = kTypeSizeAt + 2;
static_assert(storage::kGraphId == 0, "AppendElementKey leaves the graph id zero");

// Offsets in the input of a digest (docs/formats/element.md): tag, id, flavour, timestamp.
constexpr size_t kFlavourAt = 1 + kIdBytes;
constexpr size_t kBodyAt = kFlavourAt + 1 + kIdBytes;
constexpr size_t kFixedBytesMax = 64;

template <std::endian kOrder, typename T>
char* Store(char* at, T value) {
  value = coding_internal::Ordered<kOrder>(value);
  std::memcpy(at, &value, sizeof(value));
  return at + sizeof(value);
}
char* StoreFixed(char* at, uint64_t value) { return Store<std::endian::little>(at, value); }

char* StoreRaw(char* at, absl::string_view bytes) {
  if (!bytes.empty()) std::memcpy(at, bytes.data(), bytes.size());
  return at + bytes.size();
}

char* StoreText(char* at, absl::string_view text) {
  size_t size = text.size();
  for (; size >= 0x80; size >>= 7) *at++ = static_cast<char>(size | 0x80);
  *at++ = static_cast<char>(size);
  return StoreRaw(at, text);
}

Hash128 HashOf(const char* begin, const char* end) {
  return KeyedHash128(graph::kDefaultDigestKey,
                      absl::string_view(begin, static_cast<size_t>(end - begin)));
}

bool IsWholeElementKey(absl::string_view key) {
  ByteReader in(key);
  uint16_t graph = 0;
  uint8_t tag = 0;
  uint16_t slot = 0;
  uint64_t node = 0;
  if (!in.Big16(&graph) || !in.Fixed8(&tag) || !in.Big16(&slot) || !in.Big64(&node)) return false;
  if (graph != storage::kGraphId || Slot(slot) != storage::SlotOfRaw(node)) return false;
  if (storage::TagOfKey(key) == storage::Tag::kNode) return in.empty();
  uint8_t direction = 0;
  uint16_t type_size = 0;
  return in.Fixed8(&direction) && in.Big16(&type_size) && storage::IsElementKey(key) &&
         in.rest().size() == type_size + 2 * kIdBytes;
}

}  // namespace

ElementKey SplitElementKey(absl::string_view key) {
  const uint64_t node = LoadBig64(key.data() + kNodeAt);
  if (key.size() == kNodeKeyBytes) return {.id = node};
  const size_t end_at = key.size() - 2 * kIdBytes;
  return {.is_node = false,
          .id = LoadBig64(key.data() + end_at + kIdBytes),
          .type = key.substr(kTypeAt, end_at - kTypeAt),
          .start = node,
          .end = LoadBig64(key.data() + end_at)};
}

absl::StatusOr<ElementKey> ParseElementKey(absl::string_view key) {
  if (IsWholeElementKey(key)) return SplitElementKey(key);
  return absl::InvalidArgumentError(
      absl::StrCat(storage::DescribeKey(key), " is not the key of a node or a relationship"));
}

void AppendElementKey(std::string* out, const ElementKey& key) {
  const size_t begin = out->size();
  out->resize(begin + (key.is_node ? kNodeKeyBytes : kTypeAt + key.type.size() + 2 * kIdBytes));
  char* const head = out->data() + begin;
  const uint64_t node = key.is_node ? key.id : key.start;
  head[kSlotAt - 1] = static_cast<char>(key.is_node ? storage::Tag::kNode : storage::Tag::kEdge);
  Store<std::endian::big>(head + kSlotAt, storage::SlotOfRaw(node).value());
  Store<std::endian::big>(head + kNodeAt, node);
  if (key.is_node) return;
  Store<std::endian::big>(head + kTypeSizeAt, static_cast<uint16_t>(key.type.size()));
  char* const at = Store<std::endian::big>(StoreRaw(head + kTypeAt, key.type), key.end);
  Store<std::endian::big>(at, key.id);
}

// The three hashes of a relationship end in the same bytes, so the body is laid out once and each
// head is written in front of it.
void RecordTally::Add(const SnapshotRecord& record) {
  const ElementKey key = SplitElementKey(record.key);
  const size_t needed = kFixedBytesMax + key.type.size() + record.record.size();
  if (buffer_.size() < needed) buffer_.resize(needed);
  char* const begin = buffer_.data();
  char* const body = begin + kBodyAt;
  char* ends = body;
  if (!key.is_node) ends = StoreFixed(StoreFixed(StoreText(body, key.type), key.start), key.end);
  // The digest leaves out the record's version byte.
  const char* const end = record.deleted ? ends : StoreRaw(ends, record.record.substr(1));
  const char live_tag = key.is_node ? 'n' : 'e';
  const char deleted_tag = key.is_node ? 'N' : 'E';
  const char tag = record.deleted ? deleted_tag : live_tag;

  begin[0] = tag;
  StoreFixed(begin + 1, key.id);
  begin[kFlavourAt] = 'v';
  StoreFixed(begin + kFlavourAt + 1, record.timestamp.value());
  digest_.exact.Add(HashOf(begin, end));

  if (record.deleted) {
    ++tombstones_;
  } else if (key.is_node) {
    ++digest_.nodes;
  } else {
    ++digest_.edges;
    char* const half = body - 1 - kIdBytes;
    half[0] = 'h';
    StoreFixed(half + 1, key.id);
    digest_.out_ends.Add(HashOf(half, ends));
  }

  char* const content = begin + kIdBytes;
  content[0] = tag;
  StoreFixed(content + 1, key.id);
  content[kFlavourAt] = '-';
  digest_.content.Add(HashOf(content, end));
}

}  // namespace graphdb::snapshot
