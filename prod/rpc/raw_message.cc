#include "prod/rpc/raw_message.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/wire_format_lite.h>
#include <grpcpp/support/proto_buffer_reader.h>
#include <zlib.h>

#include <string>

#include "absl/algorithm/container.h"

static_assert(GOOGLE_PROTOBUF_VERSION / 1000 == 3021,
              "WireFormatLite is internal to protobuf 3.21; review its use for another version");

namespace graphdb::prod {
namespace {

namespace io = google::protobuf::io;
using google::protobuf::internal::WireFormatLite;

// Decompresses gzip or deflate. Protobuf's GzipInputStream takes any end of its input for the end
// of the data, so it would accept a request that has lost its last fields.
class Inflater final : public io::CopyingInputStream {
 public:
  explicit Inflater(io::ZeroCopyInputStream* input)
      : input_(input), code_(inflateInit2(&stream_, MAX_WBITS + kDetectHeader)) {}
  ~Inflater() override { inflateEnd(&stream_); }
  Inflater(const Inflater&) = delete;
  Inflater& operator=(const Inflater&) = delete;

  int Read(void* buffer, int size) override {
    const auto room = static_cast<uInt>(size);
    stream_.next_out = static_cast<Bytef*>(buffer);
    stream_.avail_out = room;
    while (code_ == Z_OK && stream_.avail_out == room) {
      Refill();
      code_ = inflate(&stream_, Z_NO_FLUSH);
    }
    return code_ == Z_OK || code_ == Z_STREAM_END ? static_cast<int>(room - stream_.avail_out) : -1;
  }

  // Whether the checksum has been verified and nothing follows it.
  bool IsComplete() { return code_ == Z_STREAM_END && !Refill(); }

 private:
  static constexpr int kDetectHeader = 32;

  // Returns whether any input is left.
  bool Refill() {
    const void* data = nullptr;
    int bytes = 0;
    while (stream_.avail_in == 0 && input_->Next(&data, &bytes)) {
      stream_.next_in = static_cast<Bytef*>(const_cast<void*>(data));
      stream_.avail_in = static_cast<uInt>(bytes);
    }
    return stream_.avail_in > 0;
  }

  io::ZeroCopyInputStream* const input_;
  z_stream stream_{};
  int code_;
};

bool CopyFields(io::CodedInputStream& in, absl::Span<const int> fields,
                io::CodedOutputStream& out) {
  for (uint32_t tag = in.ReadTag(); tag != 0; tag = in.ReadTag()) {
    const WireFormatLite::WireType type = WireFormatLite::GetTagWireType(tag);
    const bool has_bytes = type == WireFormatLite::WIRETYPE_LENGTH_DELIMITED;
    if (!absl::c_linear_search(fields, WireFormatLite::GetTagFieldNumber(tag)) ||
        (!has_bytes && type != WireFormatLite::WIRETYPE_VARINT)) {
      if (!WireFormatLite::SkipField(&in, tag)) return false;
      continue;
    }
    uint64_t number = 0;
    std::string bytes;
    if (!in.ReadVarint64(&number)) return false;
    if (has_bytes && (number > RawMessage::kExcerptBytesMax ||
                      !in.ReadString(&bytes, static_cast<int>(number)))) {
      return false;
    }
    out.WriteTag(tag);
    out.WriteVarint64(number);
    out.WriteString(bytes);
    if (static_cast<size_t>(out.ByteCount()) > RawMessage::kExcerptBytesMax) return false;
  }
  return in.ConsumedEntireMessage();
}

// Adds the estimate for the fields up to the current limit of `in`.
// NOLINTNEXTLINE(misc-no-recursion): the stream limits the depth.
bool AddParsedBytes(io::CodedInputStream& in, const google::protobuf::Descriptor& type,
                    size_t* bytes) {
  using Field = google::protobuf::FieldDescriptor;
  constexpr size_t kNumberBytes = 16;
  constexpr size_t kHolderBytes = 48;  // of a string or a message
  for (uint32_t tag = in.ReadTag(); tag != 0; tag = in.ReadTag()) {
    const WireFormatLite::WireType wire = WireFormatLite::GetTagWireType(tag);
    if (wire != WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
      *bytes += kNumberBytes;
      if (wire == WireFormatLite::WIRETYPE_START_GROUP || !WireFormatLite::SkipField(&in, tag))
        return false;
      continue;
    }
    int length = 0;
    if (!in.ReadVarintSizeAsInt(&length)) return false;
    *bytes += kHolderBytes;
    const Field* const field = type.FindFieldByNumber(WireFormatLite::GetTagFieldNumber(tag));
    if (field != nullptr && field->type() == Field::TYPE_MESSAGE) {
      const auto [limit, depth_left] = in.IncrementRecursionDepthAndPushLimit(length);
      if (depth_left < 0 || !AddParsedBytes(in, *field->message_type(), bytes) ||
          !in.DecrementRecursionDepthAndPopLimit(limit)) {
        return false;
      }
      continue;
    }
    const bool expands =
        field != nullptr && field->is_packable() && field->type() != Field::TYPE_DOUBLE;
    *bytes += static_cast<size_t>(length) * (expands ? sizeof(uint64_t) : 1);
    if (!in.Skip(length)) return false;
  }
  return true;
}

}  // namespace

// The C++ class is only a pointer to the C structure, as gRPC asserts, but it hides this field.
bool RawMessage::IsCompressed() const {
  static_assert(sizeof(grpc::ByteBuffer) == sizeof(grpc_byte_buffer*));
  const grpc_byte_buffer* const buffer = *reinterpret_cast<grpc_byte_buffer* const*>(&buffer_);
  return buffer != nullptr && buffer->data.raw.compression != GRPC_COMPRESS_NONE;
}

bool RawMessage::Read(absl::FunctionRef<bool(Input*)> read) {
  grpc::ProtoBufferReader reader(&buffer_);
  if (!reader.status().ok()) return false;
  if (!IsCompressed()) return read(&reader);
  Inflater inflater(&reader);
  io::CopyingInputStreamAdaptor inflated(&inflater);
  return read(&inflated) && inflater.IsComplete();
}

size_t RawMessage::Size(size_t bytes_max) {
  if (!IsCompressed()) return buffer_.Length();
  size_t total = 0;
  Read([&](Input* input) {
    const void* data = nullptr;
    int bytes = 0;
    while (total <= bytes_max && input->Next(&data, &bytes)) total += static_cast<size_t>(bytes);
    return true;
  });
  return total;
}

bool RawMessage::Parse(google::protobuf::MessageLite* out) {
  return Read([out](Input* input) { return out->ParseFromZeroCopyStream(input); });
}

std::optional<size_t> RawMessage::ParsedBytes(const google::protobuf::Descriptor& type) {
  size_t bytes = 0;
  const bool whole = Read([&](Input* input) {
    io::CodedInputStream in(input);
    return AddParsedBytes(in, type, &bytes) && in.ConsumedEntireMessage();
  });
  return whole ? std::optional(bytes) : std::nullopt;
}

std::optional<RawMessage> RawMessage::Excerpt(absl::Span<const int> fields) {
  std::string bytes;
  const bool copied = Read([&](Input* input) {
    io::CodedInputStream in(input);
    io::StringOutputStream output(&bytes);
    io::CodedOutputStream out(&output);
    return CopyFields(in, fields, out);
  });
  if (!copied) return std::nullopt;
  const grpc::Slice slice(bytes);
  return RawMessage(grpc::ByteBuffer(&slice, 1));
}

grpc::ByteBuffer Serialize(const google::protobuf::MessageLite& message) {
  grpc_slice bytes = grpc_slice_malloc(message.ByteSizeLong());
  message.SerializeWithCachedSizesToArray(GRPC_SLICE_START_PTR(bytes));
  const grpc::Slice slice(bytes, grpc::Slice::STEAL_REF);
  return grpc::ByteBuffer(&slice, 1);
}

}  // namespace graphdb::prod
