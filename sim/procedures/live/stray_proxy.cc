#include "sim/procedures/live/stray_proxy.h"

#include <utility>

#include "core/base/check.h"
#include "sim/model/batches.h"
#include "sim/procedures/live/live_clients.h"

namespace graphdb::sim {
namespace {

// The proxy runs on a client's machine that the workload does not use, so no fault strikes it.
constexpr Host kHost = {Host::Kind::kClient, kFirstTerminal - 1};
constexpr char kUnrelatedAddress[] = "unrelated:9000";
// Marks the answers of the unrelated database. Neither side reaches this timestamp.
constexpr uint64_t kUnrelatedTimestamp = uint64_t{1} << 61;
constexpr Duration kReadPeriod = Duration::Milliseconds(100);

v1::ClientResponse UnrelatedAnswer(const v1::ClientRequest& request) {
  v1::ClientResponse response;
  response.set_last(true);
  if (request.has_admin()) {
    response.mutable_admin()->mutable_migrate()->mutable_route()->set_cluster_id("unrelated");
  } else {
    response.set_commit_timestamp(kUnrelatedTimestamp);
  }
  return response;
}

}  // namespace

StrayProxy::~StrayProxy() {
  if (process_ == nullptr) return;
  deployment_.outside().loop().End(kHost.actor());
  deployment_.outside().loop().PurgeEnded();
}

void StrayProxy::Start() {
  migrate::WriteProxyOptions options;
  options.primary = {kUnrelatedAddress};
  for (const Host host : network_.NodesOf(Side::kCluster)) options.shadow.push_back(host.address());
  World& world = deployment_.outside();
  env::Remote& remote = *this;
  process_ = std::make_unique<ProxyProcess>(world, world.ClientLife(kHost.number),
                                            std::move(options), remote);
  process_->proxy.Start();
  Read();
}

void StrayProxy::Call(env::RemoteCall call) {
  if (call.address != kUnrelatedAddress) return network_.RemoteOf(kHost).Call(std::move(call));
  process_->scheduler.Post("stray.answer", [call = std::move(call)]() mutable {
    v1::ClientRequest request;
    GRAPHDB_CHECK(request.ParseFromString(call.request));
    call.on_response(UnrelatedAnswer(request).SerializeAsString());
    call.on_end(absl::OkStatus(), /*sent=*/true);
  });
}

void StrayProxy::Read() {
  if (!deployment_.faults_on()) return;
  v1::ClientRequest request;
  AddGetNode(request.mutable_batch(), IdOf(FixedNode::kAnchor));
  process_->proxy.HandleClient(std::move(request), [this](const v1::ClientResponse& response) {
    if (response.error().code() != 0 || response.commit_timestamp() == kUnrelatedTimestamp) return;
    deployment_.Fail("proxy", "a proxy whose source is another database read from the cluster");
  });
  process_->scheduler.After(kReadPeriod, "stray.read", [this] { Read(); });
}

}  // namespace graphdb::sim
