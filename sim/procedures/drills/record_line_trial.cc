// The lines of nodes and relationships in a snapshot file. A fast printer and a fast parser work on
// stored bytes. On intact and on damaged input, they must agree with the general ones, which work
// on decoded elements and accept only the canonical form (docs/formats/snapshot.md).
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/graph/codec.h"
#include "core/graph/element_digest.h"
#include "core/graph/random_element.h"
#include "core/snapshot/snapshot_lines.h"
#include "core/snapshot/snapshot_record_text.h"
#include "core/storage/digest.h"
#include "sim/procedures/drills/part_trial.h"
#include "sim/procedures/drills/part_trials.h"

namespace graphdb::sim {
namespace {

class RecordLineTrial : public PartTrial {
 public:
  explicit RecordLineTrial(Random& rng) : PartTrial("file-format", rng) {}

  void Run() {
    CheckKnownText();
    const Version version = DrawVersion();
    const std::optional<std::string> text = CheckPrinter(version);
    if (!Expect(text.has_value(), "a valid element has no line")) return;
    Expect(CheckParsers(*text, version) == version, "a line does not give its element back");
    CheckDigest(version);
    for (int i = 0; i < 6; ++i) {
      CheckParsers(Damaged(*text, "\"\\{}[],:.-0019eu$ \t\x80\xff"), version);
      CheckParsers(WithOtherToken(*text), version);
      CheckPrinter(WithDamage(version));
    }
  }

 private:
  // A version as the engine stores it. The record is empty for a deletion.
  struct Version {
    std::string key;
    Timestamp at;
    std::string record;

    snapshot::SnapshotRecord View() const { return {key, at, record, record.empty()}; }
    bool operator==(const Version&) const = default;
  };

  static constexpr uint64_t kExact = uint64_t{1} << 53;
  static constexpr size_t kPrinterBufferBytes = 16 << 10;

  static std::string KeyOf(const snapshot::ElementKey& fields) {
    std::string key;
    snapshot::AppendElementKey(&key, fields);
    return key;
  }
  static Version Stored(const snapshot::NodeLine& line) {
    return {KeyOf({.id = line.node.id.value()}), line.ts,
            line.deleted ? "" : graph::EncodeNode(line.node)};
  }
  static Version Stored(const snapshot::EdgeLine& line) {
    const graph::Relationship& edge = line.relationship;
    return {KeyOf({false, edge.id.value(), edge.type, edge.start.value(), edge.end.value()}),
            line.ts, line.deleted ? "" : graph::EncodeRelationshipProperties(edge.properties)};
  }

  // The line of the decoded element, without its LF. Unset if the element is not valid.
  static std::optional<std::string> GeneralText(const Version& version, Epoch epoch = {}) {
    const snapshot::ElementKey key = snapshot::SplitElementKey(version.key);
    const bool deleted = version.record.empty();
    std::string text;
    if (key.is_node) {
      absl::StatusOr<graph::Node> node = graph::Node{ElementId(key.id), {}, {}};
      if (!deleted) node = graph::DecodeNode(ElementId(key.id), version.record);
      if (!node.ok() || !graph::ValidateNode(*node).ok()) return std::nullopt;
      AppendLine(&text, snapshot::NodeLine{*node, version.at, epoch, deleted});
    } else {
      absl::StatusOr<graph::PropertyMap> properties = graph::PropertyMap();
      if (!deleted) properties = graph::DecodeRelationshipProperties(version.record);
      if (!properties.ok()) return std::nullopt;
      const graph::Relationship edge{RelationshipId(key.id), std::string(key.type),
                                     ElementId(key.start), ElementId(key.end), *properties};
      if (!graph::ValidateRelationship(edge).ok()) return std::nullopt;
      AppendLine(&text, snapshot::EdgeLine{edge, version.at, epoch, deleted});
    }
    text.pop_back();
    return text;
  }

  // ---- input ----

  uint64_t DrawNumber() { return Pick<uint64_t>({1, 1, 7, 10, 100, kExact, kExact + 1}); }

  void AddLargeProperty(graph::PropertyMap* properties) {
    const uint64_t dice = rng_.Below(16);
    const graph::Value seven = graph::Value::Integer(7);
    if (dice == 0) {
      (*properties)["list"] = graph::Value::List(graph::ValueList(127 + rng_.Below(3), seven));
    }
    if (dice == 1) (*properties)[std::string(graph::kNameBytesMax, 'k')] = seven;
    if (dice != 2) return;
    *properties = {{"z", graph::Value::Integer(INT64_MIN)}};
    (*properties)["a"] =
        graph::Value::String(std::string(kPrinterBufferBytes - rng_.Below(130), 'x'));
  }

  Version DrawVersion() {
    const Timestamp at(DrawNumber());
    const bool deleted = rng_.Chance(1, 10);
    if (rng_.Chance(1, 2)) {
      graph::Node node = graph::RandomNode(&rng_, ElementId(DrawNumber()));
      AddLargeProperty(&node.properties);
      return Stored(snapshot::NodeLine{node, at, Epoch(), deleted});
    }
    const ElementId start(DrawNumber());
    const ElementId end(DrawNumber());
    graph::Relationship edge =
        graph::RandomRelationship(&rng_, RelationshipId(DrawNumber()), start, end);
    if (rng_.Chance(1, 8)) edge.type.assign(Pick<size_t>({127, 128, graph::kNameBytesMax}), 'T');
    AddLargeProperty(&edge.properties);
    return Stored(snapshot::EdgeLine{edge, at, Epoch(), deleted});
  }

  // Replaces a number, or the text between two quotes, by one at or beyond a limit of the format.
  std::string WithOtherToken(std::string text) {
    size_t at = text.find_first_of("\"0123456789", rng_.Below(text.size()));
    if (at == std::string::npos) return text;
    if (text[at] == '"') {
      const size_t end = text.find('"', ++at);
      const std::string too_long(graph::kNameBytesMax + 1, 'k');
      return text.replace(at, end - at,
                          Pick<std::string>({"", "a", "\xc3", "\\u0041", "\\u00", "\\/", "AP8",
                                             "$date", "$i", "$b", "$point", too_long}));
    }
    while (absl::ascii_isdigit(text[at - 1])) --at;
    return text.replace(
        at, text.find_first_not_of("0123456789", at) - at,
        Pick<const char*>({"0", "-0", "01", "-1", "1.0", "1.50", "1e2", "1e999", "null", "[[]]",
                           "9007199254740992", "9007199254740993", "9223372036854775807",
                           "9223372036854775808", "9223372036854775809", "18446744073709551617",
                           "18455751272964292609", R"({"$i":"1"})"}));
  }

  Version WithDamage(Version version) {
    snapshot::ElementKey key = snapshot::SplitElementKey(version.key);
    const std::string too_long(graph::kNameBytesMax + 1, 'T');
    const uint64_t dice = rng_.Below(24);
    if (dice == 0) key.id = 0;
    if (dice == 1) key.start = 0;
    if (dice == 2) key.end = 0;
    if (dice == 3) key.type = Pick<absl::string_view>({"", "\xff", too_long});
    version.key = KeyOf(key);
    constexpr char kBytes[] = "\0\1\2\3\4\6\7\x80\x81\xff";
    if (dice > 3) version.record = Damaged(version.record, {kBytes, sizeof(kBytes) - 1});
    // A count in a longer form than it needs.
    if (dice == 4 && version.record.size() > 1) {
      version.record.insert(2, 1, '\0');
      version.record[1] = static_cast<char>(version.record[1] | 0x80);
    }
    return version;
  }

  // ---- expectations ----

  void CheckKnownText() {
    using graph::Value;
    const auto [value, expected] = Pick<std::pair<Value, const char*>>(
        {{Value::Integer(int64_t{1} << 53), "9007199254740992"},
         {Value::Integer(-(int64_t{1} << 53)), "-9007199254740992"},
         {Value::Integer(INT64_MAX), R"({"$i":"9223372036854775807"})"},
         {Value::Integer(INT64_MIN), R"({"$i":"-9223372036854775808"})"},
         {Value::Float(-0.0), "-0.0"},
         {Value::Float(1e300), "1e+300"},
         {Value::OfBytes(std::string("\0\xff", 2)), R"({"$b":"AP8="})"},
         {Value::String("\"\\/\b\t\n\f\r\x1f "), R"("\"\\/\b\t\n\f\r\u001f ")"}});
    std::string text;
    snapshot::AppendValueText(&text, value);
    ExpectEqual("the text of a value", expected, text);
  }

  std::optional<std::string> CheckPrinter(const Version& version) {
    SetInput(version.key + version.record);
    std::optional<std::string> expected = GeneralText(version);
    std::string text = ">";
    const absl::Status status = AppendRecordLine(&text, version.View(), Epoch());
    ExpectEqual("that a stored record can be printed", expected.has_value(), status.ok());
    ExpectEqual("the line of a stored record", expected ? ">" + *expected + "\n" : ">", text);
    return expected;
  }

  // Returns the version that the line stands for. `text` was made from the line of `original`.
  std::optional<Version> CheckParsers(const std::string& text, const Version& original) {
    SetInput(text);
    const absl::StatusOr<snapshot::SnapshotLine> line = snapshot::ParseLine(text);
    const snapshot::SnapshotLine* const parsed = line.ok() ? &*line : nullptr;
    std::optional<Version> general;
    Epoch epoch;
    if (const auto* const node = std::get_if<snapshot::NodeLine>(parsed)) {
      general = Stored(*node);
      epoch = node->epoch;
    } else if (const auto* const edge = std::get_if<snapshot::EdgeLine>(parsed)) {
      general = Stored(*edge);
      epoch = edge->epoch;
    }
    // A line that has become a deletion has unknown fields, so its form is free.
    if (general && general->record.empty() == original.record.empty()) {
      Expect(general->at != Timestamp() && GeneralText(*general, epoch) == text,
             "the parser accepts a line that is not the canonical one of a valid element");
    }
    std::string bytes = ">";
    snapshot::RecordShape shape;
    if (ParseRecordLine(text, &bytes, &shape)) {
      Expect(general && bytes == ">" + general->key + general->record &&
                 shape.timestamp == general->at && shape.key_bytes == general->key.size() &&
                 shape.record_bytes == general->record.size(),
             "the fast parser disagrees with the general one");
    } else {
      ExpectEqual("the output of a parser that declines", ">", bytes);
    }
    return general;
  }

  void CheckDigest(const Version& version) {
    if (version.record.empty()) return;
    const snapshot::ElementKey key = snapshot::SplitElementKey(version.key);
    storage::GraphDigest expected;
    if (key.is_node) {
      expected.AddNode(graph::kDefaultDigestKey,
                       graph::DecodeNode(ElementId(key.id), version.record).value(), version.at);
    } else {
      expected.AddRelationship(
          graph::kDefaultDigestKey,
          {RelationshipId(key.id), std::string(key.type), ElementId(key.start), ElementId(key.end),
           graph::DecodeRelationshipProperties(version.record).value()},
          version.at);
    }
    snapshot::RecordTally tally;
    tally.Add(version.View());
    ExpectEqual("the exact digest", expected.exact.ToHex(), tally.digest().exact.ToHex());
    ExpectEqual("the content digest", expected.content.ToHex(), tally.digest().content.ToHex());
  }
};

}  // namespace

MaybeViolation TryRecordLines(Random& rng) { return RepeatTrial<RecordLineTrial>(40, rng); }

}  // namespace graphdb::sim
