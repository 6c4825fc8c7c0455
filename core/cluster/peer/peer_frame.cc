#include "core/cluster/peer/peer_frame.h"

#include <bit>
#include <utility>

#include "core/base/coding.h"

namespace graphdb::cluster {
namespace {

using Frame = v1::PeerMessage;
using Request = v1::RpcRequest;
using Response = v1::RpcResponse;

constexpr uint64_t NumberTag(int field) { return static_cast<uint64_t>(field) << 3; }
constexpr uint64_t BytesTag(int field) { return NumberTag(field) | 2; }

// A frame goes through both: to learn its size, and into as many bytes.
struct Counter {
  void Varint(uint64_t v) { size += static_cast<size_t>(std::bit_width(v | 1) + 6) / 7; }
  void Raw(absl::string_view bytes) { size += bytes.size(); }
  size_t size = 0;
};
struct Writer {
  void Varint(uint64_t v) {
    for (; v >= 0x80; v >>= 7) *at++ = static_cast<char>(v | 0x80);
    *at++ = static_cast<char>(v);
  }
  void Raw(absl::string_view bytes) { at += bytes.copy(at, bytes.size()); }
  char* at;
};

void WriteNumber(int field, uint64_t number, auto* out) {
  if (number == 0) return;
  out->Varint(NumberTag(field));
  out->Varint(number);
}

void WriteBytes(int field, absl::string_view bytes, auto* out) {
  if (bytes.empty()) return;
  out->Varint(BytesTag(field));
  out->Varint(bytes.size());
  out->Raw(bytes);
}

void Write(const RpcRequest& request, auto* out) {
  WriteNumber(Request::kIdFieldNumber, request.id, out);
  WriteNumber(Request::kGroupFieldNumber, request.group.value(), out);
  WriteBytes(Request::kBodyFieldNumber, request.body, out);
  WriteNumber(Request::kPassOnFieldNumber, request.pass_on, out);
  WriteNumber(Request::kNodeFieldNumber, request.node.value(), out);
  WriteNumber(Request::kTermFieldNumber, request.term.value(), out);
}

void Write(const RpcResponse& response, auto* out) {
  WriteNumber(Response::kIdFieldNumber, response.id, out);
  if (!response.status.ok()) {
    WriteNumber(Response::kCodeFieldNumber, static_cast<uint64_t>(response.status.code()), out);
    WriteBytes(Response::kMessageFieldNumber, response.status.message(), out);
  }
  WriteBytes(Response::kBodyFieldNumber, response.body, out);
}

void WriteNested(int field, const auto& message, auto* out) {
  Counter counter;
  Write(message, &counter);
  out->Varint(BytesTag(field));
  out->Varint(counter.size);
  Write(message, out);
}

void Write(const PeerFrame& frame, auto* out) {
  WriteBytes(Frame::kClusterIdFieldNumber, frame.cluster_id, out);
  WriteNumber(Frame::kStoreIdFieldNumber, frame.store.value(), out);
  if (frame.request) WriteNested(Frame::kRequestFieldNumber, *frame.request, out);
  if (frame.response) WriteNested(Frame::kResponseFieldNumber, *frame.response, out);
  WriteNumber(Frame::kDeclinesLeadershipFieldNumber, frame.declines_leadership, out);
  WriteNumber(Frame::kNewestVersionFieldNumber, frame.newest_version, out);
  for (const absl::string_view raft : frame.raft) WriteBytes(Frame::kRaftFieldNumber, raft, out);
}

struct Field {
  uint8_t tag = 0;      // all that are known here have one byte
  uint64_t number = 0;  // or the size of `bytes`
  absl::string_view bytes;
};

// Each Take says false of a field that it doesn't know.
bool Read(absl::string_view bytes, auto* message) {
  for (ByteReader in(bytes); !in.empty();) {
    Field field;
    if (!in.Fixed8(&field.tag) || !in.Varint64(&field.number)) return false;
    if (field.tag == BytesTag(field.tag >> 3) && !in.Raw(field.number, &field.bytes)) return false;
    if (!Take(field, message)) return false;
  }
  return true;
}

bool Take(const Field& field, RpcRequest* request) {
  switch (field.tag) {
    case NumberTag(Request::kIdFieldNumber):
      request->id = field.number;
      return true;
    case NumberTag(Request::kGroupFieldNumber):
      request->group = ShardId(static_cast<uint16_t>(field.number));
      return true;
    case BytesTag(Request::kBodyFieldNumber):
      request->body = std::string(field.bytes);
      return true;
    case NumberTag(Request::kPassOnFieldNumber):
      request->pass_on = field.number != 0;
      return true;
    case NumberTag(Request::kNodeFieldNumber):
      request->node = NodeId(static_cast<uint32_t>(field.number));
      return true;
    case NumberTag(Request::kTermFieldNumber):
      request->term = Term(field.number);
      return true;
    default:
      return false;
  }
}

bool Take(const Field& field, RpcResponse* response) {
  switch (field.tag) {
    case NumberTag(Response::kIdFieldNumber):
      response->id = field.number;
      return true;
    case BytesTag(Response::kBodyFieldNumber):
      response->body = std::string(field.bytes);
      return true;
    default:
      return false;
  }
}

bool Take(const Field& field, PeerFrame* frame) {
  const bool has_call = frame->request || frame->response;
  switch (field.tag) {
    case BytesTag(Frame::kClusterIdFieldNumber):
      frame->cluster_id = field.bytes;
      return true;
    case NumberTag(Frame::kStoreIdFieldNumber):
      frame->store = StoreId(field.number);
      return true;
    case NumberTag(Frame::kDeclinesLeadershipFieldNumber):
      frame->declines_leadership = field.number != 0;
      return true;
    case NumberTag(Frame::kNewestVersionFieldNumber):
      frame->newest_version = static_cast<uint32_t>(field.number);
      return true;
    case BytesTag(Frame::kRaftFieldNumber):
      frame->raft.push_back(field.bytes);
      return true;
    case BytesTag(Frame::kRequestFieldNumber):
      return !has_call && Read(field.bytes, &frame->request.emplace());
    case BytesTag(Frame::kResponseFieldNumber):
      return !has_call && Read(field.bytes, &frame->response.emplace());
    default:
      return false;
  }
}

}  // namespace

std::string EncodeFrame(const PeerFrame& frame) {
  Counter counter;
  Write(frame, &counter);
  std::string bytes(counter.size, '\0');
  Writer writer{bytes.data()};
  Write(frame, &writer);
  return bytes;
}

bool DecodeFrame(absl::string_view bytes, PeerFrame* frame) { return Read(bytes, frame); }

PeerFrame TakeFrame(v1::PeerMessage* message) {
  PeerFrame frame{.cluster_id = message->cluster_id(),
                  .store = StoreId(message->store_id()),
                  .declines_leadership = message->declines_leadership(),
                  .newest_version = message->newest_version()};
  frame.raft.assign(message->raft().begin(), message->raft().end());
  if (message->has_request()) {
    Request& request = *message->mutable_request();
    frame.request = {request.id(),
                     ShardId(static_cast<uint16_t>(request.group())),
                     std::move(*request.mutable_body()),
                     request.pass_on(),
                     NodeId(request.node()),
                     Term(request.term())};
  } else if (message->has_response()) {
    Response& response = *message->mutable_response();
    const absl::Status status(static_cast<absl::StatusCode>(response.code()), response.message());
    frame.response = {response.id(), status, std::move(*response.mutable_body())};
  }
  return frame;
}

}  // namespace graphdb::cluster
