// Any bytes as a Bolt message: they are refused with a message, or what was decoded is encoded to
// bytes that decode to the same.
#include <cstdint>

#include "core/base/check.h"
#include "core/bolt/packstream.h"

namespace {

std::string Encode(const graphdb::bolt::Message& message, graphdb::bolt::Dialect dialect) {
  graphdb::bolt::Packer packer(dialect);
  packer.Structure(message.tag, message.fields.size());
  for (const graphdb::v1::Value& field : message.fields) packer.Value(field);
  return packer.bytes();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto message = graphdb::bolt::DecodeRequest({reinterpret_cast<const char*>(data), size});
  GRAPHDB_CHECK(message.ok() || !message.status().message().empty());
  if (!message.ok()) return 0;
  for (const bool utc : {true, false}) {
    const std::string bytes = Encode(*message, {.utc = utc});
    const auto again = graphdb::bolt::Decode(bytes);
    GRAPHDB_CHECK(again.ok()) << again.status();
    GRAPHDB_CHECK(Encode(*again, {.utc = utc}) == bytes);
  }
  return 0;
}
