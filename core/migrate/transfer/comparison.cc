#include "core/migrate/transfer/comparison.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/schema_proto.h"
#include "core/graph/schema_rules.h"

namespace graphdb::migrate {
namespace {

constexpr uint64_t kRenewalsPerLease = 4;
constexpr int kOpensMax = 3;

// The merge relies on keys that ascend within a page and from one page to the next.
bool IsInOrder(const v1::ScanPage& page, const std::string& cursor) {
  const std::string* last = nullptr;
  for (const v1::StoredElement& element : page.elements()) {
    if (last == nullptr ? element.key() < cursor : element.key() <= *last) return false;
    last = &element.key();
  }
  return page.next().empty() || (page.next() >= cursor && (last == nullptr || *last < page.next()));
}

// One database's elements in key order.
class Side {
 public:
  Side(const AdminCall& call, const ComparisonOptions& options) : call_(call), options_(options) {}

  absl::Status Open(uint64_t timestamp) {
    v1::AdminRequest request;
    request.mutable_hold()->set_take(timestamp);
    GRAPHDB_ASSIGN_OR_RETURN(const v1::AdminResponse response, call_(std::move(request)));
    if (response.holds().holds().empty()) return absl::InternalError("no hold was returned");
    hold_ = response.holds().holds(0);
    if (options_.now_ms != nullptr) renewed_ms_ = options_.now_ms();
    return absl::OkStatus();
  }

  // A hold that cannot be released ends with its lease.
  void Close() {
    if (hold_.id().empty()) return;
    v1::AdminRequest request;
    request.mutable_hold()->set_release(hold_.id());
    call_(std::move(request)).IgnoreError();
    hold_.clear_id();
  }

  void Rewind(bool relationships) {
    relationships_ = relationships;
    page_.Clear();
    position_ = 0;
    at_end_ = false;
  }

  // Null after the last element.
  absl::StatusOr<const v1::StoredElement*> Peek() {
    while (position_ == page_.elements_size() && !at_end_) GRAPHDB_RETURN_IF_ERROR(Fetch());
    return position_ < page_.elements_size() ? &page_.elements(position_) : nullptr;
  }
  void Pop() { ++position_; }

  absl::Status RenewIfDue() {
    if (hold_.id().empty() || options_.now_ms == nullptr) return absl::OkStatus();
    const uint64_t now_ms = options_.now_ms();
    if (now_ms - renewed_ms_ < hold_.remaining_ms() / kRenewalsPerLease) return absl::OkStatus();
    renewed_ms_ = now_ms;
    v1::AdminRequest request;
    request.mutable_hold()->set_renew(hold_.id());
    return call_(std::move(request)).status();
  }

  uint64_t timestamp() const { return hold_.timestamp(); }
  bool follows() const { return hold_.copied(); }
  // Empty unless the database is a side of a live migration.
  const std::string& migration_id() const { return hold_.migration_id(); }
  double done() const { return page_.done(); }

  std::function<absl::Status()> after_page;
  bool copied = false;  // as in ScanRequest

 private:
  absl::Status Fetch() {
    v1::AdminRequest request;
    v1::ScanRequest* const scan = request.mutable_scan();
    scan->set_timestamp(hold_.timestamp());
    scan->set_copied(copied);
    scan->set_relationships(relationships_);
    scan->set_cursor(page_.next());
    *scan->mutable_tally() = page_.tally();
    if (options_.sample_rate < 1) {
      constexpr double kTwoToThe64 = 18446744073709551616.0;
      scan->set_sample_max(
          std::max<uint64_t>(1, static_cast<uint64_t>(options_.sample_rate * kTwoToThe64)));
      scan->set_sample_salt(options_.sample_salt);
    }
    GRAPHDB_ASSIGN_OR_RETURN(v1::AdminResponse response, call_(std::move(request)));
    if (!response.has_scan()) return absl::InternalError("the answer to a scan has no page");
    GRAPHDB_CHECK_SIM(position_ == page_.elements_size()) << "elements were not compared";
    GRAPHDB_CHECK_SIM(IsInOrder(response.scan(), page_.next()));
    page_ = std::move(*response.mutable_scan());
    position_ = 0;
    at_end_ = page_.next().empty();
    return after_page();
  }

  const AdminCall& call_;
  const ComparisonOptions& options_;
  v1::HoldInfo hold_;
  uint64_t renewed_ms_ = 0;
  bool relationships_ = false;
  v1::ScanPage page_;
  int position_ = 0;
  bool at_end_ = false;
};

void Note(const v1::StoredElement* source, const v1::StoredElement* target, size_t listed_max,
          Comparison* result) {
  if (source == nullptr && GRAPHDB_MUTANT("prop-P31.compare-both-ways")) return;
  if (source == nullptr) {
    ++result->only_in_target;
  } else if (target == nullptr) {
    ++result->only_in_source;
  } else if (source->record() != target->record()) {  // one content has one encoding
    ++result->changed;
  } else {
    return;
  }
  if (result->listed.size() >= listed_max) return;
  Difference& difference = result->listed.emplace_back();
  if (source != nullptr) difference.source = *source;
  if (target != nullptr) difference.target = *target;
}

absl::Status Merge(Side* source, Side* target, bool relationships, const ComparisonOptions& options,
                   Comparison* result) {
  source->Rewind(relationships);
  target->Rewind(relationships);
  // A side may wait for a long time while the other one is read, so both are renewed.
  source->after_page = target->after_page = [=, &options] {
    if (options.on_progress != nullptr) {
      options.on_progress(result->nodes + result->relationships, relationships,
                          std::min(source->done(), target->done()));
    }
    GRAPHDB_RETURN_IF_ERROR(source->RenewIfDue());
    return target->RenewIfDue();
  };
  for (;;) {  // ends with both sides
    GRAPHDB_ASSIGN_OR_RETURN(const v1::StoredElement* left, source->Peek());
    GRAPHDB_ASSIGN_OR_RETURN(const v1::StoredElement* right, target->Peek());
    if (left == nullptr && right == nullptr) return absl::OkStatus();
    if (left != nullptr && right != nullptr) {
      const int order = left->key().compare(right->key());
      if (order < 0) right = nullptr;
      if (order > 0) left = nullptr;
    }
    ++(relationships ? result->relationships : result->nodes);
    Note(left, right, options.listed_max, result);
    if (left != nullptr) source->Pop();
    if (right != nullptr) target->Pop();
  }
}

bool InOneMigration(const Side& source, const Side& target) {
  return !source.migration_id().empty() && source.migration_id() == target.migration_id();
}

// A cutover or rollback between the two calls makes both sides of a migration report the same role.
absl::Status OpenEach(Side* source, Side* target, uint64_t source_timestamp) {
  for (int attempt = 0; attempt < kOpensMax; ++attempt) {
    GRAPHDB_RETURN_IF_ERROR(source->Open(source_timestamp));
    GRAPHDB_RETURN_IF_ERROR(target->Open(0));
    if (source_timestamp != 0 || !InOneMigration(*source, *target) ||
        source->follows() != target->follows()) {
      return absl::OkStatus();
    }
    source->Close();
    target->Close();
  }
  return absl::UnavailableError("the migration is changing its roles");
}

// The follower of a live migration determines the timestamp of both sides, so that writes during
// the comparison cause no differences.
absl::Status OpenBoth(Side* source, Side* target, uint64_t source_timestamp) {
  GRAPHDB_RETURN_IF_ERROR(OpenEach(source, target, source_timestamp));
  source->copied = source->follows();
  target->copied = target->follows();
  if (source_timestamp != 0 || !InOneMigration(*source, *target)) return absl::OkStatus();
  Side* const primary = source->follows() ? target : source;
  const Side* const follower = source->follows() ? source : target;
  if (GRAPHDB_MUTANT("prop-P30.same-timestamp")) return absl::OkStatus();
  primary->Close();
  primary->copied = true;
  return primary->Open(follower->timestamp());
}

// A program without indexes ignores the field of the request.
absl::StatusOr<std::vector<graph::IndexDefinition>> IndexesOf(const AdminCall& call) {
  v1::AdminRequest request;
  request.mutable_cluster_status()->set_indexes(true);
  GRAPHDB_ASSIGN_OR_RETURN(const v1::AdminResponse response, call(std::move(request)));
  return graph::FromProto(response.cluster_status().indexes());
}

}  // namespace

absl::StatusOr<Comparison> CompareGraphs(const AdminCall& source, const AdminCall& target,
                                         const ComparisonOptions& options) {
  Side left(source, options);
  Side right(target, options);
  Comparison result;
  absl::Status status = OpenBoth(&left, &right, options.source_timestamp);
  if (status.ok()) status = Merge(&left, &right, false, options, &result);
  if (status.ok()) status = Merge(&left, &right, true, options, &result);
  left.Close();
  right.Close();
  if (!status.ok()) return status;
  GRAPHDB_CHECK_SIM(left.done() == 1 && right.done() == 1) << "a side was not read to its end";
  GRAPHDB_CHECK_SIM(result.listed.size() ==
                    std::min<uint64_t>(result.differences(), options.listed_max));
  result.source_timestamp = left.timestamp();
  result.target_timestamp = right.timestamp();
  return result;
}

absl::StatusOr<IndexDifferences> CompareIndexes(const AdminCall& source, const AdminCall& target) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto left, IndexesOf(source));
  GRAPHDB_ASSIGN_OR_RETURN(const auto right, IndexesOf(target));
  IndexDifferences result{graph::Without(left, right), graph::Without(right, left)};
  result.in_both = left.size() - result.only_in_source.size();
  return result;
}

}  // namespace graphdb::migrate
