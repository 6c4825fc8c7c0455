// apoc.convert: JSON, and conversions between types.
#include <array>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/json.h"
#include "core/cypher/library/json_path.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

Result AsJson(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(std::string text, ToJson(context, args[0]));
  return Datum::String(std::move(text));
}

Result AsSortedJson(EvalContext& context, const Datum* args, size_t) {
  Datum value = args[0];
  if (value.is_node() || value.is_relationship()) {
    GRAPHDB_ASSIGN_OR_RETURN(value, AllProperties(context, value));
  }
  GRAPHDB_ASSIGN_OR_RETURN(std::string text, ToJson(context, value, args[1].boolean()));
  return Datum::String(std::move(text));
}

// `selection` is the path and its options. As in APOC, text after the first value is ignored.
Result Parsed(EvalContext& context, absl::string_view call, const Datum& json,
              const Datum* selection) {
  absl::string_view text = json.string();
  if (text.empty()) return Datum();
  GRAPHDB_RETURN_IF_ERROR(CountCopy(context, json));
  return TakeJson(context, call, text, selection[0].string(), selection[1]);
}

template <Datum::Kind kKind>
Result FromJson(EvalContext& context, const Datum* args, size_t) {
  const absl::string_view call =
      kKind == Datum::Kind::kMap ? "apoc.convert.fromJsonMap" : "apoc.convert.fromJsonList";
  // As a search at any depth, .a could only give a list, so for a map it means $.a.
  const bool is_rooted = kKind == Datum::Kind::kMap && absl::StartsWith(args[1].string(), ".");
  const std::array<Datum, 2> selection = {is_rooted ? Text("$" + args[1].string()) : args[1],
                                          args[2]};
  GRAPHDB_ASSIGN_OR_RETURN(Datum value, Parsed(context, call, args[0], selection.data()));
  if (value.is_null() || value.kind() == kKind) return value;
  return InvalidArgument(
      call, absl::StrCat("the JSON is ", WithArticle(value.kind()), ", not ", WithArticle(kKind)));
}

Result AtJsonPath(EvalContext& context, const Datum* args, size_t) {
  return Parsed(context, "apoc.json.path", args[0], args + 1);
}

Result JsonProperty(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(Datum stored, PropertyOf(args[0], args[1].string(), context));
  return stored.is_string() ? Parsed(context, "apoc.convert.getJsonProperty", stored, args + 2)
                            : stored;
}

Result ToList(EvalContext&, const Datum* args, size_t) {
  return args[0].is_null() ? Datum() : Datum::List(ConvertedToList(args[0]));
}

Result ToMap(EvalContext& context, const Datum* args, size_t) {
  return HasProperties(args[0]) ? AllProperties(context, args[0]) : Datum();
}

template <Datum::Kind kKind>
Result Only(EvalContext&, const Datum* args, size_t) {
  return args[0].kind() == kKind ? args[0] : Datum();
}

constexpr FunctionSpec kApocConvertFunctions[] = {
    Apoc("apoc.convert.fromJsonList(list :: STRING, path = \"\" :: STRING, pathOptions = null :: "
         "LIST<STRING>) :: LIST<ANY>",
         "The list that a JSON text has, or has at a path such as $.a[0].b.",
         FromJson<Datum::Kind::kList>),
    Apoc("apoc.convert.fromJsonMap(map :: STRING, path = \"\" :: STRING, pathOptions = null :: "
         "LIST<STRING>) :: MAP",
         "The map that a JSON text has, or has at a path such as $.a[0].b.",
         FromJson<Datum::Kind::kMap>),
    Apoc("apoc.convert.getJsonProperty(node :: NODE, key :: STRING, path = \"\" :: STRING, "
         "pathOptions = null :: LIST<STRING>) :: ANY",
         "The value of a property that holds JSON.", JsonProperty),
    Apoc("apoc.convert.getJsonPropertyMap(node :: NODE, key :: STRING, path = \"\" :: STRING, "
         "pathOptions = null :: LIST<STRING>) :: "
         "ANY",
         "The same as apoc.convert.getJsonProperty().", JsonProperty),
    Apoc("apoc.convert.toJson(value :: ANY) :: STRING", "A value as JSON, with sorted keys.",
         AsJson),
    Apoc("apoc.convert.toList(value :: ANY) :: LIST<ANY>",
         "A list as it is, a path as its nodes and relationships, and any other value as a list of "
         "one item.",
         ToList),
    Apoc("apoc.convert.toMap(map :: ANY) :: MAP",
         "A map, the properties of a node or relationship, or else null.", ToMap),
    Apoc("apoc.convert.toNode(node :: ANY) :: NODE", "The value if it is a node, or else null.",
         Only<Datum::Kind::kNode>, kShares),
    Apoc("apoc.convert.toRelationship(rel :: ANY) :: RELATIONSHIP",
         "The value if it is a relationship, or else null.", Only<Datum::Kind::kRelationship>,
         kShares),
    Apoc("apoc.convert.toSortedJsonMap(value :: ANY, ignoreCase = true :: BOOLEAN) :: STRING",
         "A map or the properties of a node as JSON. The outer keys are sorted with or without "
         "regard to case.",
         AsSortedJson),
    Apoc("apoc.json.path(json :: STRING, path = \"$\" :: STRING, pathOptions = null :: "
         "LIST<STRING>) :: ANY",
         "The value that a JSON text has at a path such as $.a[*].b.", AtJsonPath),
};

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> ApocConvertFunctions() { return library::kApocConvertFunctions; }

}  // namespace graphdb::cypher
