// SHOW TRANSACTIONS and TERMINATE TRANSACTION: asks the registries of the nodes.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cluster/api/batch_report.h"
#include "core/cluster/control/context.h"
#include "core/cluster/statement/registry.h"
#include "core/cluster/statement/system_commands.h"
#include "core/cypher/api/datum_proto.h"

namespace graphdb::cluster::statement {
namespace {

absl::StatusOr<cypher::DatumMap> MapOf(const v1::MapValue& metadata) {
  return cypher::ParametersFromProto(metadata, kMetadataDepthMax);
}

NodeId OwnerOf(const control::Context& context, const std::string& id) {
  const std::string prefix = id.substr(0, id.rfind('-') + 1);
  for (uint32_t node = 0; node < context.options.peers.size(); ++node) {
    if (prefix == IdPrefix(context.options.peers[node].name)) return NodeId(node);
  }
  return kNoNode;
}

txn::AsyncOr<std::vector<cypher::StatementInfo>> ListOfAll(const control::Context& context) {
  v1::NodeRequest request;
  request.mutable_statements();
  std::vector<Completion<control::NodeAnswer>> answers =
      context.AskAll(request, control::kAskNodeFor);
  std::vector<cypher::StatementInfo> all;
  for (uint32_t node = 0; node < answers.size(); ++node) {
    Completion<control::NodeAnswer> pending = answers[node];
    const control::NodeAnswer answer = co_await pending;
    if (!answer.ok()) continue;
    for (const v1::RunningStatement& running : answer->statements().statements()) {
      all.push_back({running.id(), context.NodeName(NodeId(node)), running.text(), running.status(),
                     running.started_unix_ms(), running.elapsed_ms(), running.memory_bytes(),
                     running.conflicts(), running.waiting_for(), running.user()});
      all.back().metadata = MapOf(running.metadata()).value_or(cypher::DatumMap());
      if (running.has_batches()) all.back().progress = DescribeBatches(running.batches());
    }
  }
  co_return all;
}

txn::AsyncOr<cypher::Termination> TerminateAtOwner(const control::Context& context,
                                                   std::string id) {
  const NodeId node = OwnerOf(context, id);
  if (node == kNoNode) co_return cypher::Termination{kTransactionNotFound};
  v1::NodeRequest request;
  request.mutable_statements()->set_terminate(std::move(id));
  const control::NodeAnswer answer =
      co_await context.AskNode(node, std::move(request), control::kAskNodeFor);
  if (answer.ok()) {
    co_return cypher::Termination{answer->statements().outcome(), answer->statements().user()};
  }
  co_return absl::UnavailableError(absl::StrCat("cannot terminate a transaction on ",
                                                context.NodeName(node), ": ",
                                                answer.status().message()));
}

class Commands final : public cypher::TransactionCommands {
 public:
  Commands(env::LoopRef<NodeServices::OfCluster> node, Statement& statement)
      : node_(node), statement_(statement) {}

  txn::AsyncOr<std::vector<cypher::StatementInfo>> List() override {
    const auto list = [](NodeServices::OfCluster& cluster) { return ListOfAll(cluster.context); };
    co_return co_await node_.Call("statement.list", list);
  }

  txn::AsyncOr<cypher::Termination> Terminate(std::string id) override {
    const auto terminate = [id](NodeServices::OfCluster& cluster) {
      return TerminateAtOwner(cluster.context, id);
    };
    co_return co_await node_.Call("statement.terminate", terminate);
  }

  txn::AsyncOr<cypher::DatumMap> Metadata(std::optional<cypher::DatumMap> replacement) override {
    if (!replacement.has_value()) co_return MapOf(statement_.metadata());
    v1::Value value;
    cypher::ToProto(cypher::Datum::Map(*std::move(replacement)), &value);
    if (value.map_value().ByteSizeLong() > kMetadataBytesMax) {
      co_return cypher::LimitError(
          "txn.metadata_bytes_max",
          absl::StrCat("the metadata of a transaction may take ", kMetadataBytesMax, " bytes"));
    }
    absl::StatusOr<cypher::DatumMap> checked = MapOf(value.map_value());
    if (checked.ok()) statement_.metadata() = value.map_value();
    co_return checked;
  }

 private:
  const env::LoopRef<NodeServices::OfCluster> node_;
  Statement& statement_;
};

}  // namespace

std::unique_ptr<cypher::TransactionCommands> ClusterCommands(
    env::LoopRef<NodeServices::OfCluster> node, Statement& statement) {
  return std::make_unique<Commands>(node, statement);
}

}  // namespace graphdb::cluster::statement
