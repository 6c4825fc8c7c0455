#include "core/cluster/statement/system_commands.h"

#include <optional>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/cluster/statement/server_info.h"

namespace graphdb::cluster::statement {
namespace {

using ClusterRef = env::LoopRef<NodeServices::OfCluster>;

// The commands of a statement on a gateway loop. They run on the node's loop with a RunControl of
// their own, which follows that of the statement. Adapt marks the statement as one that may have an
// effect before each change, so a stop that arrives late is not reported wrongly.
class RelayedSchema final : public cypher::SchemaCommands {
 public:
  RelayedSchema(ClusterRef node, Statement& statement, txn::RunRequest identity)
      : node_(node), statement_(statement), far_(std::make_shared<Far>()) {
    far_->control->deadline = statement.control()->deadline;
    identity.control = far_->control;
    node_.Tell("schema.relay", [far = far_, identity](NodeServices::OfCluster& cluster) {
      far->commands = cluster.make_schema_commands(cluster.context, identity);
    });
  }

  // A worker may call this, so the name travels with the change.
  void NameNextChange(absl::string_view name) override { next_name_ = std::string(name); }
  txn::AsyncOr<bool> Create(graph::IndexDefinition definition, bool if_not_exists) override {
    return Relay<absl::StatusOr<bool>>(
        [definition = std::move(definition), if_not_exists](SchemaCommands& commands) {
          return commands.Create(definition, if_not_exists);
        });
  }
  txn::AsyncOr<bool> Drop(std::string name, bool constraint, bool if_exists) override {
    return Relay<absl::StatusOr<bool>>(
        [name = std::move(name), constraint, if_exists](SchemaCommands& commands) {
          return commands.Drop(name, constraint, if_exists);
        });
  }
  txn::AsyncOr<std::vector<cypher::IndexInfo>> List() override {
    return Relay<absl::StatusOr<std::vector<cypher::IndexInfo>>>(
        [](SchemaCommands& commands) { return commands.List(); });
  }
  Task<absl::Status> Await(std::optional<std::string> name, Duration timeout) override {
    return Relay<absl::Status>([name = std::move(name), timeout](SchemaCommands& commands) {
      return commands.Await(name, timeout);
    });
  }

 private:
  static constexpr Duration kFollowPeriod = Duration::Milliseconds(10);

  // It belongs to the node's loop.
  struct Far {
    std::shared_ptr<txn::RunControl> control = std::make_shared<txn::RunControl>();
    std::unique_ptr<SchemaCommands> commands;
  };

  template <typename Value, typename Command>
  Task<Value> Relay(Command command) {
    GRAPHDB_COVER("loops.schema_command_relayed");
    auto run = [far = far_, command = std::move(command),
                name = std::exchange(next_name_, std::nullopt)](NodeServices::OfCluster&) {
      if (name.has_value()) far->commands->NameNextChange(*name);
      return command(*far->commands);
    };
    Completion<Value> result = node_.Call("schema.relay", std::move(run));
    txn::RunControl& own = *statement_.control();
    for (;;) {  // ends with the command, which notices a stop
      const auto exchange = [far = far_, stop = own.stop](NodeServices::OfCluster&) {
        far->control->stop = stop;
        return far->control->continues;
      };
      own.continues = co_await node_.Call("schema.follow", exchange);
      if (!result.resolved()) co_await statement_.Pause(kFollowPeriod);
      if (result.resolved()) break;
    }
    own.continues.clear();
    co_return co_await result;
  }

  const ClusterRef node_;
  Statement& statement_;
  const std::shared_ptr<Far> far_;
  std::optional<std::string> next_name_;
};

}  // namespace

Task<std::unique_ptr<Attempt::Commands>> CommandsFor(ClusterRef node, Statement& statement,
                                                     txn::RunRequest identity) {
  auto commands = std::make_unique<Attempt::Commands>();
  if (const NodeServices::OfCluster* const cluster = node.local()) {
    commands->schema = cluster->make_schema_commands(cluster->context, std::move(identity));
  } else {
    commands->schema = std::make_unique<RelayedSchema>(node, statement, std::move(identity));
  }
  commands->transactions = ClusterCommands(node, statement);
  const auto describe = [user = statement.user()](NodeServices::OfCluster& cluster) {
    return DescribeServer(cluster.context, user);
  };
  commands->server = co_await node.Call("statement.describe_server", describe);
  co_return commands;
}

}  // namespace graphdb::cluster::statement
