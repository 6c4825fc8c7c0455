#include "prod/rpc/health_service.h"

#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "prod/rpc/service_rules.h"

namespace graphdb::prod {

using grpc::health::v1::HealthCheckRequest;
using grpc::health::v1::HealthCheckResponse;

class HealthService::Check final : public ServerCall {
 public:
  explicit Check(HealthService* owner) : ServerCall(owner->port_, owner->check_), owner_(owner) {}

 private:
  void WaitForNext() const override { std::make_shared<Check>(owner_)->Wait(); }
  void OnMessage(RawMessage message) override {
    HealthCheckRequest request;
    if (!ParseSmall(message, &request)) return;
    const HealthCheckResponse response = owner_->StatusOf(request.service());
    if (response.status() != HealthCheckResponse::SERVICE_UNKNOWN) return WriteLast(response);
    Finish({grpc::StatusCode::NOT_FOUND, absl::StrCat("the only service is ", kGraphServiceName)});
  }

  HealthService* const owner_;
};

class HealthService::Watch final : public ServerCall {
 public:
  explicit Watch(HealthService* owner) : ServerCall(owner->port_, owner->watch_), owner_(owner) {}

  // Sends the status if it differs from the last one sent.
  void Update() {
    if (writing() || finished()) return;
    const HealthCheckResponse response = owner_->StatusOf(service_);
    if (sent_ != response.status()) {
      sent_ = response.status();
      Write(response);
    } else if (owner_->stopped_) {
      Finish({grpc::StatusCode::UNAVAILABLE, "the server is shutting down"});
    }
  }

 private:
  void WaitForNext() const override { std::make_shared<Watch>(owner_)->Wait(); }
  void OnMessage(RawMessage message) override {
    HealthCheckRequest request;
    if (!ParseSmall(message, &request)) return;
    service_ = request.service();
    owner_->watches_.insert(this);
    Update();
  }
  void OnWritten(bool ok) override {
    if (ok) Update();
  }
  void OnClosed() override { owner_->watches_.erase(this); }

  HealthService* const owner_;
  std::string service_;
  std::optional<HealthCheckResponse::ServingStatus> sent_;
};

HealthService::HealthService(CallPort* port, std::function<bool()> is_responsive)
    : port_(port),
      is_responsive_(std::move(is_responsive)),
      check_(port->Add(kHealthServiceName, "Check")),
      watch_(port->Add(kHealthServiceName, "Watch")) {}

HealthCheckResponse HealthService::StatusOf(const std::string& service) const {
  HealthCheckResponse response;
  const bool serves = serving_ && !stopped_ && (!is_responsive_ || is_responsive_());
  response.set_status(serves ? HealthCheckResponse::SERVING : HealthCheckResponse::NOT_SERVING);
  if (!service.empty() && service != kGraphServiceName) {
    response.set_status(HealthCheckResponse::SERVICE_UNKNOWN);
  }
  return response;
}

void HealthService::Start() {
  std::make_shared<Check>(this)->Wait();
  std::make_shared<Watch>(this)->Wait();
}

void HealthService::SetServing(bool serving) {
  serving_ = serving;
  for (Watch* const watch : watches_) watch->Update();
}

void HealthService::Stop() {
  stopped_ = true;
  SetServing(false);
}

}  // namespace graphdb::prod
