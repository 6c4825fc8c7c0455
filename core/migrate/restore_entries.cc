#include "core/migrate/restore_entries.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/codec.h"
#include "core/graph/element_digest.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::migrate {
namespace {

using storage::Tag;

// Every logical key begins with the graph, the tag, a slot and an id.
constexpr size_t kIdOffset = storage::kKeyHeadBytes + 2;
constexpr size_t kIdKeyBytes = kIdOffset + 8;
// An edge key continues with the direction, the type's size, the type and two more ids.
constexpr size_t kTypeOffset = kIdKeyBytes + 3;
constexpr size_t kEdgeKeyBytesMin = kTypeOffset + 16;
constexpr Threshold kStepsBeforeSeek{"restore-seek-steps", 4};

uint16_t LoadBig16(const char* p) {
  return static_cast<uint16_t>(static_cast<uint8_t>(p[0]) << 8 | static_cast<uint8_t>(p[1]));
}

// False if the key is too short or lies in another slot than its id.
bool ParseId(absl::string_view key, uint64_t* id) {
  if (key.size() < kIdKeyBytes) return false;
  *id = LoadBig64(key.data() + kIdOffset);
  return LoadBig16(key.data() + storage::kKeyHeadBytes) == storage::SlotOfRaw(*id).value();
}

void StartKey(std::string* key, Tag tag, uint64_t id) {
  key->clear();
  PutBig16(key, storage::kGraphId);
  key->push_back(static_cast<char>(tag));
  PutBig16(key, storage::SlotOfRaw(id).value());
  PutBig64(key, id);
}

absl::Status Malformed(absl::string_view key) {
  return absl::DataLossError(
      absl::StrCat("the entry of ", storage::DescribeKey(key), " is malformed"));
}

bool HasRecordVersion(absl::string_view record) {
  return !record.empty() && static_cast<uint8_t>(record[0]) == graph::kRecordVersion;
}

// The fields of a relationship's record by id, in the form of its out edge.
bool ParseRecordById(const VersionView& version, EdgeView* edge) {
  uint64_t id = 0;
  uint64_t start = 0;
  uint64_t end = 0;
  if (version.key.size() != kIdKeyBytes || !ParseId(version.key, &id)) return false;
  if (!HasRecordVersion(version.record)) return false;
  ByteReader in(version.record.substr(1));
  absl::string_view type;
  if (!in.Bytes(&type) || !in.Fixed64(&start) || !in.Fixed64(&end) || !in.empty()) return false;
  *edge = {ElementId(start), true, type, ElementId(end), RelationshipId(id)};
  return true;
}

// The input of an element's digest, as in core/graph/element_digest.cc.
void StartDigestInput(std::string* input, char kind, uint64_t id, Timestamp ts) {
  input->clear();
  input->push_back(kind);
  PutFixed64(input, id);
  input->push_back('v');
  PutFixed64(input, ts.value());
}

void Count(const EdgeView& edge, Timestamp ts, GraphSums::Copies* copies) {
  uint64_t sum = edge.type.size();
  for (const char c : edge.type) sum = sum * 0x100000001b3u + static_cast<uint8_t>(c);
  for (const uint64_t field :
       {edge.id.value(), edge.start().value(), edge.end().value(), ts.value()}) {
    sum = storage::MixId(sum ^ field);
  }
  ++copies->count;
  copies->checksum += sum;
}

}  // namespace

bool ParseEdgeKey(absl::string_view key, EdgeView* edge) {
  uint64_t node = 0;
  if (key.size() < kEdgeKeyBytesMin || storage::TagOfKey(key) != Tag::kEdge) return false;
  const auto direction = static_cast<uint8_t>(key[kIdKeyBytes]);
  const size_t type_size = LoadBig16(key.data() + kIdKeyBytes + 1);
  if (!ParseId(key, &node) || direction > 1 || key.size() != kEdgeKeyBytesMin + type_size)
    return false;
  const char* const ids = key.data() + kTypeOffset + type_size;
  *edge = {ElementId(node), direction == 0, key.substr(kTypeOffset, type_size),
           ElementId(LoadBig64(ids)), RelationshipId(LoadBig64(ids + 8))};
  return true;
}

absl::Status ElementStager::Add(const VersionView& element) {
  key_.assign(element.key.data(), element.key.size());
  GRAPHDB_RETURN_IF_ERROR(Put(element, element.record));
  if (storage::TagOfKey(element.key) == Tag::kNode) return absl::OkStatus();
  EdgeView edge;
  if (!ParseEdgeKey(element.key, &edge)) return Malformed(element.key);

  StartKey(&key_, Tag::kEdge, edge.other.value());
  key_.push_back(1);
  key_.append(element.key.data() + kIdKeyBytes + 1, 2 + edge.type.size());
  PutBig64(&key_, edge.node.value());
  PutBig64(&key_, edge.id.value());
  if (!GRAPHDB_MUTANT("prop-P24.both-halves")) GRAPHDB_RETURN_IF_ERROR(Put(element, {}));

  // A transaction may delete a relationship and create another with its id. Both then have this
  // key and timestamp, and the load keeps the greater value, which is not the tombstone.
  StartKey(&key_, Tag::kRelationship, edge.id.value());
  ends_.assign(1, static_cast<char>(graph::kRecordVersion));
  PutBytes(&ends_, edge.type);
  PutFixed64(&ends_, edge.node.value());
  PutFixed64(&ends_, edge.other.value());
  return Put(element, ends_);
}

absl::Status ElementStager::Put(const VersionView& element, absl::string_view record) {
  PutBig64(&key_, ~element.ts.value());
  value_.clear();
  value_.push_back(element.deleted ? 0 : 1);
  if (!element.deleted) value_.append(record.data(), record.size());
  ++entries_;
  return load_.Add(key_, value_);
}

VersionCursor::VersionCursor(const env::KvReader& reader, const storage::KeyRange& range,
                             Timestamp ts)
    : iterator_(reader.Iterate(range.begin, range.end)), ts_(ts) {
  Settle(/*skip_current=*/false);
}

void VersionCursor::Next() {
  iterator_->Next();
  Settle(/*skip_current=*/true);
}

const VersionView* VersionCursor::FindLive(absl::string_view logical_key) {
  // The key is often close ahead, and a step costs far less than a seek.
  bool reached = valid_ && version_.key == logical_key;
  for (size_t step = 0; step < kStepsBeforeSeek() && valid_ && version_.key < logical_key; ++step) {
    Next();
    reached = !valid_ || version_.key >= logical_key;
  }
  if (!reached && status_.ok()) {
    iterator_->Seek(logical_key);
    Settle(/*skip_current=*/false);
  }
  return valid_ && version_.key == logical_key && !version_.deleted ? &version_ : nullptr;
}

void VersionCursor::Settle(bool skip_current) {
  valid_ = false;
  for (; iterator_->Valid(); iterator_->Next()) {
    absl::string_view key;
    Timestamp ts;
    if (!storage::SplitVersionedKey(iterator_->key(), &key, &ts)) {
      status_ = Malformed(iterator_->key());
      return;
    }
    newest_ = std::max(newest_, ts);
    if (ts > ts_ || (skip_current && key == key_)) continue;
    const absl::string_view value = iterator_->value();
    const bool deleted = value.size() == 1 && value[0] == 0;
    if (!deleted && (value.empty() || value[0] != 1)) {
      status_ = Malformed(key);
      return;
    }
    key_.assign(key.data(), key.size());
    version_ = {key_, ts, deleted, value.substr(1)};
    valid_ = true;
    return;
  }
  status_ = iterator_->status();
}

absl::Status GraphSums::Add(const VersionView& version) {
  const Tag tag = storage::TagOfKey(version.key);
  EdgeView edge;
  uint64_t id = 0;
  if (tag == Tag::kRelationship) {
    if (!ParseRecordById(version, &edge)) return Malformed(version.key);
    Count(edge, version.ts, &by_id);
  } else if (tag == Tag::kNode) {
    const bool valid = version.key.size() == kIdKeyBytes && ParseId(version.key, &id);
    if (!valid || !HasRecordVersion(version.record)) return Malformed(version.key);
    StartDigestInput(&scratch_, 'n', id, version.ts);
    AddToDigest(version.record);
    ++nodes;
  } else if (!ParseEdgeKey(version.key, &edge)) {
    return Malformed(version.key);
  } else if (edge.outgoing) {
    if (!HasRecordVersion(version.record)) return Malformed(version.key);
    StartDigestInput(&scratch_, 'e', edge.id.value(), version.ts);
    PutBytes(&scratch_, edge.type);
    PutFixed64(&scratch_, edge.start().value());
    PutFixed64(&scratch_, edge.end().value());
    AddToDigest(version.record);
    Count(edge, version.ts, &out);
  } else {
    if (!version.record.empty()) return Malformed(version.key);
    Count(edge, version.ts, &in);
  }
  return absl::OkStatus();
}

void GraphSums::AddToDigest(absl::string_view record) {
  scratch_.append(record.data() + 1, record.size() - 1);
  digest.Add(KeyedHash128(graph::kDefaultDigestKey, scratch_));
}

void GraphSums::Add(const GraphSums& other) {
  digest.Add(other.digest);
  nodes += other.nodes;
  for (const auto copies : {&GraphSums::out, &GraphSums::in, &GraphSums::by_id}) {
    (this->*copies).count += (other.*copies).count;
    (this->*copies).checksum += (other.*copies).checksum;
  }
}

void GraphSums::Subtract(const GraphSums& other) {
  digest.Subtract(other.digest);
  nodes -= other.nodes;
  for (const auto copies : {&GraphSums::out, &GraphSums::in, &GraphSums::by_id}) {
    (this->*copies).count -= (other.*copies).count;
    (this->*copies).checksum -= (other.*copies).checksum;
  }
}

}  // namespace graphdb::migrate
