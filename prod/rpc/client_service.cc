#include "prod/rpc/client_service.h"

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "prod/rpc/graph_calls.h"
#include "prod/rpc/health_service.h"
#include "prod/rpc/login_gate.h"
#include "prod/rpc/reflection_service.h"
#include "prod/rpc/service_rules.h"

namespace graphdb::prod {

struct ClientService::Impl {
  explicit Impl(Options given) : options(std::move(given)) {}

  const Options options;
  LoginGate gate{options.loop, options.requires_login};
  CallPort port{options.loop, &gate};
  GraphService graph{&options, &port, &gate};
  HealthService health{&port};
  ReflectionService reflection{&port};
  std::shared_ptr<grpc::ServerCredentials> credentials;
  std::unique_ptr<grpc::Server> server;
  std::unique_ptr<GrpcListener> listener;
  // gRPC's Shutdown blocks until the loop has ended the calls, so it needs another thread.
  std::thread shutdown;
  std::atomic<bool> shut_down{false};
};

ClientService::ClientService(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

ClientService::~ClientService() {
  Drain(Duration(), [] {});
  impl_->options.loop->RunTagsUntil(
      [this] { return impl_->shut_down && impl_->port.calls() == 0; });
  impl_->shutdown.join();
}

absl::StatusOr<std::unique_ptr<ClientService>> ClientService::Start(Options options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  const Options& in = impl->options;
  grpc::ServerBuilder* const builder = in.loop->builder();
  impl->credentials = ServerCredentials(in.tls);
  const std::string failure = absl::StrCat(in.listen_key, ": cannot listen on ", in.listen_address);
  auto listener = OpenClientPort(in.listen_address, impl->credentials,
                                 std::bind_front(&LoginGate::OnSpent, &impl->gate), builder);
  if (!listener.ok())
    return absl::UnavailableError(absl::StrCat(failure, ": ", listener.status().message()));
  impl->listener = *std::move(listener);
  impl->gate.set_port(impl->listener->port());
  builder->RegisterService(&impl->port);
  impl->server = builder->BuildAndStart();
  if (impl->server == nullptr) return absl::UnavailableError(failure);
  impl->listener->Start();
  impl->graph.Start();
  impl->health.Start();
  impl->reflection.Start();
  return std::unique_ptr<ClientService>(new ClientService(std::move(impl)));
}

void ClientService::SetServing(bool serving) { impl_->health.SetServing(serving); }

void ClientService::Drain(Duration grace, absl::AnyInvocable<void()> done) {
  if (impl_->shutdown.joinable()) return;
  impl_->health.Stop();
  impl_->listener->Stop();
  impl_->shutdown = std::thread([impl = impl_.get(), grace, done = std::move(done)]() mutable {
    impl->server->Shutdown(std::chrono::system_clock::now() +
                           std::chrono::milliseconds(grace.milliseconds()));
    impl->options.loop->Post("client.drained", std::move(done));
    impl->shut_down = true;
  });
}

}  // namespace graphdb::prod
