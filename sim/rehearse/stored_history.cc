#include "sim/rehearse/stored_history.h"

#include "core/base/check.h"
#include "core/graph/codec.h"
#include "core/graph/schema_proto.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"
#include "sim/client/operator.h"
#include "sim/model/committed_state.h"

namespace graphdb::sim::rehearse {
namespace {

void PutVersion(const std::string& logical_key, const std::string& record, ModelGraph* model) {
  const absl::StatusOr<storage::LogicalKey> key = storage::ParseLogicalKey(logical_key);
  GRAPHDB_CHECK_OK(key.status());
  if (key->tag == storage::Tag::kNode) {
    if (record.empty()) return model->Put(key->node, std::nullopt);
    absl::StatusOr<graph::Node> node = graph::DecodeNode(key->node, record);
    GRAPHDB_CHECK_OK(node.status());
    model->Put(key->node, *std::move(node));
  } else if (key->tag == storage::Tag::kEdge && key->outgoing) {
    if (record.empty()) return model->Put(key->relationship, std::nullopt);
    absl::StatusOr<graph::PropertyMap> properties = graph::DecodeRelationshipProperties(record);
    GRAPHDB_CHECK_OK(properties.status());
    model->Put(key->relationship, graph::Relationship{key->relationship, key->type, key->node,
                                                      key->other, *std::move(properties)});
  }
}

}  // namespace

Versions VersionsOf(Deployment& deployment, Side side) {
  Versions versions;
  const auto add = [&](absl::string_view key, absl::string_view value) {
    absl::string_view logical;
    Timestamp ts;
    if (!IsVersionKey(key) || !storage::SplitVersionedKey(key, &logical, &ts)) return;
    versions[{ts, std::string(logical)}] = std::string(value.substr(1));
  };
  for (const auto& [key, value] : deployment.observer(side).collected().versions()) add(key, value);
  for (auto it = deployment.world(side).engine(NodeId(0))->Iterate("", "\xff"); it->Valid();
       it->Next()) {
    add(it->key(), it->value());
  }
  return versions;
}

std::vector<graph::IndexDefinition> DefinitionsOf(Deployment& deployment, Side side) {
  const CallResult status =
      Operator(deployment).Ask(AdminCommand("cluster_status { indexes: true }"), {.side = side});
  return graph::FromProto(status.response.admin().cluster_status().indexes());
}

void StoredHistory::PutThrough(Timestamp ts) {
  auto it = versions_.lower_bound({at_.Next(), ""});
  for (; it != versions_.end() && it->first.first <= ts; ++it) {
    PutVersion(it->first.second, it->second, &model_);
  }
}

ModelGraph& StoredHistory::At(Timestamp ts) {
  if (ts < at_) {
    model_ = ModelGraph(model_.definitions());
    at_ = Timestamp();
  }
  PutThrough(ts);
  model_.KeepChanges();
  at_ = ts;
  return model_;
}

Changes StoredHistory::ChangesAt(Timestamp ts) {
  Before(ts);
  PutThrough(ts);
  return model_.UndoChanges();
}

}  // namespace graphdb::sim::rehearse
