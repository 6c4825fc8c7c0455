#include "core/cluster/read_cache/saved_image.h"

#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"

namespace graphdb::cluster::read_cache {

absl::Status SavedContent::AddChanges(Timestamp ts, const Pages& pages) {
  std::string nodes;
  std::string relationships;
  for (const v1::ImagePage& page : pages) {
    nodes += page.nodes();
    if (scope.has_relationships()) relationships += page.relationships();
  }
  std::string record;
  image::Archive out(&record);
  out(ts, nodes, relationships);
  date.ts = ts;
  changed_bytes += kBytesPerSavedChanges + record.size();
  return end.Write(record);
}

absl::StatusOr<bool> SavedImageWriter::Step() {
  SavedRecords& records = content_.end;
  std::string record;
  image::Archive out(&record);
  if (directory_.empty()) {
    out(title_, content_.date.ts, content_.date.lineages);
    GRAPHDB_RETURN_IF_ERROR(records.Write(record));
    directory_.push_back(records.position());
    record = encoder_.Outline();
  } else if (!encoder_.part_done()) {
    GRAPHDB_ASSIGN_OR_RETURN(record, encoder_.Next());
  } else if (directory_.size() <= encoder_.parts()) {
    encoder_.BeginPart(directory_.size() - 1);
    directory_.push_back(records.position());
    return false;
  } else {
    out(directory_);
    GRAPHDB_RETURN_IF_ERROR(records.Write(record, /*marked=*/true));
    return true;
  }
  GRAPHDB_RETURN_IF_ERROR(records.Write(record));
  return false;
}

void SavedImageReader::Begin(graph::ReadScope wanted) {
  wanted_ = std::move(wanted);
  reads_changes_ = false;
  changed_bytes_ = 0;
}

absl::Status SavedImageReader::Open() {
  GRAPHDB_ASSIGN_OR_RETURN(const std::string head, records_.Read());
  image::Archive in(head);
  std::string title;
  in(title, image_ts_, date_.lineages);
  if (!in.ok() || title != title_) {
    return absl::FailedPreconditionError("it belongs to another store, history or release");
  }
  const SavedRecords::Position after_head = records_.position();
  GRAPHDB_ASSIGN_OR_RETURN(const std::string outline, records_.Read());
  GRAPHDB_RETURN_IF_ERROR(decoder_.AddOutline(outline));
  const SavedRecords::Position after_outline = records_.position();
  GRAPHDB_RETURN_IF_ERROR(records_.SkipToMark());
  GRAPHDB_ASSIGN_OR_RETURN(const std::string directory, records_.Read());
  image::Archive listed(directory);
  listed(directory_);
  // The skipped frames have not been checked, so the directory may be that of an earlier file.
  if (!listed.ok() || directory_.size() != 1 + decoder_.parts() || directory_[0] != after_head ||
      directory_[1] != after_outline) {
    return absl::DataLossError("its directory belongs to another image");
  }
  directory_.push_back(records_.position());
  return absl::OkStatus();
}

absl::StatusOr<bool> SavedImageReader::Step() {
  if (directory_.empty()) GRAPHDB_RETURN_IF_ERROR(Open());
  if (reads_changes_) return ReadChanges();
  if (!decoder_.part_done()) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string record, records_.Read());
    GRAPHDB_RETURN_IF_ERROR(decoder_.Add(record));
    return false;
  }
  if (!decoder_.scope().Covers(wanted_)) wanted_.Add(decoder_.scope());
  const std::optional<size_t> part = decoder_.BeginPart(wanted_);
  records_ = SavedRecords(files_, part.has_value() ? directory_[1 + *part] : directory_.back());
  reads_changes_ = !part.has_value();
  date_.ts = image_ts_;
  return false;
}

absl::StatusOr<bool> SavedImageReader::ReadChanges() {
  const absl::StatusOr<std::string> record = records_.Read();
  if (!record.ok()) return true;
  image::Archive in(*record);
  v1::ImagePage page;
  in(date_.ts, *page.mutable_nodes(), *page.mutable_relationships());
  if (!in.ok()) return absl::DataLossError("a record of changes is malformed");
  changed_bytes_ += kBytesPerSavedChanges + record->size();
  if (page.ByteSizeLong() > 0 && !GRAPHDB_MUTANT("rule-R4.applies-saved-changes")) {
    GRAPHDB_COVER("image.saved_changes_read");
    changes_.push_back(std::move(page));
  }
  return false;
}

}  // namespace graphdb::cluster::read_cache
