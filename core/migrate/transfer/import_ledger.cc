#include "core/migrate/transfer/import_ledger.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/escape.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/storage/slots.h"

namespace graphdb::migrate {
namespace {

constexpr uint64_t kFirstIdMin = storage::kImportIdsBegin;
constexpr uint64_t kFirstIdSpread = storage::kImportIdsEnd / 2;
// A lane's count is also stored negated, because AddInteger can enforce only a minimum.
constexpr char kCountProperty[] = "batches";
constexpr char kNegatedCountProperty[] = "minus_batches";
// How many of its nodes are looked up to recognize a finished import.
constexpr uint64_t kSamplesMax = 8;
constexpr uint64_t kRemoveNodesMax = 1024;  // in one transaction

v1::Value* AddEntry(const char* key, v1::MapValue* map) {
  v1::MapEntry* const entry = map->add_entries();
  entry->set_key(key);
  return entry->mutable_value();
}

v1::CreateNode* AddLedgerNode(uint64_t id, v1::BatchRequest* request) {
  v1::CreateNode* const node = request->add_ops()->mutable_create_node();
  node->set_id(id);
  node->add_labels(kLedgerLabel);
  return node;
}

absl::StatusOr<v1::BatchResult> GetNodes(const std::vector<uint64_t>& ids,
                                         const LedgerClient& client) {
  v1::BatchRequest request;
  for (const uint64_t id : ids) request.add_ops()->mutable_get_node()->set_id(id);
  GRAPHDB_ASSIGN_OR_RETURN(v1::ClientResponse response, client.Batch(std::move(request)));
  if (static_cast<size_t>(response.batch().results_size()) != ids.size()) {
    return absl::InternalError("the server did not return one result for each operation");
  }
  return std::move(*response.mutable_batch());
}

// Deletes those of `count` consecutive nodes that exist.
absl::Status DeleteNodes(uint64_t first, uint64_t count, const LedgerClient& client) {
  std::vector<uint64_t> ids(count);
  for (uint64_t& id : ids) id = first++;
  GRAPHDB_ASSIGN_OR_RETURN(const v1::BatchResult found, GetNodes(ids, client));
  v1::BatchRequest request;
  for (const v1::ElementResult& result : found.results()) {
    if (!result.has_node()) continue;
    v1::DeleteNode* const node = request.add_ops()->mutable_delete_node();
    node->set_id(result.node().id());
    node->set_detach(true);
  }
  return request.ops().empty() ? absl::OkStatus() : client.Batch(std::move(request)).status();
}

// A database of release cfc64e6 or earlier may have given the ledger's ids to clients' nodes.
bool IsLedgerNode(const v1::ElementResult& result) {
  if (GRAPHDB_MUTANT("rule-M11.ledger-has-label")) return result.has_node();
  return std::ranges::find(result.node().labels(), kLedgerLabel) != result.node().labels().end();
}

uint64_t CountOf(const v1::NodeValue& lane) {
  for (const v1::MapEntry& entry : lane.properties().entries()) {
    if (entry.key() == kCountProperty) return static_cast<uint64_t>(entry.value().int_value());
  }
  return 0;
}

}  // namespace

Ledger::Ledger(const Hash128& fingerprint, uint64_t nodes, std::string name,
               std::vector<std::string> files)
    : first_id_(kFirstIdMin + fingerprint.low % kFirstIdSpread),
      nodes_(nodes),
      name_(EscapeControl(name)),
      files_(std::move(files)) {
  // A file's name need not be UTF-8, but a property must.
  for (std::string& file : files_) file = EscapeControl(file);
}

absl::StatusOr<std::vector<Ledger>> Ledger::FindUnfinished(const LedgerClient& client) {
  GRAPHDB_ASSIGN_OR_RETURN(
      const std::vector<v1::Row> rows,
      client.Read(absl::StrCat("MATCH (n:", kLedgerLabel,
                               ") WHERE n.first_id + n.nodes = id(n) AND n.first_id >= ",
                               kFirstIdMin, " RETURN n.first_id, n.nodes, n.name, n.files")));
  std::vector<Ledger> found;
  for (const v1::Row& row : rows) {
    if (row.values_size() != 4 || row.values(1).int_value() <= 0) continue;
    Ledger ledger;
    ledger.first_id_ = static_cast<uint64_t>(row.values(0).int_value());
    ledger.nodes_ = static_cast<uint64_t>(row.values(1).int_value());
    ledger.name_ = row.values(2).string_value();
    for (const v1::Value& file : row.values(3).list_value().items()) {
      ledger.files_.push_back(file.string_value());
    }
    found.push_back(std::move(ledger));
  }
  return found;
}

absl::StatusOr<ImportState> Ledger::Read(const LedgerClient& client) const {
  using Phase = ImportState::Phase;
  std::vector<uint64_t> ids;
  for (size_t lane = 0; lane < kLanes; ++lane) ids.push_back(lane_id(lane));
  ids.push_back(head_id());
  for (uint64_t i = 0; i < kSamplesMax; ++i) {
    ids.push_back(first_id_ + (nodes_ - 1) * i / (kSamplesMax - 1));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const v1::BatchResult found, GetNodes(ids, client));
  const auto exists = [](const v1::ElementResult& result) { return result.has_node(); };
  const auto head = found.results().begin() + kLanes;
  ImportState state;
  if (IsLedgerNode(*head)) {
    const bool open = std::all_of(found.results().begin(), head, IsLedgerNode);
    state.phase = open ? Phase::kUnfinished : Phase::kBeingRemoved;
    for (size_t lane = 0; lane < kLanes; ++lane) {
      state.committed[lane] = CountOf(found.results(static_cast<int>(lane)).node());
    }
  } else if (std::all_of(head + 1, found.results().end(), exists)) {
    state.phase = Phase::kFinished;
  } else if (std::any_of(head + 1, found.results().end(), exists)) {
    state.phase = Phase::kFinishedAndChanged;
  }
  return state;
}

absl::StatusOr<ImportState> Ledger::Open(const LedgerClient& client,
                                         absl::FunctionRef<absl::Status()> may_begin) const {
  using Phase = ImportState::Phase;
  GRAPHDB_ASSIGN_OR_RETURN(ImportState state, Read(client));
  if (state.phase == Phase::kNew) {
    GRAPHDB_RETURN_IF_ERROR(may_begin());
    absl::Status begun = Begin(client);
    if (begun.ok()) return ImportState{.phase = Phase::kUnfinished};
    if (client.ReasonOf(begun) != v1::CONSTRAINT) return begun;
    // Another command, or the request of one that was killed, may have arrived first.
    GRAPHDB_ASSIGN_OR_RETURN(state, Read(client));
  }
  if (state.phase == Phase::kNew) {
    return absl::FailedPreconditionError(
        "other nodes have the ids that this import would use; pass a new --name to get other ids");
  }
  if (state.phase == Phase::kBeingRemoved) {
    return absl::FailedPreconditionError(absl::StrCat(
        "an earlier import of these files is partly removed; run ", kAbortCommand, " first"));
  }
  if (state.phase == Phase::kFinishedAndChanged) {
    return absl::FailedPreconditionError(
        "these files have already been imported, and some of their nodes still exist; pass a new "
        "--name to load another copy");
  }
  return state;
}

absl::Status Ledger::Begin(const LedgerClient& client) const {
  v1::BatchRequest request;
  v1::MapValue* const head = AddLedgerNode(head_id(), &request)->mutable_properties();
  v1::ListValue* const files = AddEntry("files", head)->mutable_list_value();
  for (const std::string& file : files_) files->add_items()->set_string_value(file);
  AddEntry("first_id", head)->set_int_value(static_cast<int64_t>(first_id_));
  AddEntry("name", head)->set_string_value(name_);
  AddEntry("nodes", head)->set_int_value(static_cast<int64_t>(nodes_));
  for (size_t lane = 0; lane < kLanes; ++lane) AddLedgerNode(lane_id(lane), &request);
  // This fails if another command has completed the import meanwhile.
  if (!GRAPHDB_MUTANT("rule-M11.begins-without-rows")) {
    AddLedgerNode(first_id_, &request);
    request.add_ops()->mutable_delete_node()->set_id(first_id_);
  }
  return client.Batch(std::move(request)).status();
}

absl::Status Ledger::Commit(uint64_t batch, v1::BatchRequest request,
                            const LedgerClient& client) const {
  request.set_omit_created(true);
  for (const int64_t sign : {1, -1}) {
    v1::AddInteger* const count = request.add_ops()->mutable_add_integer();
    count->set_id(lane_id(batch % kLanes));
    count->set_property(sign > 0 ? kCountProperty : kNegatedCountProperty);
    count->set_delta(sign);
    if (sign < 0 && GRAPHDB_MUTANT("rule-M11.batch-commits-once")) continue;
    count->set_minimum(sign * (static_cast<int64_t>(batch / kLanes) + 1));
  }
  absl::Status status = client.Batch(std::move(request)).status();
  const v1::ErrorReason reason = client.ReasonOf(status);
  if (reason != v1::CONSTRAINT && reason != v1::NO_SUCH_ELEMENT) return status;
  GRAPHDB_ASSIGN_OR_RETURN(const ImportState state, Read(client));
  if (state.phase == ImportState::Phase::kFinished || state.Has(batch)) return absl::OkStatus();
  if (state.phase == ImportState::Phase::kUnfinished) return status;
  return absl::CancelledError("another command has removed this import");
}

absl::Status Ledger::Finish(const LedgerClient& client) const {
  v1::BatchRequest request;
  for (uint64_t id = head_id(); id <= lane_id(kLanes - 1); ++id) {
    v1::DeleteNode* const node = request.add_ops()->mutable_delete_node();
    node->set_id(id);
    node->set_detach(true);
  }
  absl::Status status = client.Batch(std::move(request)).status();
  if (client.ReasonOf(status) != v1::NO_SUCH_ELEMENT) return status;
  GRAPHDB_ASSIGN_OR_RETURN(const ImportState state, Read(client));
  if (state.phase == ImportState::Phase::kFinished) return absl::OkStatus();
  return absl::CancelledError("another command has removed this import");
}

absl::Status Ledger::Remove(const LedgerClient& client) const {
  GRAPHDB_RETURN_IF_ERROR(DeleteNodes(lane_id(0), kLanes, client));
  GRAPHDB_ASSIGN_OR_RETURN(const ImportState state, Read(client));
  if (state.phase != ImportState::Phase::kBeingRemoved) {
    return absl::CancelledError("another command has finished or removed this import meanwhile");
  }
  uint64_t step = kRemoveNodesMax;
  for (uint64_t done = 0; done < nodes_;) {
    const uint64_t count = std::min(step, nodes_ - done);
    const absl::Status status = DeleteNodes(first_id_ + done, count, client);
    if (client.ReasonOf(status) == v1::LIMIT && count > 1) {
      step = count / 2;
      continue;
    }
    GRAPHDB_RETURN_IF_ERROR(status);
    done += count;
    step = std::min(step + step / 4 + 1, kRemoveNodesMax);
  }
  return DeleteNodes(head_id(), 1, client);
}

}  // namespace graphdb::migrate
