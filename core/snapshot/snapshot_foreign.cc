#include "core/snapshot/snapshot_foreign.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace graphdb::snapshot {
namespace {

constexpr size_t kExaminedBytes = 4096;

struct Signature {
  size_t offset;
  absl::string_view bytes;
  const char* kind;
  const char* remedy;
};

template <size_t kSize>
constexpr absl::string_view Bytes(const char (&literal)[kSize]) {
  return {literal, kSize - 1};
}

constexpr char kFromUtf16[] = "convert it with 'iconv -f UTF-16 -t UTF-8'";
constexpr char kFromUtf32[] = "convert it with 'iconv -f UTF-32 -t UTF-8'";
constexpr char kDecompress[] = "decompress it first";
constexpr char kExtract[] = "extract the snapshot from it first";

constexpr Signature kSignatures[] = {
    {0, Bytes("\xff\xfe\0\0"), "encoded as UTF-32", kFromUtf32},
    {0, Bytes("\0\0\xfe\xff"), "encoded as UTF-32", kFromUtf32},
    {0, Bytes("\xff\xfe"), "encoded as UTF-16", kFromUtf16},
    {0, Bytes("\xfe\xff"), "encoded as UTF-16", kFromUtf16},
    {0, Bytes("{\0\"\0"), "encoded as UTF-16", "convert it with 'iconv -f UTF-16LE -t UTF-8'"},
    {0, Bytes("\0{\0\""), "encoded as UTF-16", "convert it with 'iconv -f UTF-16BE -t UTF-8'"},
    {0, Bytes("\x1f\x8b"), "still compressed with gzip", kDecompress},
    {0, Bytes("\x28\xb5\x2f\xfd"), "still compressed with zstd", kDecompress},
    {0, Bytes("BZh"), "compressed with bzip2", kDecompress},
    {0, Bytes("\3757zXZ"), "compressed with xz", kDecompress},
    {0, Bytes("\x04\x22\x4d\x18"), "compressed with lz4", kDecompress},
    {0, Bytes("PK\x03\x04"), "a zip archive", kExtract},
    {0, Bytes("7z\xbc\xaf"), "a 7z archive", kExtract},
    {257, Bytes("ustar"), "a tar archive", kExtract},
};

bool IsBinary(char c) { return absl::ascii_iscntrl(c) && !absl::ascii_isspace(c); }

}  // namespace

std::string DescribeForeignFile(absl::string_view first_line) {
  const absl::string_view head = first_line.substr(0, kExaminedBytes);
  for (const Signature& signature : kSignatures) {
    if (absl::StartsWith(absl::ClippedSubstr(head, signature.offset), signature.bytes)) {
      return absl::StrCat("the file is ", signature.kind, "; ", signature.remedy);
    }
  }
  if (std::any_of(head.begin(), head.end(), IsBinary)) {
    return "the file contains binary data; expected a snapshot, which is UTF-8 text";
  }
  if (absl::StrContains(head, "}\r{")) {
    return "the lines end in CR alone; convert them with \"tr '\\r' '\\n'\"";
  }
  const absl::string_view text = absl::StripAsciiWhitespace(head);
  if (text == "{" || absl::StartsWith(text, "[")) {
    return "the file is an indented JSON document or a JSON array; expected a snapshot as it was "
           "written, with one JSON object on each line";
  }
  return "";
}

}  // namespace graphdb::snapshot
