// RawMessage: a received gRPC message that has been neither decompressed nor parsed. Parsing can
// take fifty times the size of a message, so its size and its sender are checked first.
//
// Private to prod/rpc. Not synchronised.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/zero_copy_stream.h>
#include <google/protobuf/message_lite.h>
#include <grpcpp/support/byte_buffer.h>

#include <cstddef>
#include <optional>

#include "absl/functional/function_ref.h"
#include "absl/types/span.h"

namespace graphdb::prod {

class RawMessage {
 public:
  static constexpr size_t kExcerptBytesMax = 64u << 10;

  RawMessage() = default;
  explicit RawMessage(const grpc::ByteBuffer& buffer) : buffer_(buffer) {}

  bool IsCompressed() const;
  // Returns the size after decompression. It stops counting soon after `bytes_max`.
  size_t Size(size_t bytes_max);
  // The others require that the size has been checked. They fail for a malformed message.
  bool Parse(google::protobuf::MessageLite* out);
  // An upper estimate of the memory that Parse allocates for a message of this type.
  std::optional<size_t> ParsedBytes(const google::protobuf::Descriptor& type);
  // Keeps only the given top-level fields. It also fails if they exceed kExcerptBytesMax.
  std::optional<RawMessage> Excerpt(absl::Span<const int> fields);

 private:
  using Input = google::protobuf::io::ZeroCopyInputStream;

  bool Read(absl::FunctionRef<bool(Input*)> read);

  grpc::ByteBuffer buffer_;
};

grpc::ByteBuffer Serialize(const google::protobuf::MessageLite& message);

}  // namespace graphdb::prod
