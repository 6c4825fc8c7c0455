#include "core/migrate/transfer/version_sorter.h"

#include "absl/algorithm/container.h"
#include "core/base/coding.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/storage/element_keys.h"

namespace graphdb::migrate {
namespace {

// The layout is that of core/storage/keys.h, whose functions allocate each key.
constexpr size_t kElementIdKeyBytes = storage::kKeyHeadBytes + sizeof(uint16_t) + sizeof(uint64_t);
constexpr size_t kSizesBytes = 2 * sizeof(uint32_t);  // of an entry's key and value

uint64_t EntryChecksum(absl::string_view key, absl::string_view value) {
  return uint64_t{Crc32c(value, Crc32c(key))} + 1;
}

absl::Status SortedKeysDiffer() {
  return absl::DataLossError(
      "the sorted elements differ from the input; an id occurs twice, or a temporary file is "
      "damaged");
}

}  // namespace

void SortEntries::Add(const snapshot::ElementKey& element, Timestamp ts, absl::string_view record) {
  using storage::Tag;
  if (element.is_node) return Put(KeyOf(Tag::kNode, element.id), ts, record);
  Put(EdgeKeyOf(element, /*incoming=*/false), ts, record);
  Put(EdgeKeyOf(element, /*incoming=*/true), ts, "");
  ends_.assign(1, static_cast<char>(graph::kRecordVersion));
  PutBytes(&ends_, element.type);
  PutFixed64(&ends_, element.start);
  PutFixed64(&ends_, element.end);
  Put(KeyOf(Tag::kRelationship, element.id), ts, ends_);
}

absl::string_view SortEntries::KeyOf(storage::Tag tag, uint64_t id, size_t more_bytes) {
  if (key_.size() < kElementIdKeyBytes + more_bytes) key_.resize(kElementIdKeyBytes + more_bytes);
  char* const at = StoreBig(key_.data(), storage::kGraphId);
  *at = static_cast<char>(tag);
  StoreBig(StoreBig(at + 1, storage::SlotOfRaw(id).value()), id);
  return {key_.data(), kElementIdKeyBytes + more_bytes};
}

absl::string_view SortEntries::EdgeKeyOf(const snapshot::ElementKey& edge, bool incoming) {
  const size_t rest_bytes = 1 + sizeof(uint16_t) + edge.type.size() + 2 * sizeof(uint64_t);
  const absl::string_view key =
      KeyOf(storage::Tag::kEdge, incoming ? edge.end : edge.start, rest_bytes);
  key_[kElementIdKeyBytes] = incoming ? 1 : 0;
  char* const type =
      StoreBig(&key_[kElementIdKeyBytes + 1], static_cast<uint16_t>(edge.type.size()));
  StoreBig(StoreBig(absl::c_copy(edge.type, type), incoming ? edge.start : edge.end), edge.id);
  return key;
}

void SortEntries::Put(absl::string_view key, Timestamp ts, absl::string_view value) {
  stamp_.clear();
  PutVarint64(&stamp_, ts.value());
  const size_t value_bytes = stamp_.size() + value.size();
  const size_t begin = used_;
  used_ += kSizesBytes + key.size() + value_bytes;
  if (bytes_.size() < used_) bytes_.resize(2 * used_);
  char* const at = &bytes_[begin];
  StoreFixed64(at, uint64_t{value_bytes} << 32 | key.size());
  absl::c_copy(value, absl::c_copy(stamp_, absl::c_copy(key, at + kSizesBytes)));
  checksum_ += EntryChecksum(key, {at + kSizesBytes + key.size(), value_bytes});
}

void SortEntries::Clear() {
  used_ = 0;
  checksum_ = 0;
}

VersionSorter::VersionSorter(const SorterFactory& new_sorter) {
  for (std::unique_ptr<env::Sorter>& part : parts_) part = new_sorter();
}

size_t VersionSorter::PartOf(absl::string_view key) {
  const size_t share = storage::SlotOfKey(key).value() * kPartsPerTag / kSlotCount;
  const storage::Tag tag = storage::TagOfKey(key);
  if (tag == storage::Tag::kEdge) return share;
  return (tag == storage::Tag::kNode ? 2 : 1) * kPartsPerTag + share;
}

absl::Status VersionSorter::Add(const SortEntries& entries) {
  checksum_ += entries.checksum_;
  for (size_t at = 0; at < entries.used_;) {
    const char* const sizes = &entries.bytes_[at];
    const absl::string_view key(sizes + kSizesBytes, LoadFixed32(sizes));
    const absl::string_view value(key.end(), LoadFixed32(sizes + sizeof(uint32_t)));
    at += kSizesBytes + key.size() + value.size();
    GRAPHDB_RETURN_IF_ERROR(parts_[PartOf(key)]->Add(key, value));
  }
  return absl::OkStatus();
}

absl::Status VersionSorter::Finish() {
  for (const std::unique_ptr<env::Sorter>& part : parts_) GRAPHDB_RETURN_IF_ERROR(part->Finish());
  return absl::OkStatus();
}

absl::Status VersionSorter::Drain(Visit visit) {
  const size_t key_bytes_min = storage::NodeKey(ElementId(1)).size();
  for (const std::unique_ptr<env::Sorter>& part : parts_) {
    while (part->Valid()) {
      const absl::string_view key = part->key();
      ByteReader value(part->value());
      checksum_ -= EntryChecksum(key, value.rest());
      uint64_t ts = 0;
      if (key.size() < key_bytes_min || !value.Varint64(&ts)) return SortedKeysDiffer();
      GRAPHDB_RETURN_IF_ERROR(visit({.key = key, .ts = Timestamp(ts), .value = value.rest()}));
      GRAPHDB_RETURN_IF_ERROR(part->Next());
    }
  }
  return checksum_ == 0 ? absl::OkStatus() : SortedKeysDiffer();
}

}  // namespace graphdb::migrate
