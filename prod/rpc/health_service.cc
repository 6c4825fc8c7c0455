#include "prod/rpc/health_service.h"

#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "prod/rpc/server_call.h"
#include "prod/rpc/service_rules.h"

namespace graphdb::prod {

using grpc::health::v1::HealthCheckRequest;
using grpc::health::v1::HealthCheckResponse;

class HealthService::Check final : public ServerCall {
 public:
  explicit Check(HealthService* owner)
      : ServerCall(&owner->calls_), owner_(owner), writer_(context()) {}

 private:
  void Request(QueueTag* tag) override {
    owner_->service_.RequestCheck(context(), &request_, &writer_, owner_->queue_, owner_->queue_,
                                  tag);
  }
  void WaitForNext() const override { std::make_shared<Check>(owner_)->Wait(); }
  void Begin() override {
    const HealthCheckResponse response = owner_->StatusOf(request_.service());
    if (response.status() != HealthCheckResponse::SERVICE_UNKNOWN) {
      return writer_.Finish(response, grpc::Status::OK, WriteTag());
    }
    writer_.FinishWithError(
        {grpc::StatusCode::NOT_FOUND, absl::StrCat("the only service is ", kGraphServiceName)},
        WriteTag());
  }

  HealthService* const owner_;
  HealthCheckRequest request_;
  grpc::ServerAsyncResponseWriter<HealthCheckResponse> writer_;
};

class HealthService::Watch final : public ServerCall {
 public:
  explicit Watch(HealthService* owner)
      : ServerCall(&owner->calls_), owner_(owner), writer_(context()) {}

  // Sends the status if it differs from the last one sent.
  void Update() {
    if (writing() || ended_) return;
    const HealthCheckResponse response = owner_->StatusOf(request_.service());
    if (sent_ != response.status()) {
      sent_ = response.status();
      writer_.Write(response, WriteTag());
    } else if (owner_->stopped_) {
      ended_ = true;
      writer_.Finish({grpc::StatusCode::UNAVAILABLE, "the server is shutting down"}, WriteTag());
    }
  }

 private:
  void Request(QueueTag* tag) override {
    owner_->service_.RequestWatch(context(), &request_, &writer_, owner_->queue_, owner_->queue_,
                                  tag);
  }
  void WaitForNext() const override { std::make_shared<Watch>(owner_)->Wait(); }
  void Begin() override {
    owner_->watches_.insert(this);
    Update();
  }
  void OnWritten(bool ok) override {
    ended_ = ended_ || !ok;
    Update();
  }
  void OnClosed() override {
    ended_ = true;
    owner_->watches_.erase(this);
  }

  HealthService* const owner_;
  HealthCheckRequest request_;
  grpc::ServerAsyncWriter<HealthCheckResponse> writer_;
  std::optional<HealthCheckResponse::ServingStatus> sent_;
  bool ended_ = false;
};

HealthCheckResponse HealthService::StatusOf(const std::string& service) const {
  HealthCheckResponse response;
  response.set_status(serving_ && !stopped_ ? HealthCheckResponse::SERVING
                                            : HealthCheckResponse::NOT_SERVING);
  if (!service.empty() && service != kGraphServiceName) {
    response.set_status(HealthCheckResponse::SERVICE_UNKNOWN);
  }
  return response;
}

void HealthService::Start(grpc::ServerCompletionQueue* queue) {
  queue_ = queue;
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
