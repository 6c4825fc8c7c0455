#include "core/cypher/runtime/execution.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/runtime/columns/list_sets.h"
#include "core/cypher/runtime/operator.h"
#include "core/cypher/value/error.h"
#include "core/graph/codec.h"

namespace graphdb::cypher {
namespace {

// A larger record is decoded at once, because each read of a property would search it again.
constexpr Threshold kUndecodedBytesMax{"undecoded-bytes", 512};
// Only the simulator lowers it below Limits::adjacency_bytes_max.
constexpr Threshold kBufferBytesMax{"buffer-bytes", SIZE_MAX};
constexpr uint64_t kShortBufferBytes = 256u << 10;

// A statement yields after so much expression work, however few rows it has had.
constexpr uint64_t kSpentPerYield = 200'000;
constexpr size_t kCacheShareOfMemory = 4;

// Only the simulator makes an operator spill before memory is short.
constexpr Threshold kSpillBytes{"spill-bytes", SIZE_MAX};
// An operator that holds less than this fraction of the allowed memory would gain too little.
constexpr size_t kSpillDivisor = 16;
constexpr size_t kSpillBytesMin = 32u << 10;

ExecuteOptions Completed(ExecuteOptions options, ExecutionHost* default_host) {
  if (options.host == nullptr) options.host = default_host;
  uint64_t& bytes = options.limits.adjacency_bytes_max;
  bytes = std::min<uint64_t>(bytes, kBufferBytesMax());
  // Buffers that only save time must not take the memory that the node has left.
  if (options.spill != nullptr) {
    bytes = std::min(bytes, std::max(options.spill->SpareMemory() / 8, kShortBufferBytes));
  }
  return options;
}

absl::Status Decode(NodeRecord& record) {
  GRAPHDB_ASSIGN_OR_RETURN(record.node, graph::DecodeNode(record.node.id, record.stored));
  record.fetched = true;
  std::string().swap(record.stored);
  return absl::OkStatus();
}

size_t& CountedBytes(const Datum& element) {
  return element.is_node() ? element.node()->counted_bytes : element.relationship()->counted_bytes;
}

}  // namespace

Datum* Batch::Add() {
  cells_.resize(cells_.size() + width_);
  return row(rows_++);
}

Datum* Batch::Add(const Datum* from) {
  cells_.insert(cells_.end(), from, from + width_);
  return row(rows_++);
}

void Batch::Keep(const std::vector<bool>& flags) {
  size_t kept = 0;
  for (size_t i = 0; i < rows_; ++i) {
    if (!flags[i]) continue;
    if (kept != i) std::move(row(i), row(i) + width_, row(kept));
    ++kept;
  }
  rows_ = kept;
  cells_.resize(kept * width_);
}

size_t Batch::MemoryBytes(const Batch* before) const {
  const bool follows = before != nullptr && !before->empty() && before->width_ == width_;
  const Datum* above = follows ? before->row(before->rows_ - 1) : nullptr;
  size_t total = cells_.size() * sizeof(Datum);
  for (size_t i = 0; i < rows_; above = row(i++)) {
    for (size_t slot = 0; slot < width_; ++slot) {
      if (above == nullptr || !row(i)[slot].SharesWith(above[slot]))
        total += row(i)[slot].HeldBytes();
    }
  }
  return total;
}

ExecutionContext::ExecutionContext(txn::GraphTransaction& transaction, const DatumMap& parameters,
                                   bool writes, ExecuteOptions options)
    : transaction_(transaction),
      parameters_(parameters),
      writes_(writes),
      options_(Completed(std::move(options), &default_host_)) {
  eval_.parameters = &parameters_;
  eval_.limits = &options_.limits;
  eval_.random = options_.random;
  eval_.unix_ms = options_.unix_ms;
  eval_.transaction_unix_ms = options_.transaction_unix_ms.value_or(options_.unix_ms);
  eval_.host = options_.host;
  eval_.image = options_.image.get();
  eval_.visits = options_.visits;
  eval_.wanted = &wanted_;
  eval_.owner = this;
  eval_.unfetched = [](void* owner, ElementId id) {
    return static_cast<ExecutionContext*>(owner)->EndById(id);
  };
  eval_.hold = [](void* owner, size_t bytes) {
    return static_cast<ExecutionContext*>(owner)->HoldBuilding(bytes);
  };
  eval_.resize_caches = [](void* owner, int64_t bytes) {
    return static_cast<ExecutionContext*>(owner)->ResizeCaches(bytes);
  };
  eval_.interrupt = [](void* owner) { return static_cast<ExecutionContext*>(owner)->Interrupt(); };
  eval_.interrupt_at = options_.limits.interrupt_work;
  eval_.writes = writes;
}

ExecutionContext::ExecutionContext(const ExecutionContext& statement, ExecuteOptions options)
    : ExecutionContext(statement.transaction_, statement.parameters_, false, std::move(options)) {
  eval_.wanted = nullptr;
  eval_.outer_rows = statement.eval_.outer_rows;
  join_tables = statement.join_tables;
  profile.resize(statement.profile.size());
  running_ = statement.running_;
}

ExecutionContext::~ExecutionContext() = default;

ExecutionContext::Nested::Nested(ExecutionContext& context, const DatumMap& parameters)
    : context_(context), parameters_(&parameters) {
  Swap();
  ++context_.nested_;
}

ExecutionContext::Nested::~Nested() {
  Swap();
  --context_.nested_;
}

void ExecutionContext::Nested::Swap() {
  context_.DropCaches();  // they refer to expressions of a plan that may go
  std::swap(parameters_, context_.eval_.parameters);
  std::swap(arguments_, context_.arguments_);
  std::swap(outer_rows_, context_.eval_.outer_rows);
  std::swap(profile_, context_.profile);
}

ListSets& ExecutionContext::list_sets() {
  if (list_sets_ == nullptr) list_sets_ = std::make_unique<ListSets>(*this);
  return *list_sets_;
}

void ExecutionContext::AddProfile(const ExecutionContext& task) {
  for (size_t i = 0; i < profile.size(); ++i) {
    profile[i].rows += task.profile[i].rows;
    profile[i].time_ns += task.profile[i].time_ns;
  }
  switched_at_.reset();
}

void ExecutionContext::Keep(size_t bytes) {
  memory_used_ += bytes;
  memory_peak_ = std::max(memory_peak_, memory_used_);
}

void ExecutionContext::KeepInterned(const Datum& element) {
  const size_t bytes = element.MemoryBytes();
  Keep(kRecordBytes + bytes);
  if (counts_records_alone_) CountedBytes(element) = bytes;
}

void ExecutionContext::Recount(const Datum& element) {
  size_t& counted = CountedBytes(element);
  if (counted == 0) return;
  const size_t before = std::exchange(counted, element.MemoryBytes());
  Release(before);
  Keep(counted);
  grown_bytes_ += static_cast<int64_t>(counted) - static_cast<int64_t>(before);
}

NodeRef ExecutionContext::NodeById(ElementId id) {
  if (writes_) {
    if (NodeRef* known = nodes_.Find(id.value())) return *known;
  }
  auto record = std::make_shared<NodeRecord>();
  record->node.id = id;
  record->fetched = false;
  if (writes_) nodes_.Insert(id.value(), record);
  if (writes_) KeepInterned(Datum::Node(record));
  return record;
}

NodeRef ExecutionContext::EndById(ElementId id) {
  if (NodeRef* known = ends_.Find(id.value())) return *known;
  NodeRef record = NodeById(id);
  ends_.Insert(id.value(), NodeRef(record));
  return record;
}

NodeRef ExecutionContext::Adopt(graph::Node node) {
  if (writes_) {
    if (NodeRef* known = nodes_.Find(node.id.value())) {
      if (!(*known)->fetched && !(*known)->deleted) {
        (*known)->node = std::move(node);
        (*known)->fetched = true;
        Recount(Datum::Node(*known));
      }
      return *known;
    }
  }
  auto record = std::make_shared<NodeRecord>();
  const uint64_t id = node.id.value();
  record->node = std::move(node);
  if (writes_) nodes_.Insert(id, record);
  if (writes_) KeepInterned(Datum::Node(record));
  return record;
}

RelationshipRef ExecutionContext::Adopt(graph::Relationship relationship) {
  const uint64_t id = relationship.id.value();
  if (writes_) {
    if (RelationshipRef* known = relationships_.Find(id)) return *known;
  }
  auto record = std::make_shared<RelationshipRecord>();
  record->relationship = std::move(relationship);
  if (writes_) relationships_.Insert(id, record);
  if (writes_) KeepInterned(Datum::Relationship(record));
  return record;
}

size_t ExecutionContext::BytesOf(const RelationshipRef& record) const {
  if (writes_) return sizeof(RelationshipRef);
  return kRecordBytes + Datum::Relationship(record).MemoryBytes();
}

Task<absl::Status> ExecutionContext::FetchWanted() {
  GRAPHDB_CO_RETURN_IF_ERROR(interrupted_);
  if (eval_.wanted == nullptr) co_return absl::UnimplementedError("a task cannot fetch nodes");
  const std::vector<NodeRef> wanted = std::exchange(wanted_, {});
  for (const NodeRef& node : wanted) {
    const std::optional<uint32_t> number = NumberInImage(eval_, *node);
    if (!number.has_value() || !image()->node_properties.complete()) continue;
    node->node = image()->NodeAt(*number);
    node->fetched = true;
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await FetchRecords(wanted));
  for (const NodeRef& node : wanted) {
    const bool decodes =
        writes_ || node->wanted_whole || node->stored.size() > kUndecodedBytesMax();
    if (decodes && !node->fetched) GRAPHDB_CO_RETURN_IF_ERROR(Decode(*node));
    if (node->counted_bytes > 0) Recount(Datum::Node(node));
  }
  if (!std::exchange(eval_.postponed, false)) co_return absl::OkStatus();
  eval_.work = 0;
  co_return co_await host().Yield();
}

Task<absl::Status> ExecutionContext::FetchRecords(const std::vector<NodeRef>& wanted) {
  std::vector<std::pair<ElementId, NodeRecord*>> missing;
  missing.reserve(wanted.size());
  for (const NodeRef& node : wanted) {
    if (!node->fetched && node->stored.empty()) missing.emplace_back(node->node.id, node.get());
  }
  if (missing.empty()) co_return absl::OkStatus();
  std::sort(missing.begin(), missing.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<ElementId> ids;
  for (const auto& [id, record] : missing) {
    if (ids.empty() || ids.back() != id) ids.push_back(id);
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<std::string> stored,
                              co_await transaction().GetNodeRecords(ids));
  if (stored.size() != ids.size()) co_return absl::InternalError("expected one record per node");
  size_t at = 0;
  for (size_t i = 0; i < missing.size(); ++i) {
    const auto [id, record] = missing[i];
    while (ids[at] != id) ++at;
    if (stored[at].empty()) {
      record->fetched = true;
      record->deleted = true;
    } else if (i + 1 < missing.size() && missing[i + 1].first == id) {
      record->stored = stored[at];
    } else {
      record->stored = std::move(stored[at]);
    }
  }
  co_return absl::OkStatus();
}

void ExecutionContext::WantWhole(const NodeRef& node) {
  if (node->fetched) return;
  node->wanted_whole = true;
  wanted_.push_back(node);
}

void ExecutionContext::WantAll(const Datum& value) {
  if (!value.HoldsElements()) return;
  switch (value.kind()) {
    case Datum::Kind::kNode:
      WantWhole(value.node());
      return;
    case Datum::Kind::kPath:
      for (const NodeRef& node : value.path().nodes) WantWhole(node);
      return;
    case Datum::Kind::kList:
      for (const Datum& item : value.list()) WantAll(item);
      return;
    case Datum::Kind::kMap:
      for (const auto& [key, item] : value.map()) WantAll(item);
      return;
    default:
      return;
  }
}

absl::Status ExecutionContext::Interrupt() {
  const uint64_t work = eval_.spent - std::exchange(spent_at_interrupt_, eval_.spent);
  if (interrupted_.ok()) interrupted_ = host().Interrupt(work);
  eval_.interrupt_at = interrupted_.ok() ? eval_.spent + options_.limits.interrupt_work : 0;
  return interrupted_;
}

Task<absl::Status> ExecutionContext::Work(size_t rows) {
  GRAPHDB_CO_RETURN_IF_ERROR(interrupted_);
  eval_.work = 0;
  ends_.Clear();
  DropBuilt();
  GRAPHDB_CO_RETURN_IF_ERROR(MakeRoom(0, 0));
  work_ += rows;
  const bool due = work_ >= options_.limits.yield_rows ||
                   (postpones_ && eval_.spent - spent_at_yield_ > kSpentPerYield) ||
                   host().WantsYield();
  if (!due) co_return absl::OkStatus();
  work_ = 0;
  spent_at_yield_ = eval_.spent;
  absl::Status status = co_await host().Yield();
  co_return status;
}

size_t ExecutionContext::SwitchTo(size_t profiled) {
  const int64_t now = host().Nanoseconds();
  profile[running_].time_ns += static_cast<uint64_t>(now - switched_at_.value_or(now));
  switched_at_ = now;
  return std::exchange(running_, profiled);
}

absl::Status ExecutionContext::CheckDangling() const {
  if (dangling.empty() || options_.statements_follow) return absl::OkStatus();
  return RuntimeError("ConstraintVerificationFailed", "DeleteConnectedNode",
                      "a node that still has relationships can't be deleted; delete those "
                      "first, or use DETACH DELETE",
                      dangling.begin()->second);
}

absl::Status ExecutionContext::OutOfMemory() const {
  const absl::string_view refusal = spilled.refusal.message();
  return LimitError("memory_bytes_max",
                    absl::StrCat("the statement needs more memory than memory_bytes_max = ",
                                 options_.limits.memory_bytes_max, " bytes",
                                 refusal.empty() ? "" : ", and ", refusal));
}

size_t ExecutionContext::MemoryAllowed() const {
  const uint64_t most = options_.limits.memory_bytes_max;
  return std::min(most, memory_used_ + std::min(most, options_.spill->SpareMemory()));
}

// The other half is for the next batch and for the later operators.
bool ExecutionContext::ShouldSpill(size_t own_bytes, size_t growth) const {
  if (options_.spill == nullptr || !spilled.refusal.ok()) return false;
  if (own_bytes >= kSpillBytes()) return true;
  if (own_bytes + growth < kSpillBytesMin) return false;
  const size_t allowed = MemoryAllowed();
  const bool is_short = memory_used_ > allowed / 2 || memory_used_ + growth > allowed - allowed / 4;
  return is_short && own_bytes + growth > allowed / kSpillDivisor;
}

void ExecutionContext::NoteSpill() {
  constexpr absl::string_view kMark = "on disk";
  if (profile.empty()) return;
  std::string& details = profile[running_].details;
  if (!absl::EndsWith(details, kMark)) absl::StrAppend(&details, details.empty() ? "" : " ", kMark);
}

absl::Status ExecutionContext::MakeRoom(size_t kept, size_t building) {
  const auto hold = [&] {
    const size_t most = options_.limits.memory_bytes_max;
    const size_t used = memory_used_ - static_cast<size_t>(std::max<int64_t>(grown_bytes_, 0));
    if (used > most || kept > most - used) return OutOfMemory();
    const size_t visited = visits() != nullptr ? visits()->MemoryBytes() : 0;
    return host().HoldMemory(memory_used_ + kept + building + spilled.buffer_bytes + visited);
  };
  absl::Status status = hold();
  if (status.ok() || cache_bytes_ == 0) return status;
  DropCaches();
  return hold();
}

absl::Status ExecutionContext::HoldBuilding(size_t bytes) {
  return bytes > options_.building_bytes_max ? OutOfMemory() : MakeRoom(0, bytes);
}

bool ExecutionContext::ResizeCaches(int64_t bytes) {
  const auto change = static_cast<size_t>(bytes);  // the sums wrap around if it is negative
  if (bytes > 0) {
    const size_t most = options_.limits.memory_bytes_max;
    const size_t used = memory_used_ + change;
    if (cache_bytes_ + change > most / kCacheShareOfMemory || used > most) return false;
    const size_t other = std::max(eval_.building, eval_.building_held) + spilled.buffer_bytes;
    if (!host().HoldMemory(used + other).ok()) return false;
  }
  cache_bytes_ += change;
  Keep(change);
  return true;
}

void ExecutionContext::DropCaches() {
  eval_.list_indexes.reset();
  eval_.remembered.reset();
  Release(std::exchange(cache_bytes_, 0));
}

absl::Status ExecutionContext::Charge(size_t bytes) {
  const size_t building = eval_.building - std::min(eval_.building, bytes);
  GRAPHDB_RETURN_IF_ERROR(MakeRoom(bytes, building));
  eval_.building = eval_.building_held = building;
  memory_used_ += bytes;
  memory_peak_ = std::max(memory_peak_, memory_used_);
  return absl::OkStatus();
}

void ExecutionContext::Release(size_t bytes) {
  GRAPHDB_CHECK_LE(bytes, memory_used_);
  memory_used_ -= bytes;
}

}  // namespace graphdb::cypher
