// SHOW TRANSACTIONS and TERMINATE TRANSACTION: asks the registries of the nodes.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cluster/api/batch_report.h"
#include "core/cluster/control/context.h"
#include "core/cluster/statement/registry.h"
#include "core/cypher/api/datum_proto.h"

namespace graphdb::cluster::statement {
namespace {

class Commands final : public cypher::TransactionCommands {
 public:
  Commands(const control::Context& context, Statement& statement)
      : context_(context), statement_(statement) {}

  txn::AsyncOr<std::vector<cypher::StatementInfo>> List() override {
    v1::NodeRequest request;
    request.mutable_statements();
    std::vector<Completion<control::NodeAnswer>> answers =
        context_.AskAll(request, control::kAskNodeFor);
    std::vector<cypher::StatementInfo> all;
    for (uint32_t node = 0; node < answers.size(); ++node) {
      Completion<control::NodeAnswer> pending = answers[node];
      const control::NodeAnswer answer = co_await pending;
      if (!answer.ok()) continue;
      for (const v1::RunningStatement& running : answer->statements().statements()) {
        all.push_back({running.id(), context_.NodeName(NodeId(node)), running.text(),
                       running.status(), running.started_unix_ms(), running.elapsed_ms(),
                       running.memory_bytes(), running.conflicts(), running.waiting_for(),
                       running.user()});
        all.back().metadata = MapOf(running.metadata()).value_or(cypher::DatumMap());
        if (running.has_batches()) all.back().progress = DescribeBatches(running.batches());
      }
    }
    co_return all;
  }

  txn::AsyncOr<cypher::Termination> Terminate(std::string id) override {
    const NodeId node = OwnerOf(id);
    if (node == kNoNode) co_return cypher::Termination{"Transaction not found."};
    v1::NodeRequest request;
    request.mutable_statements()->set_terminate(std::move(id));
    const control::NodeAnswer answer =
        co_await context_.AskNode(node, std::move(request), control::kAskNodeFor);
    if (answer.ok()) {
      co_return cypher::Termination{answer->statements().outcome(), answer->statements().user()};
    }
    co_return absl::UnavailableError(absl::StrCat("cannot terminate a transaction on ",
                                                  context_.NodeName(node), ": ",
                                                  answer.status().message()));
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
  static absl::StatusOr<cypher::DatumMap> MapOf(const v1::MapValue& metadata) {
    return cypher::ParametersFromProto(metadata, kMetadataDepthMax);
  }

  NodeId OwnerOf(const std::string& id) const {
    const std::string prefix = id.substr(0, id.rfind('-') + 1);
    for (uint32_t node = 0; node < context_.options.peers.size(); ++node) {
      if (prefix == IdPrefix(context_.options.peers[node].name)) return NodeId(node);
    }
    return kNoNode;
  }

  const control::Context& context_;
  Statement& statement_;
};

}  // namespace

std::unique_ptr<cypher::TransactionCommands> ClusterCommands(const control::Context& context,
                                                             Statement& statement) {
  return std::make_unique<Commands>(context, statement);
}

}  // namespace graphdb::cluster::statement
