#include "prod/cli/load_test/workload.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"

namespace graphdb::cli {
namespace {

constexpr uint32_t kNodes = kLoadClientsMax;
constexpr uint32_t kRelationshipsPerNode = 4;
constexpr size_t kValueBytes = 256;
constexpr uint64_t kWeightMax = 1'000'000;
constexpr size_t kSearchNodesMax = 100'000;
constexpr int kDeleteNodesMax = 500;  // in one transaction

v1::Value* AddEntry(const char* key, v1::MapValue* map) {
  v1::MapEntry* const entry = map->add_entries();
  entry->set_key(key);
  return entry->mutable_value();
}

absl::Status DeleteNodes(const std::vector<v1::Row>& ids, client::Client* client) {
  v1::BatchRequest batch;
  for (const v1::Row& row : ids) {
    if (row.values().empty()) return absl::InternalError("the server returned an empty row");
    v1::DeleteNode* const node = batch.add_ops()->mutable_delete_node();
    node->set_id(static_cast<uint64_t>(row.values(0).int_value()));
    node->set_detach(true);
    if (batch.ops_size() < kDeleteNodesMax && &row != &ids.back()) continue;
    GRAPHDB_RETURN_IF_ERROR(client->Batch(std::exchange(batch, {})).status());
  }
  return absl::OkStatus();
}

}  // namespace

const std::array<LoadOperation, kLoadOperationCount> kLoadOperations = {{
    {"read", false, "MATCH (n) WHERE id(n) = $id RETURN n.value"},
    {"write", true, "MATCH (n) WHERE id(n) = $id SET n.value = $value"},
    {"traverse", false, "MATCH (n)-[:GRAPHDB_LOAD_TEST]->(m) WHERE id(n) = $id RETURN m.value"},
    {"create", true,
     "MATCH (n) WHERE id(n) = $id "
     "CREATE (:GraphDBLoadTest {run: n.run, created: true, value: $value})"
     "-[:GRAPHDB_LOAD_TEST]->(n)"},
}};

absl::StatusOr<Mix> Mix::Parse(const std::string& text) {
  const bool named = absl::c_any_of(text, absl::ascii_isalpha);
  const std::vector<absl::string_view> parts =
      absl::StrSplit(text, absl::ByAnyChar(named ? "," : ",:/"));
  Mix mix;
  bool valid = named || parts.size() == 2;
  for (size_t i = 0; i < parts.size() && valid; ++i) {
    std::pair<absl::string_view, absl::string_view> part = {kLoadOperations[i % 2].name, parts[i]};
    if (named) part = absl::StrSplit(parts[i], absl::MaxSplits(absl::ByAnyChar("=:"), 1));
    const absl::string_view name = absl::StripSuffix(absl::StripAsciiWhitespace(part.first), "s");
    const auto found = absl::c_find_if(
        kLoadOperations, [name](const LoadOperation& operation) { return operation.name == name; });
    uint64_t weight = 1;
    valid = found != kLoadOperations.end() &&
            (parts[i] == part.first ||
             absl::SimpleAtoi(absl::StripSuffix(part.second, "%"), &weight)) &&
            weight <= kWeightMax;
    if (valid) mix.weights[static_cast<size_t>(found - kLoadOperations.begin())] += weight;
  }
  if (valid && absl::c_accumulate(mix.weights, uint64_t{0}) > 0) return mix;
  return absl::InvalidArgumentError(
      absl::StrCat("--mix: got '", text,
                   "', expected whole-number weights of read, write, traverse and create, for "
                   "example read=80,write=20"));
}

size_t Mix::Draw(Random* random) const {
  uint64_t left = random->Below(absl::c_accumulate(weights, uint64_t{0}));
  size_t index = 0;
  for (; left >= weights[index]; ++index) left -= weights[index];
  return index;
}

absl::Status Workload::Create(client::Client* client) {
  v1::BatchRequest batch;
  for (uint32_t i = 0; i < kNodes; ++i) {
    v1::CreateNode* const node = batch.add_ops()->mutable_create_node();
    node->add_labels(kLoadTestLabel);
    AddEntry("run", node->mutable_properties())->set_int_value(run_);
    AddEntry("value", node->mutable_properties())->set_string_value(std::string(kValueBytes, 'v'));
  }
  for (uint32_t i = 0; i < kNodes * kRelationshipsPerNode; ++i) {
    v1::CreateEdge* const edge = batch.add_ops()->mutable_create_edge();
    edge->set_type("GRAPHDB_LOAD_TEST");
    edge->mutable_start()->set_created_by_op(i % kNodes);
    edge->mutable_end()->set_created_by_op((i + 1 + i / kNodes) % kNodes);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const v1::ClientResponse response, client->Batch(std::move(batch)));
  for (const v1::ElementResult& result : response.batch().results()) {
    if (result.has_node()) ids_.push_back(result.node().id());
  }
  if (ids_.size() == kNodes) return absl::OkStatus();
  return absl::InternalError("the server did not return the nodes that it created");
}

absl::Status Workload::Run(const LoadOperation& operation, size_t client_number,
                           client::Client* client, Random* random) const {
  const size_t index = operation.writes
                           ? client_number + clients_ * random->Below(kNodes / clients_)
                           : random->Below(kNodes);
  v1::MapValue parameters;
  AddEntry("id", &parameters)->set_int_value(static_cast<int64_t>(ids_[index]));
  if (operation.writes) {
    std::string value = absl::StrCat(random->Next());
    value.resize(kValueBytes, 'v');
    AddEntry("value", &parameters)->set_string_value(std::move(value));
  }
  GRAPHDB_ASSIGN_OR_RETURN(
      const client::QueryResult result,
      client->Query(operation.statement, std::move(parameters), !operation.writes));
  if (!result.rows.empty() || result.counters.properties_set() > 0) return absl::OkStatus();
  return absl::NotFoundError("a node of the load test has been deleted");
}

// The search is a read of its own, so that writes elsewhere in the graph cannot conflict with it.
absl::StatusOr<uint64_t> Workload::Remove(std::optional<int64_t> run, client::Client* client) {
  const std::string search =
      absl::StrCat("MATCH (n:", kLoadTestLabel, ") WHERE n.run ",
                   run.has_value() ? absl::StrCat("= ", *run) : "IS NOT NULL");
  uint64_t removed = 0;
  // The first nodes go last, when they no longer have the relationships of the created ones.
  for (const char* const which : {" AND n.created", ""}) {
    for (size_t count = kSearchNodesMax; count == kSearchNodesMax; removed += count) {
      GRAPHDB_ASSIGN_OR_RETURN(
          const client::QueryResult found,
          client->Query(absl::StrCat(search, which, " RETURN id(n) LIMIT ", kSearchNodesMax), {},
                        true));
      GRAPHDB_RETURN_IF_ERROR(DeleteNodes(found.rows, client));
      count = found.rows.size();
    }
  }
  return removed;
}

}  // namespace graphdb::cli
