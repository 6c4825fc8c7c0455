#include "core/client/wire.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <cstdint>
#include <limits>

static_assert(GOOGLE_PROTOBUF_VERSION / 1000 == 3021,
              "WireFormatLite is internal to protobuf 3.21; review its use for another version");

namespace graphdb::client {

bool DecodeResponse(absl::string_view bytes, v1::ClientResponse* response) {
  if (bytes.size() > static_cast<size_t>(std::numeric_limits<int>::max())) return false;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const uint8_t*>(bytes.data()),
                                            static_cast<int>(bytes.size()));
  in.SetRecursionLimit(kMessageDepthMax);
  return response->ParseFromCodedStream(&in) && in.ConsumedEntireMessage();
}

bool IsLastResponse(absl::string_view bytes) {
  using google::protobuf::internal::WireFormatLite;
  if (bytes.size() > static_cast<size_t>(std::numeric_limits<int>::max())) return false;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const uint8_t*>(bytes.data()),
                                            static_cast<int>(bytes.size()));
  const uint32_t last_tag = WireFormatLite::MakeTag(v1::ClientResponse::kLastFieldNumber,
                                                    WireFormatLite::WIRETYPE_VARINT);
  for (uint32_t tag = in.ReadTag(); tag != 0; tag = in.ReadTag()) {
    uint32_t value = 0;
    if (tag == last_tag) return in.ReadVarint32(&value) && value != 0;
    if (!WireFormatLite::SkipField(&in, tag)) return false;
  }
  return false;
}

}  // namespace graphdb::client
