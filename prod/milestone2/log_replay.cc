#include "prod/milestone2/log_replay.h"

#include <snappy.h>
#include <zlib.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"
#include "prod/milestone2/index_definitions.h"
#include "prod/milestone2/json_fields.h"
#include "prod/milestone2/messages.h"
#include "prod/terminal/plural.h"

namespace graphdb::milestone2 {
namespace {

constexpr size_t kOperationOffset = 8;  // after the sequence number
constexpr size_t kLengthOffset = 9;
constexpr size_t kHeaderBytes = 13;
constexpr size_t kTrailerBytes = 12;  // checksum and time
constexpr uint32_t kPayloadBytesMax = 64 << 20;
constexpr absl::string_view kEncryptedMark = "GWE1";

enum class Operation : uint8_t {
  kCreateNode = 0,
  kUpdateNode = 1,
  kDeleteNode = 2,
  kCreateEdge = 3,
  kUpdateEdge = 4,
  kDeleteEdge = 5,
  kCreatePropertyIndex = 6,
  kDropPropertyIndex = 7,
  kCreateVectorIndex = 8,
  kDropVectorIndex = 9,
};

struct Record {
  Operation operation = Operation::kCreateNode;
  std::string payload;
  const char* damage = nullptr;  // If set, nothing was consumed.
};

Record ReadRecord(Input& log, bool big_endian) {
  const auto load32 = [big_endian](absl::string_view bytes) {
    const uint32_t value = LoadFixed32(bytes.data());
    return big_endian ? __builtin_bswap32(value) : value;
  };
  const auto damaged = [](const char* damage) {
    return Record{Operation::kCreateNode, "", damage};
  };
  if (log.Peek(kHeaderBytes).size() < kHeaderBytes) return damaged("is incomplete");
  const uint32_t length = load32(log.Peek(kHeaderBytes).substr(kLengthOffset));
  // Zeros, as a crash can leave them, would pass as an empty payload with a right checksum.
  if (length == 0 || length > kPayloadBytesMax) return damaged("has an invalid length");
  const size_t size = kHeaderBytes + length + kTrailerBytes;
  const absl::string_view bytes = log.Peek(size);
  if (bytes.size() < size) return damaged("is incomplete");
  const absl::string_view payload = bytes.substr(kHeaderBytes, length);
  if (crc32(0, reinterpret_cast<const Bytef*>(payload.data()), length) !=
      load32(bytes.substr(kHeaderBytes + length))) {
    return damaged("fails its checksum");
  }
  Record record{static_cast<Operation>(bytes[kOperationOffset]), std::string(payload)};
  log.Take(size);
  return record;
}

absl::StatusOr<std::string> Unwrap(std::string payload, const LogSettings& settings) {
  if (settings.snappy) {
    std::string plain;
    // The check comes first, because Uncompress allocates whatever size the block claims.
    if (!snappy::IsValidCompressedBuffer(payload.data(), payload.size()) ||
        !snappy::Uncompress(payload.data(), payload.size(), &plain)) {
      return absl::DataLossError("the payload is not a valid Snappy block");
    }
    payload = std::move(plain);
  }
  if (!absl::StartsWith(payload, kEncryptedMark)) return payload;
  return Decrypt(payload.substr(kEncryptedMark.size()), settings.key);
}

absl::Status Apply(Operation operation, const nlohmann::json& json, SourceGraph* graph,
                   Report* report) {
  JsonFields fields(json);
  const Kind kind = operation < Operation::kCreateEdge ? Kind::kNode : Kind::kEdge;
  switch (operation) {
    case Operation::kCreateNode:
    case Operation::kCreateEdge:
    case Operation::kUpdateEdge: {
      SourceElement element = fields.Element(kind);
      GRAPHDB_RETURN_IF_ERROR(fields.status());
      if (operation == Operation::kUpdateEdge) return graph->ReplaceEdgeData(element);
      return graph->Create(std::move(element)).status();
    }
    case Operation::kUpdateNode: {
      const uint64_t id = fields.Unsigned("NodeID");
      const SourceProperties properties = fields.Properties();
      GRAPHDB_RETURN_IF_ERROR(fields.status());
      return graph->SetNodeProperties(id, properties);
    }
    case Operation::kDeleteNode:
    case Operation::kDeleteEdge: {
      const uint64_t id = fields.Unsigned("ID");
      GRAPHDB_RETURN_IF_ERROR(fields.status());
      return graph->Delete(kind, id);
    }
    case Operation::kCreatePropertyIndex:
      DefinePropertyIndex(json, report);
      return absl::OkStatus();
    case Operation::kDropPropertyIndex:
      DropPropertyIndex(json, report);
      return absl::OkStatus();
    case Operation::kCreateVectorIndex:
      DefineVectorIndex(json, report);
      return absl::OkStatus();
    case Operation::kDropVectorIndex:
      DropVectorIndex(json, report);
      return absl::OkStatus();
  }
  return absl::DataLossError(
      absl::StrCat("unknown operation ", static_cast<int>(operation), "; expected 0 to 9"));
}

absl::Status ApplyRecord(Record record, const LogSettings& settings, SourceGraph* graph,
                         Report* report) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::string text, Unwrap(std::move(record.payload), settings));
  const absl::StatusOr<nlohmann::json> json = ParseJson(text);
  GRAPHDB_RETURN_IF_ERROR(json.status());
  return Apply(record.operation, *json, graph, report);
}

}  // namespace

absl::Status ReplayLog(Input& log, const LogSettings& settings, SourceGraph* graph,
                       Report* report) {
  uint64_t records = 0;
  uint64_t offset = 0;
  while (!log.Peek(1).empty()) {
    Record record = ReadRecord(log, settings.snappy);
    if (record.damage != nullptr) {
      report->warnings.push_back(absl::StrCat(
          settings.name, ": the record at offset ", offset, " ", record.damage, "; the last ",
          log.Drain(), " bytes were not applied, and any writes in them are lost"));
      break;
    }
    const size_t size = kHeaderBytes + record.payload.size() + kTrailerBytes;
    const absl::Status applied = ApplyRecord(std::move(record), settings, graph, report);
    if (!applied.ok()) return At(absl::StrCat("record at offset ", offset), applied);
    ++records;
    offset += size;
  }
  report->sources.push_back(
      absl::StrCat(settings.name, ": ", terminal::Counted(records, "record"), " applied"));
  return log.status();
}

}  // namespace graphdb::milestone2
