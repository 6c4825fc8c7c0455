// What a copy reads from Neo4j's rows. ValueReader must agree with the server's own decoder, on
// intact, damaged and random bytes. A page has exactly the elements of its rows that can be stored.
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/bolt/packstream.h"
#include "core/graph/codec.h"
#include "core/graph/proto_convert.h"
#include "core/graph/random_element.h"
#include "core/migrate/neo4j/page.h"
#include "core/migrate/neo4j/value_reader.h"
#include "core/storage/element_keys.h"
#include "sim/procedures/drills/part_trial.h"
#include "sim/procedures/drills/part_trials.h"

namespace graphdb::sim {
namespace {

class PackStreamTrial : public PartTrial {
 public:
  explicit PackStreamTrial(Random& rng) : PartTrial("import", rng) {}

  void Run() {
    const std::string bytes = DrawProperties();
    CompareReaders(bytes);
    for (int i = 0; i < 6; ++i) CompareReaders(Damaged(bytes, kMarkers));
    // Any marker, followed by a small size in any width.
    std::string marked = "\xa1\x81k" + std::string(1, static_cast<char>(0xc0 + rng_.Below(48)));
    marked.append(Pick<size_t>({0, 1, 2, 4, 8, 8}), '\0');
    CompareReaders(marked);
    if (rng_.Chance(1, 8)) CompareReaders("\xa1\x81k" + std::string(200, '\x91') + "\x01");
    CheckPage();
  }

 private:
  using Page = migrate::neo4j::Page;
  // What may be unusual about an element in a row.
  enum class Oddity : uint8_t { kNone, kDeleted, kInvalid, kReservedId };

  static constexpr char kMarkers[] =
      "\x01\x81\x91\xa0\xa1\xb1\xc0\xc1\xc3\xc4\xcb\xcc\xd0\xd4\xd8\xe0\xf0";

  static bool HasMap(const graph::Value& value) {
    std::vector<const graph::Value*> open = {&value};
    while (!open.empty() && !open.back()->is_map()) {
      const graph::Value* const next = open.back();
      open.pop_back();
      if (!next->is_list()) continue;
      for (const graph::Value& item : next->list()) open.push_back(&item);
    }
    return !open.empty();
  }

  std::string DrawProperties() {
    if (rng_.Chance(1, 20)) return bolt::Packer().Null().bytes();
    graph::PropertyMap properties;
    for (const char* const key : {"a", "b", "c"}) {
      if (rng_.Chance(1, 3)) continue;
      properties[key] =
          rng_.Chance(1, 6) ? graph::RandomValue(&rng_, 3) : graph::RandomStorable(&rng_);
    }
    const int64_t edge = int64_t{1} << Pick({4, 7, 15, 31});
    properties["i"] = graph::Value::Integer(Pick({edge - 1, edge, -edge, -edge - 1}));
    v1::Value map;
    graph::ToProto(properties, map.mutable_map_value());
    return bolt::Packer().Value(map).bytes();
  }

  void CompareReaders(const std::string& bytes) {
    SetInput(bytes);
    migrate::neo4j::ValueReader reader(bytes);
    const std::optional<graph::PropertyMap> read = reader.Properties();
    const bool whole = !reader.malformed() && reader.empty();
    const absl::StatusOr<bolt::Message> decoded = bolt::Decode("\xb1\x71" + bytes);
    if (!decoded.ok()) {
      Expect(!whole || !reader.problem.empty(), "the reader accepts malformed values");
      return;
    }
    const v1::Value& value = decoded->fields[0];
    const bool is_null = bytes == "\xc0";
    ExpectEqual("that the reader takes the bytes for properties", value.has_map_value() || is_null,
                whole);
    absl::StatusOr<graph::PropertyMap> expected = graph::FromProto(value.map_value());
    // The decoder replaces invalid UTF-8, and the conversion refuses a key that occurs twice.
    if (!whole || !expected.ok() || absl::StrContains(value.SerializeAsString(), "\ufffd")) return;
    const bool has_map = absl::c_any_of(*expected, [](auto& one) { return HasMap(one.second); });
    ExpectEqual("that a value cannot be stored", has_map, !reader.problem.empty());
    std::erase_if(*expected, [](const auto& one) { return one.second.is_null(); });
    Expect(is_null ? !read : has_map || read == *expected, "the reader gives other values");
  }

  void AddNode(uint64_t id, Oddity oddity, bolt::Packer* row, Page* expected) {
    const uint64_t lost = oddity == Oddity::kDeleted ? 1 + rng_.Below(2) : 0;
    if (lost == 1) {
      row->Null();
    } else {
      row->List(3).String("B").String("A");
      if (oddity != Oddity::kInvalid) row->String("B");
      if (oddity == Oddity::kInvalid) rng_.Chance(1, 2) ? row->String("") : row->Integer(1);
    }
    lost == 2 ? row->Null() : row->Map(0);
    if (oddity != Oddity::kNone) return;
    expected->Add(storage::NodeKey(ElementId(id)),
                  graph::EncodeNode({ElementId(id), {"A", "B"}, {}}));
  }

  void AddRelationship(uint64_t id, Oddity oddity, bolt::Packer* row, Page* expected) {
    const uint64_t lost = oddity == Oddity::kDeleted ? 1 + rng_.Below(4) : 0;
    lost == 1 ? row->Null() : row->String(oddity == Oddity::kInvalid ? "\xff" : "R");
    row->Integer(lost == 2 ? -1 : 0);
    lost == 3 ? row->Null() : row->Integer(7);
    lost == 4 ? row->Null() : row->Map(0);
    if (oddity != Oddity::kNone) return;
    expected->Add(
        storage::OutKey(
            {RelationshipId(id), "R", ElementId(migrate::neo4j::kIdForZero), ElementId(7), {}}),
        graph::EncodeRelationshipProperties({}));
  }

  void CheckPage() {
    using enum Oddity;
    using migrate::neo4j::Kind;
    const bool of_nodes = rng_.Chance(1, 2);
    Page page{.end = {of_nodes ? Kind::kNodes : Kind::kRelationships, 0}};
    Page expected = page;
    size_t problems = 0;
    const uint64_t elements = 1 + rng_.Below(3);
    // 1: the row has another number of cells, 2: an element has, 3: an id is none.
    const uint64_t flaw = rng_.Chance(1, 4) ? 1 + rng_.Below(3) : 0;
    bolt::Packer row;
    row.Structure(0x71, 1).List(flaw == 1 ? 2 : 1).List(elements);
    for (uint64_t id = 1; id <= elements; ++id) {
      const Oddity oddity = Pick({kNone, kNone, kDeleted, kDeleted, kInvalid, kReservedId});
      if (oddity == kInvalid || oddity == kReservedId) ++problems;
      row.List(flaw == 2 && id == 1 ? 4 : of_nodes ? 3 : 5);
      const auto sent =
          static_cast<int64_t>(oddity == kReservedId ? migrate::neo4j::kIdForZero : id);
      row.Integer(flaw == 3 && id == 1 ? -1 : sent);
      of_nodes ? AddNode(id, oddity, &row, &expected)
               : AddRelationship(id, oddity, &row, &expected);
    }
    std::string bytes = row.bytes();
    if (rng_.Chance(1, 6)) bytes.resize(rng_.Below(bytes.size() + 2), '\x01');
    SetInput(bytes);
    const bool has_shape = flaw == 0 && bytes == row.bytes();
    ExpectEqual("that a row has its shape", has_shape, page.AddRow(bytes).ok());
    if (!has_shape) return;
    ExpectEqual("the number of problems in a row", problems, page.problems.size());
    Expect(page.elements == expected.elements, "a page has other elements than its row");
  }
};

}  // namespace

MaybeViolation TryPackStream(Random& rng) { return RepeatTrial<PackStreamTrial>(60, rng); }

}  // namespace graphdb::sim
