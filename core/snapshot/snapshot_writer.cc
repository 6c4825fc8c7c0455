#include "core/snapshot/snapshot_writer.h"

#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/snapshot/snapshot_record_text.h"
#include "core/storage/keys.h"

namespace graphdb::snapshot {
namespace {

absl::Status Named(absl::string_view key, const absl::Status& status) {
  if (status.ok()) return status;
  return absl::Status(status.code(),
                      absl::StrCat(storage::DescribeKey(key), ": ", status.message()));
}

// An older program must refuse a file with indexes instead of ignoring them.
SnapshotHeader WithVersion(SnapshotHeader header) {
  if (!header.indexes.empty()) header.version = header.min_reader = kIndexSnapshotVersion;
  return header;
}

// The numbers of a writer's state, in their stored order.
std::vector<uint64_t*> NumbersOf(std::vector<uint64_t*> own,
                                 const std::vector<storage::GraphDigest*>& digests) {
  for (storage::GraphDigest* const digest : digests) {
    own.insert(own.end(), {&digest->nodes, &digest->edges});
    for (Hash128* const sum : {&digest->exact, &digest->content, &digest->out_ends,
                               &digest->in_ends, &digest->record_ends}) {
      own.insert(own.end(), {&sum->high, &sum->low});
    }
  }
  return own;
}

}  // namespace

SnapshotWriter::SnapshotWriter(const SnapshotHeader& header) : header_(WithVersion(header)) {
  std::string line;
  AppendLine(&line, header_);
  Emit(line);
  BeginSection(header_.delta ? SnapshotSection::kChanges : SnapshotSection::kNodes);
}

absl::Status SnapshotWriter::Add(const graph::Node& node, Timestamp ts) {
  const std::string key = storage::NodeKey(node.id);
  GRAPHDB_RETURN_IF_ERROR(Named(key, graph::ValidateNode(node)));
  return Add({key, ts, graph::EncodeNode(node)});
}

absl::Status SnapshotWriter::Add(const graph::Relationship& relationship, Timestamp ts) {
  const std::string key = storage::OutKey(relationship);
  GRAPHDB_RETURN_IF_ERROR(Named(key, graph::ValidateRelationship(relationship)));
  return Add({key, ts, graph::EncodeRelationshipProperties(relationship.properties)});
}

absl::Status SnapshotWriter::CheckPlace(const SnapshotRecord& record, bool is_node) const {
  if (record.timestamp <= header_.from_seq || record.timestamp > header_.to_seq) {
    return absl::OutOfRangeError(
        absl::StrCat(storage::DescribeKey(record.key), " has version ", record.timestamp.value(),
                     "; expected ", header_.from_seq.value() + 1, " to ", header_.to_seq.value()));
  }
  if (header_.delta) return absl::OkStatus();
  if (record.deleted) return absl::InternalError("a tombstone in a full snapshot");
  if (is_node && section_ != SnapshotSection::kNodes) {
    return absl::InternalError("a node after relationships");
  }
  if (record.key > last_key_) return absl::OkStatus();
  return absl::InternalError(absl::StrCat(storage::DescribeKey(record.key), " after ",
                                          storage::DescribeKey(last_key_),
                                          "; expected ascending keys"));
}

absl::Status SnapshotWriter::Add(const SnapshotRecord& record) {
  GRAPHDB_CHECK(!finished_);
  GRAPHDB_ASSIGN_OR_RETURN(const ElementKey key, ParseElementKey(record.key));
  if (!key.is_node && section_ == SnapshotSection::kNodes) {
    EndSection();
    BeginSection(SnapshotSection::kEdges);
  }
  GRAPHDB_RETURN_IF_ERROR(CheckPlace(record, key.is_node));
  const size_t begin = block_.size();
  GRAPHDB_RETURN_IF_ERROR(Named(record.key, AppendRecordLine(&block_, record, header_.epoch)));
  if (const size_t bytes = block_.size() - begin; bytes > kSnapshotLineBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat(storage::DescribeKey(record.key), " takes ",
                                                   bytes, " bytes; expected at most ",
                                                   kSnapshotLineBytesMax));
  }
  total_.Add(record);
  last_key_.assign(record.key.data(), record.key.size());
  ++block_records_;
  ++section_records_;
  if (block_records_ >= kBlockRecordsMax || block_.size() >= kBlockBytesMax) CloseBlock();
  return absl::OkStatus();
}

void SnapshotWriter::BeginSection(SnapshotSection section) {
  section_ = section;
  section_hash_ = Sha256();
  section_offset_ = offset_;
  section_records_ = 0;
  before_section_ = digest();
  last_key_.clear();
  std::string line;
  AppendLine(&line, SectionLine{section});
  Emit(line);
}

void SnapshotWriter::CloseBlock() {
  if (block_records_ == 0) return;
  BlockLine block;
  block.id = ++blocks_;
  block.records = block_records_;
  block.bytes = block_.size();
  block.crc32c = Crc32c(block_);
  block.last_key = absl::BytesToHexString(last_key_);
  AppendLine(&block_, block);
  Emit(block_);
  block_.clear();
  block_records_ = 0;
}

void SnapshotWriter::EndSection() {
  CloseBlock();
  const Sha256Digest hash = section_hash_.Finish();
  Hash128 digest = total_.digest().exact;
  digest.Subtract(before_section_.exact);
  EndLine end;
  end.section = *section_;
  end.records = section_records_;
  end.tombstones = total_.tombstones();
  end.bytes = offset_ - section_offset_;
  end.sha256 = hash.ToHex();
  end.digest = digest.ToHex();
  sections_.push_back({*section_, section_offset_, section_records_, end.sha256});
  section_.reset();
  std::string line;
  AppendLine(&line, end);
  Emit(line);
}

void SnapshotWriter::Finish() {
  GRAPHDB_CHECK(!finished_);
  if (section_ == SnapshotSection::kNodes) {
    EndSection();
    BeginSection(SnapshotSection::kEdges);
  }
  EndSection();
  finished_ = true;
  FooterLine footer;
  footer.sections = sections_;
  footer.nodes = digest().nodes;
  footer.edges = digest().edges;
  footer.tombstones = total_.tombstones();
  footer.digest = digest().exact.ToHex();
  footer.digest_content = digest().content.ToHex();
  footer.root = SectionsRoot(sections_);
  footer.file_sha256 = Sha256(file_hash_).Finish().ToHex();
  std::string line;
  AppendLine(&line, footer);
  Emit(line);
}

void SnapshotWriter::Save(std::string* state) {
  GRAPHDB_CHECK(!finished_ && !header_.delta);
  CloseBlock();
  storage::GraphDigest total = digest();
  SectionEntry nodes = sections_.empty() ? SectionEntry() : sections_[0];
  for (const uint64_t* const number : NumbersOf(
           {&offset_, &section_offset_, &section_records_, &blocks_, &nodes.offset, &nodes.records},
           {&total, &before_section_})) {
    PutVarint64(state, *number);
  }
  PutBytes(state, nodes.sha256);  // empty until the nodes have ended
  PutBytes(state, last_key_);
  file_hash_.Save(state);
  section_hash_.Save(state);
}

bool SnapshotWriter::Restore(ByteReader* state) {
  storage::GraphDigest total;
  SectionEntry nodes;
  for (uint64_t* const number : NumbersOf(
           {&offset_, &section_offset_, &section_records_, &blocks_, &nodes.offset, &nodes.records},
           {&total, &before_section_})) {
    if (!state->Varint64(number)) return false;
  }
  absl::string_view nodes_hash;
  absl::string_view last_key;
  if (!state->Bytes(&nodes_hash) || !state->Bytes(&last_key)) return false;
  total_ = RecordTally(total);
  last_key_ = std::string(last_key);
  nodes.sha256 = std::string(nodes_hash);
  if (!nodes_hash.empty()) {
    sections_ = {nodes};
    section_ = SnapshotSection::kEdges;
  }
  output_.clear();
  return file_hash_.Restore(state) && section_hash_.Restore(state);
}

void SnapshotWriter::Emit(const std::string& text) {
  file_hash_.Update(text);
  if (section_.has_value()) section_hash_.Update(text);
  offset_ += text.size();
  output_ += text;
}

std::string SnapshotWriter::TakeOutput() { return std::exchange(output_, {}); }

}  // namespace graphdb::snapshot
