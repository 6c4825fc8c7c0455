#include "sim/procedures/standard/file_trials.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "core/env/random.h"
#include "core/snapshot/snapshot_chain.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/snapshot/verify.h"
#include "core/storage/element_keys.h"

namespace graphdb::sim {
namespace {

using snapshot::SnapshotHeader;
using snapshot::SnapshotSummary;
using Lines = std::vector<std::string>;

constexpr size_t kIdDigits = 32;
constexpr uint64_t kPieceBytesMax = 300;
// Ids this far apart do not share a word of the verifier's sets.
constexpr uint64_t kIdsApart = 1000;

absl::Status Wrong(absl::string_view what, const absl::Status& status = {}) {
  return absl::InternalError(absl::StrCat(what, ": ", status.ToString()));
}

absl::StatusOr<SnapshotSummary> Verify(const std::string& bytes, size_t id_words_max = 64,
                                       uint64_t piece_bytes = ~uint64_t{0}) {
  return snapshot::VerifySnapshot(
      [&](uint64_t offset, uint64_t bytes_max) -> absl::StatusOr<std::string> {
        return bytes.substr(offset, std::min(bytes_max, piece_bytes));
      },
      id_words_max);
}

absl::Status ExpectRefusal(absl::string_view what, const absl::Status& status,
                           absl::string_view words) {
  if (absl::IsDataLoss(status) && absl::StrContains(status.message(), words)) return {};
  return Wrong(absl::StrCat(what, " is not refused with \"", words, "\""), status);
}

// Writes decoded elements, whereas a node writes stored records.
class CopyingSink final : public snapshot::SnapshotSink {
 public:
  absl::Status OnHeader(const SnapshotHeader& header) override {
    writer.emplace(header);
    return absl::OkStatus();
  }
  absl::Status OnRecord(const snapshot::SnapshotRecord& record) override {
    return record.deleted ? writer->Add(record) : SnapshotSink::OnRecord(record);
  }
  absl::Status OnNode(const graph::Node& node, Timestamp ts) override {
    return writer->Add(node, ts);
  }
  absl::Status OnRelationship(const graph::Relationship& relationship, Timestamp ts) override {
    return writer->Add(relationship, ts);
  }

  std::optional<snapshot::SnapshotWriter> writer;
};

// The general parser of lines, which the reader uses only if its fast one declines.
absl::Status TryLines(const MigrationFile& file) {
  MigrationFile parsed;
  for (const absl::string_view text : absl::StrSplit(file.bytes, '\n', absl::SkipEmpty())) {
    GRAPHDB_ASSIGN_OR_RETURN(const snapshot::SnapshotLine line, snapshot::ParseLine(text));
    if (const auto* const node = std::get_if<snapshot::NodeLine>(&line)) {
      parsed.versions.push_back({node->node, node->ts, node->deleted});
    } else if (const auto* const edge = std::get_if<snapshot::EdgeLine>(&line)) {
      parsed.versions.push_back({edge->relationship, edge->ts, edge->deleted});
    }
  }
  std::stable_sort(parsed.versions.begin(), parsed.versions.end(),
                   [](const auto& a, const auto& b) { return a.ts < b.ts; });
  const std::string difference =
      Difference(Applied({}, parsed, file.to), Applied({}, file, file.to));
  return difference.empty() ? absl::OkStatus() : Wrong("the two parsers disagree: " + difference);
}

absl::StatusOr<SnapshotHeader> TryRoundTrip(const MigrationFile& file, Random& random) {
  CopyingSink sink;
  snapshot::SnapshotReader reader(&sink);
  GRAPHDB_RETURN_IF_ERROR(reader.Feed(file.bytes));
  GRAPHDB_ASSIGN_OR_RETURN(const SnapshotSummary summary, reader.Finish());
  sink.writer->Finish();
  if (sink.writer->TakeOutput() != file.bytes) return Wrong("a copy of the file has other bytes");
  const auto lines = static_cast<uint64_t>(std::count(file.bytes.begin(), file.bytes.end(), '\n'));
  const auto tombstones = std::count_if(file.versions.begin(), file.versions.end(),
                                        [](const auto& version) { return version.deleted; });
  if (summary.bytes != file.bytes.size() || summary.lines != lines ||
      summary.tombstones != static_cast<uint64_t>(tombstones)) {
    return Wrong("the summary miscounts the bytes, lines or tombstones");
  }
  std::string edited = "\xef\xbb\xbf" + absl::StrReplaceAll(file.bytes, {{"\n", " \t\r\n\n"}});
  edited.resize(edited.size() - 2);
  const size_t id_words_max = 1 + random.Below(4);
  const auto again = Verify(edited, id_words_max, 1 + random.Below(kPieceBytesMax));
  if (!again.ok() || again->file_sha256 != summary.file_sha256) {
    return Wrong("the file is not the same with other line endings", again.status());
  }
  return summary.header;
}

// The elements of a small file.
struct Excerpt {
  std::vector<uint64_t> nodes = {1, kIdsApart};
  std::vector<graph::Relationship> relationships = {
      {RelationshipId(kIdsApart), "A", ElementId(1), ElementId(kIdsApart), {}},
      {RelationshipId(1), "B", ElementId(1), ElementId(1), {}}};
};

absl::StatusOr<std::string> Write(const SnapshotHeader& header, const Excerpt& excerpt) {
  std::map<std::string, graph::Node> nodes;
  for (const uint64_t id : excerpt.nodes) nodes[storage::NodeKey(ElementId(id))].id = ElementId(id);
  std::map<std::string, graph::Relationship> relationships;
  for (const graph::Relationship& one : excerpt.relationships) {
    relationships[storage::OutKey(one)] = one;
  }
  snapshot::SnapshotWriter writer(header);
  for (const auto& [key, node] : nodes) GRAPHDB_RETURN_IF_ERROR(writer.Add(node, header.to_seq));
  for (const auto& [key, one] : relationships) {
    GRAPHDB_RETURN_IF_ERROR(writer.Add(one, header.to_seq));
  }
  writer.Finish();
  return writer.TakeOutput();
}

absl::Status TryReferences(const SnapshotHeader& header) {
  Excerpt without_end;
  without_end.nodes = {1, 2 * kIdsApart};
  Excerpt without_start;
  without_start.relationships[0].start = ElementId(2);
  Excerpt repeated;
  repeated.relationships.push_back(repeated.relationships[1]);
  repeated.relationships.back().type = "C";
  for (const auto& [excerpt, words] : {std::pair(without_end, "attached to node 1000;"),
                                       std::pair(without_start, "attached to node 2;"),
                                       std::pair(repeated, "relationship 1 is there twice")}) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string bytes, Write(header, excerpt));
    for (const size_t id_words_max : {size_t{1}, size_t{64}}) {
      const absl::Status status = Verify(bytes, id_words_max).status();
      if (header.delta) {
        GRAPHDB_RETURN_IF_ERROR(status);
        continue;
      }
      GRAPHDB_RETURN_IF_ERROR(ExpectRefusal("a wrong reference", status, words));
      GRAPHDB_RETURN_IF_ERROR(ExpectRefusal("a wrong reference", status, "line "));
    }
  }
  return absl::OkStatus();
}

absl::Status ReadLines(const Lines& lines) {
  return Verify(absl::StrJoin(lines, "\n") + "\n").status();
}

// Every number and checksum of a line that closes something is verified at that line.
absl::Status TryChangedFields(const Lines& lines, size_t number) {
  const std::string& line = lines[number];
  size_t digit = std::string::npos;  // the last one of the present value
  for (size_t at = 0; at < line.size(); ++at) {
    if (absl::ascii_isdigit(line[at])) digit = at;
    if (line[at] == ':') digit = std::string::npos;
    if ((line[at] != ',' && line[at] != '}') || digit == std::string::npos) continue;
    Lines changed = lines;
    char& value = changed[number][std::exchange(digit, std::string::npos)];
    value = value == '1' ? '2' : '1';
    GRAPHDB_RETURN_IF_ERROR(ExpectRefusal("the line " + changed[number], ReadLines(changed),
                                          absl::StrCat("line ", number + 1, ": ")));
  }
  return absl::OkStatus();
}

absl::Status TryDamage(const std::string& bytes, Random& random) {
  const Lines lines = absl::StrSplit(bytes, '\n', absl::SkipEmpty());
  for (size_t number = 0; number < lines.size(); ++number) {
    const auto at = static_cast<int64_t>(number);
    const bool record = absl::StrContains(lines[number], "\"v\":[");
    if (number != 0 && !record) GRAPHDB_RETURN_IF_ERROR(TryChangedFields(lines, number));
    Lines changed = lines;
    std::string words = absl::StrCat("line ", number + 1, ": ");
    const uint64_t damage = random.Below(3);
    if (damage == 0) {
      changed.erase(changed.begin() + at);
      if (record) words = "field 'n'";
    } else if (damage == 1) {
      changed.insert(changed.begin() + at, lines[number]);
      words = record ? "expected" : absl::StrCat("line ", number + 2, ": ");
    } else {
      changed.resize(number);
      words = "cut short";
    }
    GRAPHDB_RETURN_IF_ERROR(ExpectRefusal(absl::StrCat("damage ", damage, " at line ", number + 1),
                                          ReadLines(changed), words));
  }
  return absl::OkStatus();
}

absl::Status TryForeignFiles(const std::string& bytes) {
  const std::pair<std::string, const char*> files[] = {
      {"\xff\xfe" + bytes, "UTF-16"},
      {"\x1f\x8b", "gzip"},
      {std::string(257, 'x') + "ustar", "tar archive"},
      {"a\x01\n", "binary data"},
      {absl::StrReplaceAll(bytes, {{"\n", "\r"}}), "CR alone"},
      {"{\n", "indented JSON"},
      {"[" + bytes, "JSON array"}};
  for (const auto& [file, words] : files) {
    GRAPHDB_RETURN_IF_ERROR(ExpectRefusal("a file of another kind", Verify(file).status(), words));
  }
  return absl::OkStatus();
}

absl::Status TryHistoryAndUsers(const SnapshotHeader& header) {
  using Role = graph::UserRecord::Role;
  SnapshotHeader forked = header;
  forked.history = {std::string(kIdDigits, 'b'), snapshot::HistoryId(header), Timestamp(1)};
  forked.users = {
      {"ada", Role::kAdmin, ""}, {"bob", Role::kReader, ""}, {"eve", Role::kWriter, ""}};
  GRAPHDB_ASSIGN_OR_RETURN(const std::string bytes, Write(forked, {}));
  GRAPHDB_ASSIGN_OR_RETURN(const SnapshotSummary summary, Verify(bytes));
  if (summary.header != forked || snapshot::RecoveredHistory(forked) != forked.history.id) {
    return Wrong("a header loses its history or its users");
  }
  SnapshotHeader base = header;
  base.delta = false;
  SnapshotHeader forked_base = forked;
  forked_base.delta = false;
  SnapshotHeader unrelated = base;
  unrelated.cluster = std::string(kIdDigits, 'c');
  GRAPHDB_RETURN_IF_ERROR(snapshot::CheckSameHistory(forked, {base, forked_base}));
  GRAPHDB_RETURN_IF_ERROR(snapshot::CheckSameHistory(forked, {unrelated, forked}));
  const absl::Status mixed = snapshot::CheckSameHistory(forked, {base, forked});
  return header.delta ? ExpectRefusal("a delta of another history", mixed, "cannot continue")
                      : mixed;
}

absl::Status RunTrials(const MigrationFile& file, Random& random) {
  GRAPHDB_ASSIGN_OR_RETURN(const SnapshotHeader header, TryRoundTrip(file, random));
  GRAPHDB_ASSIGN_OR_RETURN(const std::string excerpt, Write(header, {}));
  GRAPHDB_RETURN_IF_ERROR(Verify(excerpt, /*id_words_max=*/1).status());
  GRAPHDB_RETURN_IF_ERROR(TryLines(file));
  GRAPHDB_RETURN_IF_ERROR(TryReferences(header));
  GRAPHDB_RETURN_IF_ERROR(TryDamage(excerpt, random));
  GRAPHDB_RETURN_IF_ERROR(TryForeignFiles(excerpt));
  return TryHistoryAndUsers(header);
}

}  // namespace

MaybeViolation TryFile(const MigrationFile& file, uint64_t seed) {
  Random random(StreamSeed(seed, "migration.file_trials", file.to.value()));
  const absl::Status status = RunTrials(file, random);
  if (status.ok()) return std::nullopt;
  return Violation{"file-format", std::string(status.message())};
}

}  // namespace graphdb::sim
