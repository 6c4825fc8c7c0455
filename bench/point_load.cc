// point_load: the asynchronous gRPC client of bench/point_load.py. One thread keeps one call in
// flight for each client. A client sends its calls to the addresses in turn, over one connection to
// each. Every client has keys of its own, so writes do not conflict.
//
// After the warm-up it prints "begin", and after the measurement one line of JSON. The operations
// "etcd-fill" and "fill" instead create every key once. Calls are not retried. The variable
// POINT_LOAD_AUTHORIZATION is sent as the header `authorization`.
#include <grpcpp/grpcpp.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/etcd.grpc.pb.h"
#include "core/env/random.h"
#include "prod/env/os_random.h"
#include "prod/server/process_setup.h"
#include "proto/service.grpc.pb.h"

namespace graphdb {
namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kValueBytes = 256;
constexpr auto kCallTimeout = std::chrono::seconds(20);
constexpr char kCypherRead[] = "MATCH (n) WHERE id(n) = $id RETURN n.value";
constexpr char kCypherWrite[] = "MATCH (n) WHERE id(n) = $id SET n.value = $value";

struct Options {
  std::vector<std::string> addresses;
  std::string operation;
  uint64_t clients = 1;
  uint64_t connections = 1;  // to each address
  uint64_t keys = 1;
  double warmup_s = 1;
  double duration_s = 5;
};

struct Client;

// One call in flight. Its address is the tag in the completion queue.
class Call {
 public:
  explicit Call(Client* owner) : client(owner) {
    context.set_deadline(std::chrono::system_clock::now() + kCallTimeout);
    static const char* const authorization = std::getenv("POINT_LOAD_AUTHORIZATION");
    if (authorization != nullptr) context.AddMetadata("authorization", authorization);
  }
  virtual ~Call() = default;
  // Handles one event of the queue. Returns true when the call has ended.
  virtual bool Advance(bool ok) = 0;

  Client* const client;
  const Clock::time_point begin = Clock::now();
  grpc::ClientContext context;
  grpc::Status status;
  bool right_answer = false;
};

struct Client {
  v1::GraphService::Stub* graphdb = nullptr;  // of the node that gets the next call
  etcdserverpb::KV::Stub* etcd = nullptr;
  grpc::CompletionQueue* queue = nullptr;
  uint64_t number = 0;
  uint64_t session = 0;
  uint64_t sequence = 0;  // of the call in flight
  uint64_t key = 0;
  std::string value;
  std::unique_ptr<Call> call;
};

template <typename Response>
class UnaryCall final : public Call {
 public:
  using Check = bool (*)(const Response&);

  template <typename Stub, typename Method, typename Request>
  UnaryCall(Client* owner, Stub& stub, Method method, const Request& request, Check check)
      : Call(owner), check_(check), reader_((stub.*method)(&context, request, owner->queue)) {
    reader_->Finish(&response_, &status, static_cast<Call*>(this));
  }

  bool Advance(bool) override {
    right_answer = check_ == nullptr || check_(response_);
    return true;
  }

 private:
  const Check check_;
  const std::unique_ptr<grpc::ClientAsyncResponseReader<Response>> reader_;
  Response response_;
};

class QueryCall final : public Call {
 public:
  QueryCall(Client* owner, const v1::ClientRequest& request)
      : Call(owner),
        reader_(owner->graphdb->AsyncQuery(&context, request, owner->queue,
                                           static_cast<Call*>(this))) {}

  bool Advance(bool ok) override {
    if (finishing_) return true;
    const v1::QueryRows& rows = response_.rows();
    const bool read = rows.rows_size() == 1 && rows.rows(0).values_size() == 1 &&
                      rows.rows(0).values(0).string_value().size() == kValueBytes;
    right_answer = right_answer || read || rows.counters().properties_set() == 1;
    finishing_ = !ok || response_.last();
    if (finishing_) {
      reader_->Finish(&status, static_cast<Call*>(this));
    } else {
      reader_->Read(&response_, static_cast<Call*>(this));
    }
    return false;
  }

 private:
  const std::unique_ptr<grpc::ClientAsyncReader<v1::ClientResponse>> reader_;
  v1::ClientResponse response_;
  bool finishing_ = false;
};

v1::Value* AddEntry(const char* key, v1::MapValue* map) {
  v1::MapEntry* const entry = map->add_entries();
  entry->set_key(key);
  return entry->mutable_value();
}

template <typename Message>
void Identify(const Client& client, Message* message) {
  message->set_session(client.session);
  message->set_sequence(client.sequence);
}

std::unique_ptr<Call> EtcdPut(Client* client) {
  etcdserverpb::PutRequest request;
  request.set_key(absl::StrCat("item/", client->key));
  request.set_value(client->value);
  return std::make_unique<UnaryCall<etcdserverpb::PutResponse>>(
      client, *client->etcd, &etcdserverpb::KV::Stub::AsyncPut, request, nullptr);
}

std::unique_ptr<Call> EtcdRange(Client* client) {
  etcdserverpb::RangeRequest request;
  request.set_key(absl::StrCat("item/", client->key));
  return std::make_unique<UnaryCall<etcdserverpb::RangeResponse>>(
      client, *client->etcd, &etcdserverpb::KV::Stub::AsyncRange, request,
      [](const etcdserverpb::RangeResponse& response) {
        return response.kvs_size() == 1 && response.kvs(0).value().size() == kValueBytes;
      });
}

std::unique_ptr<Call> CreateNode(Client* client) {
  v1::CreateNodeRequest request;
  Identify(*client, request.mutable_options());
  request.mutable_node()->set_id(client->key);
  request.mutable_node()->add_labels("Item");
  AddEntry("value", request.mutable_node()->mutable_properties())->set_string_value(client->value);
  return std::make_unique<UnaryCall<v1::CreateNodeResponse>>(
      client, *client->graphdb, &v1::GraphService::Stub::AsyncCreateNode, request, nullptr);
}

std::unique_ptr<Call> Update(Client* client) {
  v1::UpdateRequest request;
  Identify(*client, request.mutable_options());
  request.mutable_node()->set_id(client->key);
  AddEntry("value", request.mutable_node()->mutable_set())->set_string_value(client->value);
  return std::make_unique<UnaryCall<v1::UpdateResponse>>(
      client, *client->graphdb, &v1::GraphService::Stub::AsyncUpdate, request, nullptr);
}

std::unique_ptr<Call> GetNode(Client* client) {
  v1::GetNodeRequest request;
  request.set_id(client->key);
  return std::make_unique<UnaryCall<v1::GetNodeResponse>>(
      client, *client->graphdb, &v1::GraphService::Stub::AsyncGetNode, request,
      [](const v1::GetNodeResponse& response) {
        const v1::MapValue& properties = response.node().properties();
        return properties.entries_size() == 1 &&
               properties.entries(0).value().string_value().size() == kValueBytes;
      });
}

std::unique_ptr<Call> Cypher(Client* client, bool write) {
  v1::ClientRequest request;
  v1::QueryRequest* const query = request.mutable_query();
  query->set_text(write ? kCypherWrite : kCypherRead);
  query->set_read_only(!write);
  AddEntry("id", query->mutable_parameters())->set_int_value(static_cast<int64_t>(client->key));
  if (write) {
    Identify(*client, &request);
    AddEntry("value", query->mutable_parameters())->set_string_value(client->value);
  }
  return std::make_unique<QueryCall>(client, request);
}

using Operation = std::function<std::unique_ptr<Call>(Client*)>;

std::map<std::string, Operation> Operations() {
  return {{"etcd-fill", EtcdPut},
          {"etcd-write", EtcdPut},
          {"etcd-read", EtcdRange},
          {"fill", CreateNode},
          {"write", Update},
          {"read", GetNode},
          {"cypher-write", [](Client* client) { return Cypher(client, true); }},
          {"cypher-read", [](Client* client) { return Cypher(client, false); }}};
}

class Load {
 public:
  explicit Load(const Options& options)
      : options_(options),
        operation_(Operations().at(options.operation)),
        fills_(options.operation.ends_with("fill")),
        random_(prod::Entropy64()),
        clients_(options.clients) {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    for (size_t i = 0; i < options.connections * options.addresses.size(); ++i) {
      const std::string& address = options.addresses[i % options.addresses.size()];
      const std::shared_ptr<grpc::Channel> channel =
          grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments);
      stubs_.push_back({v1::GraphService::NewStub(channel), etcdserverpb::KV::NewStub(channel)});
    }
    for (uint64_t number = 0; number < options.clients; ++number) {
      Client& client = clients_[number];
      client.queue = &queue_;
      client.number = number;
      client.session = random_.Next() | 1;
      client.value.assign(kValueBytes, 'v');
    }
  }

  int Run() {
    const Clock::time_point begin = Clock::now() + Seconds(options_.warmup_s);
    const Clock::time_point end = begin + Seconds(options_.duration_s);
    uint64_t running = 0;
    for (Client& client : clients_) running += Start(&client) ? 1 : 0;
    bool begun = fills_;
    bool ended = fills_;
    void* tag = nullptr;
    bool ok = false;
    while (running > 0 && queue_.Next(&tag, &ok)) {
      Call* const call = static_cast<Call*>(tag);
      if (!call->Advance(ok)) continue;
      const Clock::time_point now = Clock::now();
      if (now >= begin && !std::exchange(begun, true)) std::cout << "begin\n" << std::flush;
      if (now >= end && !std::exchange(ended, true)) PrintResult();
      if (fills_ || (begun && !ended)) Record(*call, now);
      if ((ended && !fills_) || !Start(call->client)) --running;
    }
    if (failed_ > 0) std::cerr << "point_load: " << failed_ << " failed: " << error_ << "\n";
    return fills_ && failed_ > 0 ? 1 : 0;
  }

 private:
  struct Stubs {
    std::unique_ptr<v1::GraphService::Stub> graphdb;
    std::unique_ptr<etcdserverpb::KV::Stub> etcd;
  };

  static Clock::duration Seconds(double seconds) {
    return std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
  }

  // Returns false if there is no key left to fill.
  bool Start(Client* client) {
    const uint64_t round =
        fills_ ? client->sequence : random_.Below(options_.keys / options_.clients);
    client->key = 1 + client->number + round * options_.clients;
    if (client->key > options_.keys) return false;
    const Stubs& stubs = stubs_[(client->number + ++client->sequence) % stubs_.size()];
    client->graphdb = stubs.graphdb.get();
    client->etcd = stubs.etcd.get();
    // Random letters, so that every write changes the value and storage cannot compress it away.
    for (size_t i = 0; i < kValueBytes; i += 8) {
      const uint64_t letters = (random_.Next() & 0x3f3f3f3f3f3f3f3f) | 0x4040404040404040;
      std::memcpy(&client->value[i], &letters, sizeof(letters));
    }
    client->call = operation_(client);
    return true;
  }

  void Record(const Call& call, Clock::time_point now) {
    if (call.status.ok() && call.right_answer) {
      latencies_.push_back(now - call.begin);
      return;
    }
    ++failed_;
    error_ = call.status.ok() ? "the response has the wrong content" : call.status.error_message();
  }

  double PercentileMs(size_t percent) const {
    if (latencies_.empty()) return 0;
    return std::chrono::duration<double, std::milli>(latencies_[latencies_.size() * percent / 100])
        .count();
  }

  void PrintResult() {
    std::sort(latencies_.begin(), latencies_.end());
    std::cout << absl::StrFormat(R"({"calls": %d, "failed": %d, "p50_ms": %f, "p99_ms": %f})",
                                 latencies_.size(), failed_, PercentileMs(50), PercentileMs(99))
              << "\n"
              << std::flush;
  }

  const Options options_;
  const Operation operation_;
  const bool fills_;
  Random random_;
  grpc::CompletionQueue queue_;
  std::vector<Stubs> stubs_;
  std::vector<Client> clients_;
  std::vector<Clock::duration> latencies_;
  uint64_t failed_ = 0;
  std::string error_;
};

}  // namespace
}  // namespace graphdb

int main(int argc, char** argv) {
  graphdb::Options options;
  CLI::App app("Measures point reads or writes of GraphDB or etcd.", "point_load");
  app.add_option("--address", options.addresses, "Client port of a node; repeatable")->required();
  app.add_option("--operation", options.operation)
      ->required()
      ->check(CLI::IsMember(graphdb::Operations()));
  app.add_option("--clients", options.clients, "Calls in flight")->check(CLI::Range(1, 1000));
  app.add_option("--connections", options.connections, "To each node")->check(CLI::Range(1, 1000));
  app.add_option("--keys", options.keys)->required()->check(CLI::Range(1000, 100'000'000));
  app.add_option("--warmup", options.warmup_s, "Seconds")->check(CLI::Range(0.0, 3600.0));
  app.add_option("--duration", options.duration_s, "Seconds")->check(CLI::Range(0.1, 3600.0));
  CLI11_PARSE(app, argc, argv);
  graphdb::prod::DisableDeadlockDetection();
  return graphdb::Load(options).Run();
}
