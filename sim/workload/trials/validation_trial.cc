// TryValidation.
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "core/graph/codec.h"
#include "core/graph/property_type.h"
#include "core/graph/proto_convert.h"
#include "core/graph/schema_proto.h"
#include "core/graph/schema_rules.h"
#include "core/graph/user_rules.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

using graph::IndexDefinition;
using graph::IndexKind;
using graph::Value;

constexpr int kValidationCases = 60;
constexpr char kNotUtf8[] = "a\xff";

std::string DrawName(Random& rng) {
  return OneOf<std::string>(rng,
                            {"", "z", kNotUtf8, std::string(1024, 'z'), std::string(1025, 'z')});
}

bool IsName(const std::string& name) {
  return !name.empty() && name.size() <= 1024 && name != kNotUtf8;
}

bool AreDistinctNames(const std::vector<std::string>& names) {
  return absl::c_all_of(names, IsName) &&
         std::set<std::string>(names.begin(), names.end()).size() == names.size();
}

std::vector<std::string> NumberedNames(int64_t count) {
  std::vector<std::string> names;
  for (int64_t i = 0; i < count; ++i) names.push_back(absl::StrCat("n", 10'000 + i));
  return names;
}

void ExpectValidity(bool valid, const absl::Status& status, TrialReport& report) {
  report.Expect(status.ok() == valid, valid ? status.message() : "it is accepted");
}

void TryElementRules(Random& rng, TrialReport& report) {
  const Value text = Value::String("a");
  const Value wrong_text = Value::String(kNotUtf8);
  const std::pair<Value, bool> values[] = {{Value::OfBytes(kNotUtf8), true},
                                           {Value::List({Value::Integer(1), text}), true},
                                           {Value::List({}), true},
                                           {wrong_text, false},
                                           {Value::List({text, wrong_text}), false},
                                           {Value::Null(), false},
                                           {Value::Map({}), false},
                                           {Value::List({text, Value::Null()}), false},
                                           {Value::List({text, Value::Map({})}), false},
                                           {Value::List({text, Value::List({})}), false}};
  const auto& [value, storable] = rng.Chance(1, 2) ? values[0] : OneOf(rng, values);
  const std::string key = rng.Chance(1, 4) ? DrawName(rng) : "k";
  const std::string label = rng.Chance(1, 4) ? DrawName(rng) : OneOf(rng, {"A", "B", "C", "D"});
  const uint64_t zero = rng.Below(12);  // the id that is 0
  const graph::PropertyMap properties = {{"a", text}, {key, value}};
  const bool valid = storable && IsName(key) && IsName(label) && zero != 0;
  report.BeginCase(absl::StrCat("an element with a label of ", label.size(), " bytes, a key of ",
                                key.size(), " bytes and the value ", value.ToString()));
  ExpectValidity(valid && label > "B",
                 graph::ValidateNode({ElementId(zero), {"B", label}, properties}), report);
  ExpectValidity(valid && zero > 2,
                 graph::ValidateRelationship({RelationshipId(zero), label, ElementId(zero - 1),
                                              ElementId(zero - 2), properties}),
                 report);
  v1::MapValue twice;
  graph::ToProto(properties, &twice);
  graph::ToProto(graph::PropertyMap{{key, text}}, &twice);
  report.Expect(!graph::FromProto(twice).ok(), "a map with a repeated key is accepted");
}

void TryPropertyTypes(Random& rng, TrialReport& report) {
  using enum graph::TemporalKind;
  const auto time = [](graph::TemporalKind kind) { return Value::OfTemporal({.kind = kind}); };
  const std::pair<Value, const char*> scalars[] = {{Value::Boolean(true), "BOOLEAN"},
                                                   {Value::String("a"), "STRING"},
                                                   {Value::Integer(1), "INTEGER"},
                                                   {Value::Float(1), "FLOAT"},
                                                   {time(kDate), "DATE"},
                                                   {time(kLocalTime), "LOCAL TIME"},
                                                   {time(kTime), "ZONED TIME"},
                                                   {time(kLocalDateTime), "LOCAL DATETIME"},
                                                   {time(kDateTime), "ZONED DATETIME"},
                                                   {time(kDuration), "DURATION"},
                                                   {Value::OfPoint({}), "POINT"}};
  const size_t first = rng.Below(std::size(scalars));
  const size_t second = rng.Chance(1, 2) ? first : rng.Below(std::size(scalars));
  const bool is_list = rng.Chance(1, 2);
  const auto& [scalar, name] = scalars[first];
  const Value value = is_list ? Value::List({scalar, scalars[second].first}) : scalar;
  std::string type = name;
  if (is_list) type = first == second ? absl::StrCat("LIST<", name, " NOT NULL>") : "";
  report.BeginCase("the property " + value.ToString());
  report.ExpectEqual("its type", type, absl::StrJoin(graph::TypeNames(graph::TypesOf(value)), "|"));
  report.ExpectEqual("the bit of its type", graph::TypesOf(value), graph::TypeNamed(type));
  constexpr size_t kFirstTemporal = 4;
  report.Expect(graph::HasTemporalOrPoint({{"a", Value::Integer(1)}, {"b", value}}) ==
                    (std::max(first, is_list ? second : first) >= kFirstTemporal),
                "it is misjudged whether it needs cluster version 5");
}

// Valid, except for at most one field.
IndexDefinition DrawDefinition(Random& rng) {
  IndexDefinition one{"name", "A", {"p"}};
  one.kind = static_cast<IndexKind>(rng.Below(8));
  one.relationships = rng.Chance(1, 2);
  one.unique = one.kind == IndexKind::kKey;
  if (one.kind == IndexKind::kFullText) one.analyzer = "standard";
  if (one.kind == IndexKind::kType) one.types = 1;
  const uint64_t field = rng.Below(14);
  if (field == 0) one.name = DrawName(rng);
  if (field == 1) one.label = DrawName(rng);
  if (field == 2) one.properties = NumberedNames(OneOf(rng, {0, 2, 16, 17}));
  if (field == 3) one.properties.push_back(rng.Chance(1, 2) ? "p" : DrawName(rng));
  if (field == 4) one.more_labels = NumberedNames(OneOf(rng, {1, 63, 64}));
  if (field == 5) one.more_labels = {rng.Chance(1, 2) ? "A" : DrawName(rng)};
  if (field == 6) one.unique = !one.unique;
  if (field == 7) one.analyzer = OneOf(rng, {"", "standard", "unknown"});
  if (field == 8) one.analyzer_version = OneOf(rng, {2u, 3u});
  if (field == 9) one.dimensions = OneOf(rng, {4096u, 4097u});
  if (field == 10) one.euclidean = true;
  if (field == 11) one.types = OneOf(rng, {0u, 1u << 21, 1u << 22});
  if (field == 12) one.kind = static_cast<IndexKind>(8);
  return one;
}

bool IsValidDefinition(const IndexDefinition& one) {
  const bool is_range = one.kind == IndexKind::kRange;
  const bool is_key = one.kind == IndexKind::kKey;
  const bool is_text = one.kind == IndexKind::kFullText;
  const bool is_vector = one.kind == IndexKind::kVector;
  const bool of_all_nodes = is_range && !one.relationships && one.label.empty();
  return IsName(one.name) && one.kind <= IndexKind::kType && !one.properties.empty() &&
         one.properties.size() <= (is_range || is_key || is_text || is_vector ? 16 : 1) &&
         AreDistinctNames(one.properties) && (of_all_nodes || AreDistinctNames(one.labels())) &&
         one.labels().size() <= (is_text || is_vector ? 64 : 1) &&
         (is_range || one.unique == is_key) && one.analyzer == (is_text ? "standard" : "") &&
         one.analyzer_version <= (is_text ? 2 : 1) && one.dimensions <= (is_vector ? 4096 : 0) &&
         (is_vector || !one.euclidean) &&
         (one.kind == IndexKind::kType ? one.types > 0 && one.types < 1u << 22 : one.types == 0);
}

void TryDefinitionRules(Random& rng, TrialReport& report) {
  const IndexDefinition one = DrawDefinition(rng);
  report.BeginCase("the definition " + graph::ToProto(one).ShortDebugString().substr(0, 300));
  const bool valid = IsValidDefinition(one);
  ExpectValidity(valid, graph::ValidateDefinition(one), report);
  const IndexDefinition before{OneOf<std::string>(rng, {"a", "b", "labels", one.name}), "B", {"q"}};
  const std::vector<IndexDefinition> both = {before, one};
  ExpectValidity(valid && before.name.size() == 1 && before.name < one.name,
                 graph::ValidateDefinitions(both), report);
  if (!valid) return;
  v1::IndexDefinitions message = graph::ToProto(both);
  graph::GuardAnalyzerVersion(&message);
  report.Expect(graph::FromProto(message) == both, "its message yields another definition");
  // An earlier release refuses a list with such an entry, instead of misreading the definition.
  const bool is_newer = one.kind != IndexKind::kRange || one.relationships;
  report.ExpectEqual("the entries of its list",
                     2 + (is_newer ? 1 : 0) + (one.analyzer_version > 1 ? 1 : 0),
                     message.indexes_size());
  report.Expect(graph::Without(both, {before}) == std::vector{one}, "it is taken for another");
  IndexDefinition named;
  report.Expect(graph::SetKind(graph::KindName(one), &named) && named.kind == one.kind &&
                    named.unique == one.unique,
                "the name of its kind stands for another");
}

void TryUserRules(Random& rng, TrialReport& report) {
  using Role = graph::UserRecord::Role;
  const std::string hash =
      absl::StrCat("$scrypt$ln=15,r=8,p=1$", std::string(22, 'A'), "$", std::string(43, 'A'));
  const std::pair<std::string, bool> names[] = {{"b.C_1-@", true},
                                                {std::string(64, 'b'), true},
                                                {std::string(65, 'b'), false},
                                                {"b c", false},
                                                {"a", false},
                                                {"A", false}};
  const auto& [name, follows] = rng.Chance(1, 2) ? names[0] : OneOf(rng, names);
  const Role role = OneOf(rng, {Role::kAdmin, Role::kAdmin, Role::kWriter, Role::kReader});
  const std::string password = OneOf<std::string>(rng, {"", hash, "plain"});
  const std::string first = rng.Chance(1, 8) ? "" : "a";
  report.BeginCase(absl::StrCat("the users '", first, "' and '", name, "' with the role ",
                                graph::RoleName(role), " and the hash '", password, "'"));
  ExpectValidity(!first.empty() && follows && role == Role::kAdmin && password != "plain",
                 graph::ValidateUsers({{first, Role::kWriter, ""}, {name, role, password}}),
                 report);
  report.Expect(graph::ParseRole(graph::RoleName(role)) == role && !graph::ParseRole("root"),
                "the name of a role is misread");
}

void TryListLimits(Random& rng, TrialReport& report) {
  const int64_t count = OneOf(rng, {0, 1'000, 1'001});
  std::vector<graph::UserRecord> users;
  for (std::string& name : NumberedNames(count)) {
    users.push_back({std::move(name), graph::UserRecord::Role::kAdmin, ""});
  }
  report.BeginCase(absl::StrCat("a list of ", count, " users"));
  ExpectValidity(count <= 1'000, graph::ValidateUsers(users), report);
  const size_t definitions = 256 + rng.Below(2);
  const size_t bytes = (3u << 20) + rng.Below(2);
  report.BeginCase(absl::StrCat(definitions, " definitions of ", bytes, " bytes"));
  ExpectValidity(definitions == 256 || bytes == 3u << 20,
                 graph::CheckSchemaBytes(definitions, bytes), report);
}

}  // namespace

void TryValidation(Random& rng, TrialReport& report) {
  for (int i = 0; i < kValidationCases && report.ok(); ++i) {
    TryElementRules(rng, report);
    TryDefinitionRules(rng, report);
    if (i % 3 == 0) TryPropertyTypes(rng, report);
    if (i % 3 == 0) TryUserRules(rng, report);
  }
  TryListLimits(rng, report);
}

}  // namespace graphdb::sim
