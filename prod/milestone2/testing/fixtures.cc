#include "prod/milestone2/testing/fixtures.h"

#include <archive.h>
#include <archive_entry.h>
#include <openssl/evp.h>
#include <snappy.h>
#include <zlib.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/sha256.h"
#include "core/base/status_macros.h"
#include "core/snapshot/snapshot_reader.h"
#include "prod/milestone2/convert.h"

namespace graphdb::milestone2::fixtures {
namespace {

unsigned char* Raw(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

// The elements start with {"ID":N, as NodeJson and EdgeJson write them.
std::string MapById(const std::vector<std::string>& elements) {
  std::string members;
  for (const std::string& element : elements) {
    absl::StrAppend(&members, members.empty() ? "\"" : ",\"",
                    element.substr(6, element.find(',') - 6), "\":", element);
  }
  return "{" + members + "}";
}

class Collector : public snapshot::SnapshotSink {
 public:
  explicit Collector(Result* result) : result_(*result) {}
  absl::Status OnNode(const graph::Node& node, Timestamp) override {
    result_.nodes[node.id.value()] = node;
    return absl::OkStatus();
  }
  absl::Status OnRelationship(const graph::Relationship& edge, Timestamp) override {
    result_.edges[edge.id.value()] = edge;
    return absl::OkStatus();
  }

 private:
  Result& result_;
};

}  // namespace

std::string Bytes32(uint32_t value) { return Bytes64(value).substr(0, 4); }

std::string Bytes64(uint64_t value) {
  std::string bytes;
  PutFixed64(&bytes, value);
  return bytes;
}

std::string Property(const std::string& key, int tag, const std::string& data) {
  return absl::StrCat("\"", key, R"(":{"Type":)", tag, R"(,"Data":")", absl::Base64Escape(data),
                      "\"}");
}

std::string NodeJson(uint64_t id, const std::string& properties, const std::string& more) {
  return absl::StrCat(R"({"ID":)", id, R"(,"Properties":{)", properties, "}", more, "}");
}

std::string EdgeJson(uint64_t id, std::pair<uint64_t, uint64_t> ends, const std::string& more) {
  return absl::StrCat(R"({"ID":)", id, R"(,"FromNodeID":)", ends.first, R"(,"ToNodeID":)",
                      ends.second, more, "}");
}

std::string SnapshotJson(const std::vector<std::string>& nodes,
                         const std::vector<std::string>& edges, const std::string& more) {
  return absl::StrCat(R"({"Nodes":)", MapById(nodes), R"(,"Edges":)", MapById(edges), more, "}");
}

std::string LogRecord(int operation, const std::string& payload, bool snappy) {
  std::string stored = payload;
  if (snappy) snappy::Compress(payload.data(), payload.size(), &stored);
  const auto put32 = snappy ? PutBig32 : PutFixed32;
  std::string record;
  (snappy ? PutBig64 : PutFixed64)(&record, 1);
  record.push_back(static_cast<char>(operation));
  put32(&record, stored.size());
  record += stored;
  put32(&record, crc32(0, Raw(stored), stored.size()));
  return record + Bytes64(0);
}

std::string Encrypt(const std::string& plain) {
  std::string key = absl::HexStringToBytes(kKeyHex);
  std::string nonce = "{\"nonce-1234";  // Starts like JSON, as a random one may.
  std::string text = plain;
  std::string tag(16, '\0');
  int count = 0;
  EVP_CIPHER_CTX* const cipher = EVP_CIPHER_CTX_new();
  GRAPHDB_CHECK(EVP_EncryptInit_ex(cipher, EVP_aes_256_gcm(), nullptr, Raw(key), Raw(nonce)) &&
                EVP_EncryptUpdate(cipher, Raw(text), &count, Raw(text), text.size()) &&
                EVP_EncryptFinal_ex(cipher, Raw(tag), &count) &&
                EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, 16, Raw(tag)));
  EVP_CIPHER_CTX_free(cipher);
  return nonce + text + tag;
}

std::string Gzip(const std::string& plain) {
  constexpr int kGzipWindowBits = 16 + MAX_WBITS;
  z_stream stream{};
  GRAPHDB_CHECK_EQ(deflateInit2(&stream, 6, Z_DEFLATED, kGzipWindowBits, 8, 0), Z_OK);
  std::string in = plain;
  std::string out(deflateBound(&stream, in.size()), '\0');
  stream.next_in = Raw(in);
  stream.avail_in = in.size();
  stream.next_out = Raw(out);
  stream.avail_out = out.size();
  GRAPHDB_CHECK_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

std::string Manifest(const Files& files, const std::string& mode) {
  std::string list;
  for (const auto& [name, content] : files) {
    absl::StrAppend(&list, list.empty() ? "" : ",", R"({"path":")", name, R"(","size_bytes":)",
                    content.size(), R"(,"sha256":")", Sha256Of(content).ToHex(), "\"}");
  }
  return absl::StrCat(R"({"manifest_version":1,"snapshot_mode":")", mode, R"(","files":[)", list,
                      "]}");
}

std::string Tar(const Files& files) {
  std::string out(1 << 20, '\0');
  size_t used = 0;
  archive* const writer = archive_write_new();
  archive_write_set_format_pax_restricted(writer);
  archive_write_open_memory(writer, out.data(), out.size(), &used);
  for (const auto& [name, content] : files) {
    archive_entry* const entry = archive_entry_new();
    archive_entry_set_pathname(entry, name.c_str());
    archive_entry_set_mode(entry, AE_IFREG | 0600);
    archive_entry_set_size(entry, content.size());
    GRAPHDB_CHECK_EQ(archive_write_header(writer, entry), ARCHIVE_OK);
    archive_write_data(writer, content.data(), content.size());
    archive_entry_free(entry);
  }
  GRAPHDB_CHECK_EQ(archive_write_free(writer), ARCHIVE_OK);
  return out.substr(0, used);
}

std::string Write(const std::string& path, const std::string& content) {
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  std::ofstream(path, std::ios::binary) << content;
  return path;
}

std::string Read(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

absl::StatusOr<Result> ConvertAndRead(const std::string& path, const Options& options) {
  if (!IsMilestone2Data(path, options)) return absl::UnknownError("not recognized");
  GRAPHDB_ASSIGN_OR_RETURN(const Converted converted, Convert(path, options));
  Result result;
  result.report = converted.report;
  result.file = Read(converted.snapshot_file);
  Collector collector(&result);
  snapshot::SnapshotReader reader(&collector);
  GRAPHDB_RETURN_IF_ERROR(reader.Feed(result.file));
  GRAPHDB_ASSIGN_OR_RETURN(const snapshot::SnapshotSummary summary, reader.Finish());
  result.header = summary.header;
  return result;
}

Options AllowingEverything() {
  Options options;
  options.drop_dangling_edges = options.drop_invalid_names = options.merge_tenants = true;
  return options;
}

}  // namespace graphdb::milestone2::fixtures
