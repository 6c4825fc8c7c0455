// The header of a snapshot file, and the fields of all its lines (docs/formats/snapshot.md). A
// valid header is read back as it was written. A line with a missing field, a value of another
// type or a value that the format forbids is refused, even if an unknown field frees its form.
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/snapshot/snapshot_writer.h"
#include "sim/procedures/drills/part_trial.h"
#include "sim/procedures/drills/part_trials.h"
#include "sim/procedures/drills/random_definitions.h"

namespace graphdb::sim {
namespace {

class FramingLineTrial : public PartTrial {
 public:
  explicit FramingLineTrial(Random& rng) : PartTrial("file-format", rng) {}

  void Run() {
    const Header header = DrawHeader();
    const std::vector<std::string> lines = LinesOf(header);
    for (const std::string& text : {lines[0], WithUnknownField(lines[0])}) {
      SetInput(text);
      const absl::StatusOr<snapshot::SnapshotLine> line = snapshot::ParseLine(text);
      if (!ExpectOk("reading a header", line.status())) return;
      Expect(std::get<Header>(*line) == header, "a header is read back differently");
    }
    ExpectOk("a line of a kind to ignore", snapshot::ParseLine(R"({"r":"_note"})").status());
    for (int i = 0; i < 3; ++i) {
      CheckForbiddenValue(header);
      CheckEdit(lines[0]);
      CheckWrongField(lines[0]);
      CheckWrongField(lines[1 + rng_.Below(lines.size() - 1)]);
      CheckWrongField(lines[1 + rng_.Below(lines.size() - 1)]);
    }
  }

 private:
  using Header = snapshot::SnapshotHeader;
  using Role = graph::UserRecord::Role;

  static std::string Id(char digit) { return std::string(32, digit); }

  static std::string WithUnknownField(std::string line) {
    return line.insert(line.size() - 1, R"(,"later":1)");
  }

  // The end of the JSON value that begins at `at`. Its strings have no escapes and no brackets.
  static size_t EndOfValue(const std::string& line, size_t at) {
    for (int depth = 0;; ++at) {
      if (depth == 0 && absl::StrContains(",]}", line[at])) return at;
      if (line[at] == '[' || line[at] == '{') ++depth;
      if (line[at] == ']' || line[at] == '}') --depth;
    }
  }

  Header DrawHeader() {
    Header header;
    header.cluster = Id('0');
    header.snapshot_id = Id('f');
    header.to_seq = Timestamp(Pick<uint64_t>({9, uint64_t{1} << 62}));
    header.delta = rng_.Chance(1, 2);
    if (header.delta) header.from_seq = Timestamp(rng_.Between(1, 8));
    if (header.delta && rng_.Chance(1, 2)) header.base = Id('9');
    header.epoch = Epoch(rng_.Below(3));
    header.shards = rng_.Below(5);
    header.id_bound = rng_.Below(100);
    header.created_by = "trial";
    if (rng_.Chance(1, 2)) header.features = {"one", "two"};
    header.indexes = RandomDefinitions(rng_);
    if (rng_.Chance(1, 4)) header.indexes.push_back({"every_node", "", {"p"}});
    if (!header.indexes.empty()) header.version = header.min_reader = 2;
    if (rng_.Chance(2, 3))
      header.history = {Id('a'), rng_.Chance(1, 2) ? Id('b') : "", Timestamp(3)};
    if (rng_.Chance(2, 3)) header.users.emplace();
    if (header.users && rng_.Chance(3, 4)) {
      header.users = {{"ada", Role::kAdmin, ""}, {"bob", Pick({Role::kReader, Role::kWriter}), ""}};
    }
    return header;
  }

  std::vector<std::string> LinesOf(const Header& header) {
    snapshot::SnapshotWriter writer(header);
    const ElementId node(1);
    ExpectOk("writing a node", writer.Add(graph::Node{node, {"L"}, {}}, Timestamp(9)));
    ExpectOk("writing a relationship",
             writer.Add(graph::Relationship{RelationshipId(1), "R", node, node, {}}, Timestamp(9)));
    writer.Finish();
    return absl::StrSplit(writer.TakeOutput(), '\n', absl::SkipEmpty());
  }

  void ExpectRefusal(const std::string& line,
                     absl::StatusCode code = absl::StatusCode::kInvalidArgument) {
    const std::string text = WithUnknownField(line);
    SetInput(text);
    ExpectCode("reading a wrong line", code, snapshot::ParseLine(text).status());
  }

  void CheckForbiddenValue(Header header) {
    const uint64_t dice = rng_.Below(13);
    const std::string no_id = Pick<std::string>({"0", Id('A'), Id('g'), Id('/'), Id(':')});
    if (dice == 0) header.min_reader = 3;
    if (dice == 1) header.required_features = {"later"};
    if (dice == 2) header.to_seq = Timestamp((uint64_t{1} << 62) + 1);
    if (dice == 3) header.from_seq = header.to_seq.Next();
    if (dice == 4) *Pick({&header.cluster, &header.snapshot_id, &header.base}) = no_id;
    if (dice == 5) header.history = {no_id, "", Timestamp()};
    if (dice == 6) header.history = {Id('a'), no_id, Timestamp()};
    if (dice == 7) header.min_reader = header.indexes.empty() ? 2 : 1;
    if (dice == 8) header.indexes.insert(header.indexes.end(), 2, {"twice", "L", {"p"}});
    if (dice == 9) header.indexes.push_back({"without_property", "L", {}});
    if (dice == 8 || dice == 9) header.min_reader = 2;
    if (dice == 10) header.users = {{"not_an_admin", Role::kWriter, ""}};
    if (dice == 11) header.users = {{"ada", Role::kAdmin, "not a hash"}};
    if (dice == 12) header.users = {{"bob", Role::kAdmin, ""}, {"ada", Role::kAdmin, ""}};
    std::string text;
    AppendLine(&text, header);
    text.pop_back();
    ExpectRefusal(text,
                  dice < 2 ? absl::StatusCode::kUnimplemented : absl::StatusCode::kInvalidArgument);
  }

  void CheckEdit(const std::string& header) {
    const auto edit = Pick<std::pair<absl::string_view, absl::string_view>>(
        {{R"("index_kinds")", R"("delta")"},
         {R"(["users"])", "[]"},
         {R"(,"users"])", "]"},
         {R"(,"users":[{)", R"(,"others":[{)"},
         {R"("required_features":[])", R"("required_features":["users"])"},
         {R"("required_features":[])", R"("required_features":["index_kinds"])"},
         {R"("kind":"index")", R"("kind":"other")"},
         {R"("label":"L")", R"("label":"")"},
         {R"("types":[")", R"("types":["OTHER",")"},
         {R"("role":"admin")", R"("role":"other")"},
         {R"("indexes":[)", R"("indexes":[1,)"},
         {R"("indexes":[)", R"("indexes":[],"x":[)"},
         {R"("users":[{)", R"("users":[1,{)"},
         {R"("properties":[)", R"("properties":[1,)"},
         {"gsnap", "other"},
         {"sha256", "sha512"}});
    const std::string edited = absl::StrReplaceAll(header, {edit});
    if (edited != header) ExpectRefusal(edited);
  }

  void CheckWrongField(std::string line) {
    constexpr absl::string_view kOptional[] = {"history",          "users",       "entity",
                                               "similarity",       "more_labels", "analyzer",
                                               "analyzer_version", "dimensions",  "types"};
    size_t colon = line.find(':', rng_.Below(line.size()));
    if (colon == std::string::npos) colon = line.rfind(':');
    const size_t begin = line.rfind('"', colon - 2) + 1;
    const std::string name = line.substr(begin, colon - 1 - begin);
    if (rng_.Chance(1, 4)) {
      if (!absl::c_linear_search(kOptional, name)) ExpectRefusal(line.insert(begin, "x"));
      return;
    }
    const size_t size = EndOfValue(line, colon + 1) - colon - 1;
    const bool takes_text = line[colon + 1] == '"' || line[colon + 1] == 'n';
    const absl::string_view other =
        Pick<const char*>({"true", "-1", "1.5", "\"x\"", "[true]", "{}"});
    // A string may stand for null, and the properties may be any object.
    if (other == "\"x\"" ? takes_text : other == "{}" && name == "p") return;
    ExpectRefusal(line.replace(colon + 1, size, other.data(), other.size()));
  }
};

}  // namespace

MaybeViolation TryFramingLines(Random& rng) { return RepeatTrial<FramingLineTrial>(12, rng); }

}  // namespace graphdb::sim
