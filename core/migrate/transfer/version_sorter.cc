#include "core/migrate/transfer/version_sorter.h"

#include "core/base/coding.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/storage/element_keys.h"

namespace graphdb::migrate {
namespace {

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
  if (element.is_node) return Put(storage::NodeKey(ElementId(element.id)), ts, record);
  const graph::Relationship ends{RelationshipId(element.id),
                                 std::string(element.type),
                                 ElementId(element.start),
                                 ElementId(element.end),
                                 {}};
  Put(storage::OutKey(ends), ts, record);
  Put(storage::InKey(ends), ts, "");
  Put(storage::RelationshipKey(ends.id), ts, graph::EncodeEnds({ends.type, ends.start, ends.end}));
}

void SortEntries::Put(absl::string_view key, Timestamp ts, absl::string_view value) {
  value_.clear();
  PutVarint64(&value_, ts.value());
  value_.append(value.data(), value.size());
  PutBytes(&bytes_, key);
  PutBytes(&bytes_, value_);
  checksum_ += EntryChecksum(key, value_);
}

void SortEntries::Clear() {
  bytes_.clear();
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
  ByteReader in(entries.bytes_);
  for (absl::string_view key, value; in.Bytes(&key) && in.Bytes(&value);) {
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
