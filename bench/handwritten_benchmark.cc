// Compares handwritten code with the library that could replace it. Code that is no longer clearly
// faster than its library should be deleted. Each argument is a size in bytes.
#include <sha2.h>

#include <cstdint>
#include <string>

#include "benchmark/benchmark.h"
#include "core/base/check.h"
#include "core/base/sha256.h"
#include "core/cluster/peer/peer_frame.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster {
namespace {

constexpr char kClusterId[] = "0123456789abcdef";
constexpr StoreId kStore(0x1234'5678'9abc'def0);
constexpr int kRaftMessagesPerFrame = 2;

std::string Payload(const benchmark::State& state) {
  std::string bytes(static_cast<size_t>(state.range(0)), 'x');
  return bytes;
}

// A snapshot is hashed line by line, and a backup in large parts.
void Sha256Handwritten(benchmark::State& state) {
  const std::string bytes = Payload(state);
  Sha256 hash;
  while (state.KeepRunning()) hash.Update(bytes);
  benchmark::DoNotOptimize(hash);
}
BENCHMARK(Sha256Handwritten)->Arg(200)->Arg(65536);

void Sha256Libmd(benchmark::State& state) {
  const std::string bytes = Payload(state);
  SHA2_CTX hash;
  SHA256Init(&hash);
  while (state.KeepRunning()) {
    SHA256Update(&hash, reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  }
}
BENCHMARK(Sha256Libmd)->Arg(200)->Arg(65536);

void FrameHandwritten(benchmark::State& state) {
  const std::string raft = Payload(state);
  while (state.KeepRunning()) {
    PeerFrame sent{.cluster_id = kClusterId, .store = kStore};
    for (int i = 0; i < kRaftMessagesPerFrame; ++i) sent.raft.push_back(raft);
    const std::string bytes = EncodeFrame(sent);
    PeerFrame received;
    GRAPHDB_CHECK(DecodeFrame(bytes, &received));
  }
}
BENCHMARK(FrameHandwritten)->Arg(64)->Arg(4096);

// Reusing both messages is the best case for protobuf.
void FrameProtobuf(benchmark::State& state) {
  const std::string raft = Payload(state);
  v1::PeerMessage sent;
  v1::PeerMessage received;
  while (state.KeepRunning()) {
    sent.Clear();
    sent.set_cluster_id(kClusterId);
    sent.set_store_id(kStore.value());
    for (int i = 0; i < kRaftMessagesPerFrame; ++i) sent.add_raft(raft);
    GRAPHDB_CHECK(received.ParseFromString(sent.SerializeAsString()));
  }
}
BENCHMARK(FrameProtobuf)->Arg(64)->Arg(4096);

}  // namespace
}  // namespace graphdb::cluster
