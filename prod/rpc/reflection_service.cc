#include "prod/rpc/reflection_service.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "prod/rpc/health_service.h"
#include "prod/rpc/service_rules.h"
#include "proto/reflection.pb.h"

namespace graphdb::prod {
namespace {

using google::protobuf::DescriptorPool;
using google::protobuf::FileDescriptor;
using grpc::reflection::v1alpha::ServerReflectionRequest;
using grpc::reflection::v1alpha::ServerReflectionResponse;

constexpr char kReflectionServiceName[] = "grpc.reflection.v1alpha.ServerReflection";

// Adds the file and everything that it imports. Returns false if it is null.
bool AddFile(const FileDescriptor* file, ServerReflectionResponse* response) {
  if (file == nullptr) return false;
  std::vector<const FileDescriptor*> files = {file};
  for (size_t next = 0; next < files.size(); ++next) {
    google::protobuf::FileDescriptorProto proto;
    files[next]->CopyTo(&proto);
    response->mutable_file_descriptor_response()->add_file_descriptor_proto(
        proto.SerializeAsString());
    for (int i = 0; i < files[next]->dependency_count(); ++i) {
      const FileDescriptor* const imported = files[next]->dependency(i);
      if (!absl::c_linear_search(files, imported)) files.push_back(imported);
    }
  }
  return true;
}

// Returns false if there is no such thing. The protocols of this port have no extensions.
bool AddAnswer(const ServerReflectionRequest& request, ServerReflectionResponse* response) {
  const DescriptorPool& pool = *DescriptorPool::generated_pool();
  switch (request.message_request_case()) {
    case ServerReflectionRequest::kFileByFilename:
      return AddFile(pool.FindFileByName(request.file_by_filename()), response);
    case ServerReflectionRequest::kFileContainingSymbol:
      return AddFile(pool.FindFileContainingSymbol(request.file_containing_symbol()), response);
    case ServerReflectionRequest::kAllExtensionNumbersOfType:
      response->mutable_all_extension_numbers_response()->set_base_type_name(
          request.all_extension_numbers_of_type());
      return pool.FindMessageTypeByName(request.all_extension_numbers_of_type()) != nullptr;
    case ServerReflectionRequest::kListServices:
      for (const char* name : {kGraphServiceName, kHealthServiceName, kReflectionServiceName}) {
        response->mutable_list_services_response()->add_service()->set_name(name);
      }
      return true;
    default:
      return false;
  }
}

}  // namespace

class ReflectionService::Call final : public ServerCall {
 public:
  explicit Call(ReflectionService* owner)
      : ServerCall(owner->port_, owner->method_), owner_(owner) {}

 private:
  void WaitForNext() const override { owner_->Start(); }

  void OnMessage(RawMessage message) override {
    ServerReflectionResponse response;
    ServerReflectionRequest& request = *response.mutable_original_request();
    if (!ParseSmall(message, &request)) return;
    response.set_valid_host(request.host());
    if (!AddAnswer(request, &response)) {
      response.mutable_error_response()->set_error_code(grpc::StatusCode::NOT_FOUND);
      response.mutable_error_response()->set_error_message("there is no such file or symbol");
    }
    Write(response);
  }
  void OnEndOfInput() override { Finish(grpc::Status::OK); }
  void OnWritten(bool ok) override {
    if (ok) Read();
  }

  ReflectionService* const owner_;
};

ReflectionService::ReflectionService(CallPort* port)
    : port_(port), method_(port->Add(kReflectionServiceName, "ServerReflectionInfo")) {}

void ReflectionService::Start() { std::make_shared<Call>(this)->Wait(); }

}  // namespace graphdb::prod
