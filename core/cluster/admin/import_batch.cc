#include "core/cluster/admin/import_batch.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cluster/control/range_read.h"
#include "core/cluster/control/shard_control.h"
#include "core/graph/codec.h"
#include "core/storage/element_keys.h"
#include "core/storage/elements.h"

namespace graphdb::cluster::admin {
namespace {

// The versions of some elements by shard, in the two rounds in which they are sent.
class Rounds {
 public:
  explicit Rounds(const control::Context& context) : context_(context) {}

  // Requires an element that has passed CheckElement.
  absl::Status Add(const v1::StoredElement& element) {
    if (storage::TagOfKey(element.key()) == storage::Tag::kNode) {
      Put(&first_, element.key(), element, element.record());
      return absl::OkStatus();
    }
    GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey key,
                             storage::ParseLogicalKey(element.key()));
    const graph::Relationship ends{key.relationship, key.type, key.node, key.other, {}};
    Put(element.deleted() ? &second_ : &first_, element.key(), element, element.record());
    Round* const derived = element.deleted() ? &first_ : &second_;
    if (!GRAPHDB_MUTANT("rule-M1.import-both-halves")) {
      Put(derived, storage::InKey(ends), element, std::string());
    }
    Put(derived, storage::RelationshipKey(ends.id), element,
        graph::EncodeEnds({ends.type, ends.start, ends.end}));
    return absl::OkStatus();
  }

  Task<absl::Status> Send(uint64_t token) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await SendRound(&first_, token));
    co_return co_await SendRound(&second_, token);
  }

 private:
  using Round = std::map<ShardId, v1::ImportVersions>;

  void Put(Round* round, std::string key, const v1::StoredElement& element,
           const std::string& value) {
    const ShardId shard = context_.router.map().ShardOf(storage::SlotOfKey(key));
    v1::ImportedVersion* const version = (*round)[shard].add_versions();
    version->set_key(std::move(key));
    version->set_commit_ts(element.timestamp());
    version->set_tombstone(element.deleted());
    if (!element.deleted()) version->set_value(value);
  }

  Task<absl::Status> SendRound(Round* round, uint64_t token) {
    // An entry of the log is limited in size, so a shard's versions may take several.
    constexpr Threshold kEntryBytes{"import-entry-bytes", 1u << 20};
    control::ShardControls controls;
    for (auto& [shard, versions] : *round) {
      size_t bytes = kEntryBytes();
      for (v1::ImportedVersion& version : *versions.mutable_versions()) {
        const size_t size = version.key().size() + version.value().size();
        if (bytes + size >= kEntryBytes()) {
          controls.emplace_back(shard, v1::ShardControl());
          controls.back().second.mutable_import_versions()->set_token(token);
          bytes = 0;
        }
        bytes += size;
        *controls.back().second.mutable_import_versions()->add_versions() = std::move(version);
      }
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                                co_await control::Control(context_, std::move(controls)));
    co_return control::AnyRefused(replies) ? ImportReplacedError() : absl::OkStatus();
  }

  const control::Context& context_;
  Round first_;
  Round second_;
};

absl::Status CheckElement(const control::Context& context, const v1::CopyState& copy,
                          const v1::StoredElement& element) {
  GRAPHDB_RETURN_IF_ERROR(storage::ParseLogicalKey(element.key()).status());
  if (!storage::IsElementKey(element.key())) {
    return absl::InvalidArgumentError("it is neither a node nor an out edge");
  }
  GRAPHDB_RETURN_IF_ERROR(
      CheckBounds(BoundsOf(context, copy), element.timestamp(), element.record().size()));
  if (!element.deleted()) return CheckRecord(element.key(), element.record());
  return copy.delta() ? absl::OkStatus()
                      : absl::InvalidArgumentError("a full snapshot has no deleted elements");
}

absl::Status CheckBatch(const control::Context& context, const v1::CopyState& copy,
                        const v1::ImportBatch& batch) {
  if (batch.elements_size() > kImportBatchElementsMax) {
    return absl::InvalidArgumentError(absl::StrCat("the batch has ", batch.elements_size(),
                                                   " elements; ", "import.batch_elements_max is ",
                                                   kImportBatchElementsMax));
  }
  const auto bounded_by = [&batch](storage::Tag tag) {
    return control::IsBound(tag, batch.range_begin()) && control::IsBound(tag, batch.range_end());
  };
  if (!copy.delta() && !bounded_by(storage::Tag::kNode) && !bounded_by(storage::Tag::kEdge)) {
    return absl::InvalidArgumentError("a batch of a full snapshot needs a range of keys");
  }
  const std::string* previous = nullptr;
  for (const v1::StoredElement& element : batch.elements()) {
    absl::Status status = CheckElement(context, copy, element);
    const bool ordered =
        element.key() < batch.range_end() &&
        (previous == nullptr ? batch.range_begin() <= element.key() : *previous < element.key());
    if (!copy.delta() && !ordered) status.Update(absl::InvalidArgumentError("it is out of order"));
    if (!status.ok()) return CannotImport(element.key(), status);
    previous = &element.key();
  }
  return copy.sorted() ? absl::InvalidArgumentError("a batch of a sorted import needs pages")
                       : absl::OkStatus();
}

// The file does not say when an element was deleted. A relationship takes the earliest timestamp
// that is possible, because a later one may have its id, and the tombstone must not hide that.
uint64_t DeletionTimestamp(const v1::CopyState& copy, const v1::ReadEntry& absent) {
  if (storage::TagOfKey(absent.key()) == storage::Tag::kNode) return copy.to_timestamp();
  if (GRAPHDB_MUTANT("rule-M1.import-reused-id")) return copy.to_timestamp();
  return std::min(std::max(absent.version(), copy.through()) + 1, copy.to_timestamp());
}

bool IsInBatch(const v1::ImportBatch& batch, const std::string& key) {
  return absl::c_any_of(batch.elements(),
                        [&key](const v1::StoredElement& one) { return one.key() == key; });
}

// Deletes what the cluster has in the batch's range and the file lacks.
Task<absl::StatusOr<uint64_t>> RemoveAbsent(control::JobRef job, v1::CopyState copy) {
  const v1::ImportBatch& batch = job->request.import().batch();
  v1::ReadRequest read;
  read.set_read_ts(copy.to_timestamp());
  read.set_import_token(copy.token());
  storage::KeyRange range{batch.range_begin(), batch.range_end()};
  auto in_file = batch.elements().begin();
  uint64_t removed = 0;
  while (range.begin < range.end) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::ReadRangeResult page,
                                co_await control::ReadPage(job->context, read, &range));
    Rounds rounds(job->context);
    for (const v1::ReadEntry& entry : page.entries()) {
      if (!storage::IsElementKey(entry.key())) continue;
      while (in_file != batch.elements().end() && in_file->key() < entry.key()) ++in_file;
      if (in_file != batch.elements().end() && in_file->key() == entry.key()) continue;
      v1::StoredElement tombstone;
      tombstone.set_key(entry.key());
      tombstone.set_timestamp(DeletionTimestamp(copy, entry));
      tombstone.set_deleted(true);
      GRAPHDB_CHECK_SIM(!IsInBatch(batch, entry.key()) &&
                        tombstone.timestamp() >= entry.version() &&
                        tombstone.timestamp() > copy.through())
          << storage::DescribeKey(entry.key()) << " cannot be deleted at " << tombstone.timestamp();
      GRAPHDB_CO_RETURN_IF_ERROR(rounds.Add(tombstone));
      ++removed;
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await rounds.Send(copy.token()));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await job->WaitForCaller());
  }
  co_return removed;
}

// If it returns false, the element may still be valid.
bool IsPlainElement(absl::string_view key, absl::string_view record) {
  const absl::StatusOr<storage::LogicalKey> parsed = storage::ParseLogicalKey(key);
  if (!parsed.ok() || parsed->node.value() == 0) return false;
  if (parsed->tag == storage::Tag::kNode) {
    const absl::StatusOr<graph::EncodedNode> parts = graph::SplitNode(record);
    return parts.ok() && graph::ArePlainLabels(parts->labels) &&
           graph::ArePlainProperties(parts->properties);
  }
  const absl::StatusOr<absl::string_view> properties = graph::SplitRelationshipProperties(record);
  return parsed->outgoing && parsed->other.value() != 0 && parsed->relationship.value() != 0 &&
         graph::ValidateName("type", parsed->type).ok() && properties.ok() &&
         graph::ArePlainProperties(*properties);
}

}  // namespace

VersionBounds BoundsOf(const control::Context& context, const v1::CopyState& copy) {
  return {.timestamp_min = copy.rows_name().empty() ? 1 : copy.to_timestamp(),
          .timestamp_max = copy.to_timestamp(),
          .bytes_max = context.options.tuning.commit_bytes_max};
}

absl::Status CheckBounds(const VersionBounds& bounds, uint64_t timestamp, size_t bytes) {
  if (timestamp < bounds.timestamp_min || timestamp > bounds.timestamp_max) {
    return absl::InvalidArgumentError(absl::StrCat("its timestamp is ", timestamp, "; expected ",
                                                   bounds.timestamp_min, " to ",
                                                   bounds.timestamp_max));
  }
  if (bytes <= bounds.bytes_max) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("it takes ", bytes, " bytes, more than txn.commit_bytes_max"));
}

absl::Status CheckRecord(absl::string_view key, absl::string_view record) {
  if (IsPlainElement(key, record)) return absl::OkStatus();
  if (storage::TagOfKey(key) == storage::Tag::kNode) {
    GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey parsed, storage::ParseLogicalKey(key));
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Node node, graph::DecodeNode(parsed.node, record));
    return graph::ValidateNode(node);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const graph::Relationship relationship,
                           storage::RelationshipFrom(key, record));
  return graph::ValidateRelationship(relationship);
}

absl::Status CannotImport(absl::string_view key, const absl::Status& why) {
  return absl::InvalidArgumentError(
      absl::StrCat("cannot import ", storage::DescribeKey(key), ": ", why.message()));
}

absl::Status ImportReplacedError() {
  return absl::FailedPreconditionError(
      "another `import` command has taken over from this one; only one can run at a time");
}

Task<absl::StatusOr<v1::ImportProgress>> StoreBatch(control::JobRef job, v1::CopyState copy) {
  const control::Context& context = job->context;
  const v1::ImportBatch& batch = job->request.import().batch();
  if (context.router.map().empty()) {
    co_return absl::UnavailableError("this node does not know the shard map yet");
  }
  GRAPHDB_CO_RETURN_IF_ERROR(CheckBatch(context, copy, batch));
  v1::ImportProgress progress;
  if (!copy.delta() && !GRAPHDB_MUTANT("rule-M1.import-removes-absent")) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const uint64_t removed, co_await RemoveAbsent(job, copy));
    progress.set_removed(removed);
  }
  Rounds rounds(context);
  for (const v1::StoredElement& element : batch.elements()) {
    if (element.timestamp() <= copy.through()) continue;
    GRAPHDB_CO_RETURN_IF_ERROR(rounds.Add(element));
    if (element.deleted()) {
      progress.set_removed(progress.removed() + 1);
    } else {
      progress.set_written(progress.written() + 1);
    }
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await rounds.Send(copy.token()));
  co_return progress;
}

}  // namespace graphdb::cluster::admin
