#include "prod/rpc/client_service.h"

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "prod/rpc/graph_calls.h"
#include "prod/rpc/health_service.h"
#include "prod/rpc/login_gate.h"
#include "prod/rpc/reflection_service.h"
#include "prod/rpc/service_rules.h"

namespace graphdb::prod {

namespace {

// The gRPC server of one loop.
struct LoopServer {
  explicit LoopServer(ClientService::Options given) : options(std::move(given)) {}

  void ShutDown(Duration grace, absl::AnyInvocable<void()> done) {
    if (shutdown.joinable() || server == nullptr) return;
    health.Stop();
    shutdown = std::thread([this, grace, done = std::move(done)]() mutable {
      server->Shutdown(std::chrono::system_clock::now() +
                       std::chrono::milliseconds(grace.milliseconds()));
      options.loop->Post("client.drained", std::move(done));
      shut_down = true;
    });
  }

  const ClientService::Options options;
  const std::shared_ptr<grpc::ServerCredentials> credentials = ServerCredentials(options.tls);
  LoginGate gate{options.loop, options.requires_login};
  CallPort port{options.loop, &gate};
  GraphService graph{&options, &port, &gate};
  HealthService health{&port, options.is_responsive};
  ReflectionService reflection{&port};
  std::unique_ptr<grpc::Server> server;
  // gRPC's Shutdown blocks until the loop has ended the calls, so it needs another thread.
  std::thread shutdown;
  std::atomic<bool> shut_down{false};
};

}  // namespace

struct ClientService::Impl {
  std::list<LoopServer> servers;
  std::unique_ptr<GrpcListener> listener;
  std::atomic<bool> serving{false};
};

ClientService::ClientService(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

ClientService::~ClientService() {
  impl_->listener->Stop();
  for (LoopServer& one : impl_->servers) {
    one.ShutDown(Duration(), [] {});
    if (!one.shutdown.joinable()) continue;
    one.options.loop->RunTagsUntil([&one] { return one.shut_down && one.port.calls() == 0; });
    one.shutdown.join();
  }
}

absl::StatusOr<std::unique_ptr<ClientService>> ClientService::Start(Options options) {
  return StartOnAll({std::move(options)});
}

absl::StatusOr<std::unique_ptr<ClientService>> ClientService::StartOnAll(
    std::vector<Options> loops) {
  auto impl = std::make_unique<Impl>();
  std::vector<GrpcListener::Server> takers;
  for (Options& options : loops) {
    LoopServer& one = impl->servers.emplace_back(std::move(options));
    takers.push_back({one.options.loop->builder(), one.credentials,
                      std::bind_front(&LoginGate::OnSpent, &one.gate)});
  }
  const Options& in = impl->servers.front().options;
  const std::string failure = absl::StrCat(in.listen_key, ": cannot listen on ", in.listen_address);
  auto listener = OpenClientPort(in.listen_address, takers);
  if (!listener.ok())
    return absl::UnavailableError(absl::StrCat(failure, ": ", listener.status().message()));
  impl->listener = *std::move(listener);
  auto service = std::unique_ptr<ClientService>(new ClientService(std::move(impl)));
  for (LoopServer& one : service->impl_->servers) {
    one.gate.set_port(service->impl_->listener->port());
    one.server = one.options.loop->builder()->RegisterService(&one.port).BuildAndStart();
    if (one.server == nullptr) return absl::UnavailableError(failure);
    one.graph.Start();
    one.health.Start();
    one.reflection.Start();
  }
  service->impl_->listener->Start();
  return service;
}

void ClientService::SetServing(bool serving) {
  if (impl_->serving.exchange(serving) == serving) return;
  for (LoopServer& one : impl_->servers) {
    one.options.loop->Post("client.serving", [&one, serving] { one.health.SetServing(serving); });
  }
}

void ClientService::Drain(Duration grace, absl::AnyInvocable<void()> done) {
  GRAPHDB_CHECK_EQ(impl_->servers.size(), 1u);
  impl_->listener->Stop();
  impl_->servers.front().ShutDown(grace, std::move(done));
}

}  // namespace graphdb::prod
