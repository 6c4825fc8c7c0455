#include "prod/milestone2/snapshot_forms.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "prod/milestone2/options.h"

namespace graphdb::milestone2 {
namespace {

constexpr size_t kHeadBytes = 4096;
constexpr size_t kTarMagicOffset = 257;
constexpr size_t kGsnpHeaderBytes = 9;
constexpr uint8_t kGsnpEncrypted = 1;

// One `{` is not enough: encrypted content starts with random bytes.
Form FormOfText(absl::string_view head) {
  head = absl::StripLeadingAsciiWhitespace(head);
  if (!absl::ConsumePrefix(&head, "{")) return Form::kUnknown;
  head = absl::StripLeadingAsciiWhitespace(head);
  if (absl::StartsWith(head, "\"r\"")) return Form::kGraphDb;
  if (!absl::StartsWith(head, "\"")) return Form::kUnknown;
  for (const char* member : {"\"Nodes\"", "\"Edges\"", "\"NodesByLabel\"", "\"EdgesByType\"",
                             "\"NextNodeID\"", "\"NextEdgeID\"", "\"Stats\""}) {
    if (absl::StrContains(head, member)) return Form::kJson;
  }
  return absl::StrContains(head, "\"gsnap\"") ? Form::kGraphDb : Form::kUnknown;
}

absl::StatusOr<std::unique_ptr<Input>> OpenGsnp(std::unique_ptr<Input> input, const Key& key) {
  const std::string header = input->Take(kGsnpHeaderBytes);
  ByteReader in(header);
  uint32_t magic = 0;
  uint32_t version = 0;
  uint8_t flags = 0;
  if (!in.Big32(&magic) || !in.Big32(&version) || !in.Fixed8(&flags)) {
    return absl::DataLossError("the GSNP header is truncated");
  }
  if (version != 1 || flags > kGsnpEncrypted) {
    return absl::InvalidArgumentError(
        absl::StrCat("GSNP version ", version, " with flags ", flags,
                     " is not supported; expected version 1 with flags 0 or 1"));
  }
  if (flags == kGsnpEncrypted) return Decrypt(std::move(input), key);
  return input;
}

}  // namespace

absl::Status MmapNotSupported() {
  return absl::InvalidArgumentError(
      "the binary snapshot format (snapshot.mmap, GMNP) is not supported, and a snapshot.json "
      "beside it may be outdated; have the original program write a JSON snapshot, then restore "
      "from a folder without snapshot.mmap");
}

absl::StatusOr<Form> FormOf(const std::string& file) {
  GRAPHDB_ASSIGN_OR_RETURN(std::unique_ptr<Input> input, OpenFile(file, Gzip::kDetect));
  const absl::string_view head = input->Peek(kHeadBytes);
  if (head.empty()) GRAPHDB_RETURN_IF_ERROR(input->status());
  if (absl::StartsWith(head, "GSNP")) return Form::kGsnp;
  if (absl::StartsWith(head, "GMNP")) return Form::kMmap;
  // Only GraphDB writes zstd: a data frame or a skippable frame.
  if (absl::StartsWith(head, "\x28\xb5\x2f\xfd") || absl::StartsWith(head, "\x50\x2a\x4d\x18")) {
    return Form::kGraphDb;
  }
  const bool tar = absl::StartsWith(absl::ClippedSubstr(head, kTarMagicOffset), "ustar");
  const Form text = FormOfText(AsUtf8(std::move(input))->Peek(kHeadBytes));
  return tar && text == Form::kUnknown ? Form::kArchive : text;
}

absl::StatusOr<std::unique_ptr<Input>> OpenSnapshotJson(const std::string& file, const Key& key) {
  GRAPHDB_ASSIGN_OR_RETURN(const Form form, FormOf(file));
  GRAPHDB_ASSIGN_OR_RETURN(std::unique_ptr<Input> input, OpenFile(file, Gzip::kDetect));
  switch (form) {
    case Form::kJson:
      return AsUtf8(std::move(input));
    case Form::kGsnp:
      return OpenGsnp(std::move(input), key);
    case Form::kMmap:
      return MmapNotSupported();
    case Form::kArchive:
    case Form::kGraphDb:
      return absl::InvalidArgumentError(
          "this is an archive or a GraphDB snapshot; give the file itself to --snapshot");
    case Form::kUnknown:
      break;
  }
  if (input->Peek(1).empty()) return absl::DataLossError("the file is empty");
  if (key.has_value()) return Decrypt(std::move(input), key);
  return absl::DataLossError(
      absl::StrCat("the file does not start like a snapshot: it is damaged or encrypted; if it is "
                   "encrypted, give the key with ",
                   kKeyFileFlag, " FILE"));
}

}  // namespace graphdb::milestone2
