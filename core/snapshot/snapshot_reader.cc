#include "core/snapshot/snapshot_reader.h"

#include <utility>
#include <variant>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "core/base/cover.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/codec.h"
#include "core/snapshot/snapshot_foreign.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/storage/elements.h"
#include "core/storage/keys.h"

namespace graphdb::snapshot {
namespace {

constexpr absl::string_view kByteOrderMark = "\xef\xbb\xbf";
constexpr Threshold kHashPieceBytes{"file-hash-bytes", 32u << 10};
absl::string_view WithoutTrailingSpace(absl::string_view line) {
  while (!line.empty() && (line.back() == '\r' || line.back() == ' ' || line.back() == '\t')) {
    line.remove_suffix(1);
  }
  return line;
}

}  // namespace

absl::Status SnapshotSink::OnRecord(const SnapshotRecord& record) {
  const ElementKey key = SplitElementKey(record.key);
  if (record.deleted) return OnDeleted(key, record.timestamp);
  if (key.is_node) {
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Node node,
                             graph::DecodeNode(ElementId(key.id), record.record));
    return OnNode(node, record.timestamp);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const graph::Relationship relationship,
                           storage::RelationshipFrom(record.key, record.record));
  return OnRelationship(relationship, record.timestamp);
}

SnapshotSection SnapshotReader::NextSection() const {
  if (summary_.header.delta) return SnapshotSection::kChanges;
  return sections_.empty() ? SnapshotSection::kNodes : SnapshotSection::kEdges;
}

absl::Status SnapshotReader::Damaged(absl::string_view field, absl::string_view found,
                                     absl::string_view expected) const {
  if (GRAPHDB_MUTANT("prop-P31.flipped-byte")) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("field '", field, "' is ", found, "; expected ", expected,
                   " for the lines before it; the file was damaged or edited"));
}

std::string SnapshotReader::Expected() const {
  switch (at_) {
    case At::kHeader:
      return "the header";
    case At::kSection:
      if (sections_.size() == SectionCount()) return "the footer";
      return absl::StrCat("section ", static_cast<uint64_t>(NextSection()));
    case At::kRecord:
      return block_.empty() ? "a record or the section's end" : "a record or the block's end";
    case At::kEnd:
      return "the end of the file";
  }
  return "";
}

absl::Status SnapshotReader::OutOfPlace(absl::string_view what) const {
  return absl::DataLossError(absl::StrCat(what, " is out of place; expected ", Expected()));
}

absl::Status SnapshotReader::Feed(absl::string_view bytes) {
  while (status_.ok() && !bytes.empty()) {
    const size_t end = bytes.find('\n');
    const absl::string_view piece = bytes.substr(0, end);
    if (partial_.size() + piece.size() > kSnapshotLineBytesMax) {
      std::string why = at_ == At::kHeader ? DescribeForeignFile(partial_) : "";
      if (why.empty())
        why = absl::StrCat("too long; expected at most ", kSnapshotLineBytesMax, " bytes");
      status_ = absl::DataLossError(absl::StrCat("line ", summary_.lines + 1, ": ", why));
      break;
    }
    if (end == absl::string_view::npos) {
      absl::StrAppend(&partial_, piece);
      break;
    }
    if (partial_.empty()) {
      status_ = OnLine(piece);
    } else {
      absl::StrAppend(&partial_, piece);
      status_ = OnLine(partial_);
      partial_.clear();
    }
    bytes.remove_prefix(end + 1);
  }
  return status_;
}

absl::Status SnapshotReader::OnLine(absl::string_view line) {
  error_line_ = ++summary_.lines;
  if (at_ == At::kHeader) absl::ConsumePrefix(&line, kByteOrderMark);
  line_ = WithoutTrailingSpace(line);
  if (line_.empty()) return absl::OkStatus();
  const absl::Status status = OnContent(line_);
  if (!status.ok()) {
    // What isn't a line of a snapshot was one, or the file never was one.
    const auto code = absl::IsInvalidArgument(status) ? absl::StatusCode::kDataLoss : status.code();
    return absl::Status(code, absl::StrCat("line ", error_line_, ": ", status.message()));
  }
  unhashed_.append(line_.data(), line_.size());
  unhashed_.push_back('\n');
  summary_.bytes += line_.size() + 1;
  if (unhashed_.size() >= kHashPieceBytes()) HashPending();
  return absl::OkStatus();
}

absl::Status SnapshotReader::OnContent(absl::string_view line) {
  if (at_ == At::kEnd) return OutOfPlace("what follows the footer");
  if (RecordShape shape; ParseRecordLine(line, &block_bytes_, &shape)) return TakeRecord(shape);
  const absl::StatusOr<SnapshotLine> parsed = ParseLine(line);
  if (parsed.ok()) {
    HashPending();
    return std::visit([this](const auto& kind) { return On(kind); }, *parsed);
  }
  const std::string foreign = at_ == At::kHeader ? DescribeForeignFile(line) : "";
  return foreign.empty() ? parsed.status() : absl::DataLossError(foreign);
}

void SnapshotReader::HashPending() {
  file_hash_.Update(unhashed_);
  if (section_.has_value()) section_hash_.Update(unhashed_);
  unhashed_.clear();
}

absl::Status SnapshotReader::On(const SnapshotHeader& line) {
  if (at_ != At::kHeader) return OutOfPlace("a header");
  at_ = At::kSection;
  summary_.header = line;
  // No allocator gets this far by itself, but a restore of an earlier release could put it there.
  if (line.id_bound >= storage::kPlainIdLimit) summary_.header.id_bound = kFollowedIdLimit;
  return sink_->OnHeader(line);
}

absl::Status SnapshotReader::On(const SectionLine& line) {
  if (at_ != At::kSection || sections_.size() == SectionCount() || line.section != NextSection()) {
    return OutOfPlace("this section");
  }
  at_ = At::kRecord;
  section_ = line.section;
  section_hash_ = Sha256();
  section_offset_ = summary_.bytes;
  section_records_ = 0;
  before_section_ = tally_.digest();
  last_key_.clear();
  return absl::OkStatus();
}

absl::Status SnapshotReader::On(const NodeLine& line) {
  const std::string key = storage::NodeKey(line.node.id);
  const std::string record = line.deleted ? "" : graph::EncodeNode(line.node);
  absl::StrAppend(&block_bytes_, key, record);
  return TakeRecord({line.ts, key.size(), record.size()});
}

absl::Status SnapshotReader::On(const EdgeLine& line) {
  const std::string key = storage::OutKey(line.relationship);
  const std::string record =
      line.deleted ? "" : graph::EncodeRelationshipProperties(line.relationship.properties);
  absl::StrAppend(&block_bytes_, key, record);
  return TakeRecord({line.ts, key.size(), record.size()});
}

// The record is at the end of `block_bytes_`.
absl::Status SnapshotReader::TakeRecord(const RecordShape& shape) {
  const SnapshotRecord record =
      shape.At(block_bytes_.data() + block_bytes_.size() - shape.key_bytes - shape.record_bytes);
  const ElementKey key = SplitElementKey(record.key);
  const SnapshotHeader& header = summary_.header;
  const SnapshotSection own = key.is_node ? SnapshotSection::kNodes : SnapshotSection::kEdges;
  if (at_ != At::kRecord || (!header.delta && (section_ != own || record.deleted))) {
    return OutOfPlace("this record");
  }
  if (record.timestamp > header.to_seq || record.timestamp <= header.from_seq) {
    const bool late = record.timestamp > header.to_seq;
    return absl::DataLossError(
        absl::StrCat("field 'v' has timestamp ", record.timestamp.value(),
                     late ? "; expected at most to_seq " : "; expected more than from_seq ",
                     (late ? header.to_seq : header.from_seq).value()));
  }
  if (!header.delta && record.key <= last_key_) {
    return absl::DataLossError(absl::StrCat(storage::DescribeKey(record.key), " after ",
                                            storage::DescribeKey(last_key_),
                                            "; expected ascending keys, each once"));
  }
  last_key_.assign(record.key.data(), record.key.size());
  if (RaisesAllocator(key.id)) summary_.ids.Cover(key.id);
  tally_.Add(record);
  ++section_records_;
  block_text_bytes_ += line_.size() + 1;
  block_crc_ = Crc32c("\n", Crc32c(line_, block_crc_));
  block_.push_back({summary_.lines, shape});
  if (block_.size() <= kBlockRecordsMax) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("a block of more records; expected at most ", kBlockRecordsMax));
}

absl::Status SnapshotReader::On(const BlockLine& line) {
  if (at_ != At::kRecord || block_.empty()) return OutOfPlace("a block's end");
  if (line.id != ++blocks_)
    GRAPHDB_RETURN_IF_ERROR(Damaged("id", absl::StrCat(line.id), absl::StrCat(blocks_)));
  if (line.records != block_.size()) {
    GRAPHDB_RETURN_IF_ERROR(Damaged("n", absl::StrCat(line.records), absl::StrCat(block_.size())));
  }
  if (line.bytes != block_text_bytes_) {
    GRAPHDB_RETURN_IF_ERROR(
        Damaged("bytes", absl::StrCat(line.bytes), absl::StrCat(block_text_bytes_)));
  }
  if (line.crc32c != block_crc_) {
    GRAPHDB_RETURN_IF_ERROR(Damaged("crc32c", absl::StrFormat("%08x", line.crc32c),
                                    absl::StrFormat("%08x", block_crc_)));
  }
  const std::string last_key = absl::BytesToHexString(last_key_);
  if (line.last_key != last_key) {
    GRAPHDB_RETURN_IF_ERROR(Damaged("last_key", absl::CHexEscape(line.last_key), last_key));
  }
  return Deliver();
}

absl::Status SnapshotReader::Deliver() {
  const char* bytes = block_bytes_.data();
  for (const auto& [line, shape] : block_) {
    SnapshotRecord record = shape.At(bytes);
    bytes += shape.key_bytes + shape.record_bytes;
    error_line_ = record.line = line;
    GRAPHDB_RETURN_IF_ERROR(sink_->OnRecord(record));
  }
  block_.clear();
  block_bytes_.clear();
  block_text_bytes_ = 0;
  block_crc_ = 0;
  return absl::OkStatus();
}

absl::Status SnapshotReader::On(const EndLine& line) {
  if (at_ != At::kRecord || line.section != section_) return OutOfPlace("a section's end");
  if (!block_.empty()) return OutOfPlace("a section's end inside a block");
  const std::string sha256 = Sha256(section_hash_).Finish().ToHex();
  summary_.digest = tally_.digest();
  summary_.tombstones = tally_.tombstones();
  Hash128 digest = summary_.digest.exact;
  digest.Subtract(before_section_.exact);
  if (line.records != section_records_) {
    GRAPHDB_RETURN_IF_ERROR(
        Damaged("n", absl::StrCat(line.records), absl::StrCat(section_records_)));
  }
  if (line.tombstones != summary_.tombstones) {
    GRAPHDB_RETURN_IF_ERROR(
        Damaged("tomb", absl::StrCat(line.tombstones), absl::StrCat(summary_.tombstones)));
  }
  const uint64_t bytes = summary_.bytes - section_offset_;
  if (line.bytes != bytes) {
    GRAPHDB_RETURN_IF_ERROR(Damaged("bytes", absl::StrCat(line.bytes), absl::StrCat(bytes)));
  }
  if (line.sha256 != sha256) GRAPHDB_RETURN_IF_ERROR(Damaged("sha256", line.sha256, sha256));
  if (line.digest != digest.ToHex()) {
    GRAPHDB_RETURN_IF_ERROR(Damaged("digest", line.digest, digest.ToHex()));
  }
  sections_.push_back({*section_, section_offset_, section_records_, sha256});
  section_.reset();
  at_ = At::kSection;
  return absl::OkStatus();
}

absl::Status SnapshotReader::On(const FooterLine& line) {
  if (at_ != At::kSection || sections_.size() != SectionCount()) return OutOfPlace("the footer");
  const storage::GraphDigest& digest = summary_.digest;
  const auto same = [this](absl::string_view field, const auto& found, const auto& expected) {
    if (found == expected) return absl::OkStatus();
    return Damaged(field, absl::StrCat(found), absl::StrCat(expected));
  };
  if (line.sections != sections_) {
    GRAPHDB_RETURN_IF_ERROR(Damaged("sections", "another list", "the sections before it"));
  }
  GRAPHDB_RETURN_IF_ERROR(same("nodes", line.nodes, digest.nodes));
  GRAPHDB_RETURN_IF_ERROR(same("edges", line.edges, digest.edges));
  GRAPHDB_RETURN_IF_ERROR(same("tomb", line.tombstones, summary_.tombstones));
  GRAPHDB_RETURN_IF_ERROR(same("digest", line.digest, digest.exact.ToHex()));
  GRAPHDB_RETURN_IF_ERROR(same("digest_content", line.digest_content, digest.content.ToHex()));
  GRAPHDB_RETURN_IF_ERROR(same("root", line.root, SectionsRoot(sections_)));
  summary_.file_sha256 = Sha256(file_hash_).Finish().ToHex();
  GRAPHDB_RETURN_IF_ERROR(same("file_sha256", line.file_sha256, summary_.file_sha256));
  at_ = At::kEnd;
  return absl::OkStatus();
}

absl::StatusOr<SnapshotSummary> SnapshotReader::Finish() {
  GRAPHDB_RETURN_IF_ERROR(status_);
  if (finished_) return summary_;
  // Only the footer may lack its LF.
  const std::string last = std::exchange(partial_, {});
  const bool inside_line = !WithoutTrailingSpace(last).empty();
  if (inside_line &&
      (at_ == At::kEnd || (at_ == At::kSection && ParseLine(WithoutTrailingSpace(last)).ok() &&
                           sections_.size() == SectionCount()))) {
    status_ = OnLine(last);
    GRAPHDB_RETURN_IF_ERROR(status_);
  }
  if (at_ != At::kEnd && !GRAPHDB_MUTANT("prop-P41.no-footer")) {
    GRAPHDB_COVER("migrate.snapshot_cut_short");
    std::string why = at_ == At::kHeader ? DescribeForeignFile(last) : "";
    if (why.empty()) {
      why = absl::StrCat("the file ends ", inside_line ? "inside this line" : "here",
                         ", cut short; expected ", Expected());
    }
    status_ = absl::DataLossError(absl::StrCat("line ", summary_.lines + 1, ": ", why));
    return status_;
  }
  summary_.digest = tally_.digest();
  finished_ = true;
  status_ = sink_->OnEnd(summary_);
  GRAPHDB_RETURN_IF_ERROR(status_);
  return summary_;
}

}  // namespace graphdb::snapshot
