#include "prod/proxy/health_service.h"

#include <chrono>

#include "absl/strings/str_cat.h"
#include "prod/rpc/service_rules.h"

namespace graphdb::prod {
namespace {

constexpr int kWatchesMax = 512;
constexpr std::chrono::seconds kCancelCheckEvery{1};

}  // namespace

HealthService::Response HealthService::StatusOf(const Request& request) {
  const std::lock_guard<std::mutex> lock(mutex_);
  Response response;
  response.set_status(serving_ ? Response::SERVING : Response::NOT_SERVING);
  if (!request.service().empty() && request.service() != kGraphServiceName) {
    response.set_status(Response::SERVICE_UNKNOWN);
  }
  return response;
}

grpc::Status HealthService::Check(grpc::ServerContext*, const Request* request,
                                  Response* response) {
  *response = StatusOf(*request);
  if (response->status() != Response::SERVICE_UNKNOWN) return grpc::Status::OK;
  return {grpc::StatusCode::NOT_FOUND, absl::StrCat("the only service is ", kGraphServiceName)};
}

grpc::Status HealthService::Watch(grpc::ServerContext* context, const Request* request,
                                  grpc::ServerWriter<Response>* writer) {
  writer->Write(StatusOf(*request));
  {
    std::unique_lock<std::mutex> lock(mutex_);
    if (watches_ >= kWatchesMax) {
      return {grpc::StatusCode::RESOURCE_EXHAUSTED,
              absl::StrCat("health_watches_max: ", kWatchesMax, " clients are watching already")};
    }
    ++watches_;
    while (serving_ && !context->IsCancelled()) stopped_.wait_for(lock, kCancelCheckEvery);
    --watches_;
  }
  writer->Write(StatusOf(*request));
  return {grpc::StatusCode::UNAVAILABLE, "the proxy is shutting down"};
}

void HealthService::StopServing() {
  const std::lock_guard<std::mutex> lock(mutex_);
  serving_ = false;
  stopped_.notify_all();
}

}  // namespace graphdb::prod
