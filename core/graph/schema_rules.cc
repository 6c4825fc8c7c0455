#include "core/graph/schema_rules.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/property_type.h"
#include "core/graph/text/analyzer.h"
#include "core/graph/vector.h"

namespace graphdb::graph {
namespace {

struct KindNames {
  absl::string_view stored;
  absl::string_view title;
};

// By IndexKind, followed by uniqueness constraints.
constexpr KindNames kKinds[] = {{"index", "index"},
                                {"text", "text index"},
                                {"point", "point index"},
                                {"fulltext", "full-text index"},
                                {"vector", "vector index"},
                                {"key", "key constraint"},
                                {"existence", "existence constraint"},
                                {"type", "type constraint"},
                                {"unique", "uniqueness constraint"}};
constexpr size_t kUniqueness = std::size(kKinds) - 1;

const KindNames& NamesOf(const IndexDefinition& definition) {
  const bool uniqueness = definition.kind == IndexKind::kRange && definition.unique;
  return kKinds[std::min(uniqueness ? kUniqueness : static_cast<size_t>(definition.kind),
                         kUniqueness)];
}

absl::Status Invalid(const IndexDefinition& definition, absl::string_view problem) {
  return absl::InvalidArgumentError(
      absl::StrCat(KindTitle(definition), " `", definition.name, "` ", problem));
}

absl::Status ValidateLabels(const IndexDefinition& definition) {
  if (definition.is_basic() && definition.label.empty()) return absl::OkStatus();
  const absl::string_view what = definition.relationships ? "relationship type" : "label";
  if (definition.label.empty()) return Invalid(definition, absl::StrCat("needs a ", what));
  if (definition.more_labels.size() >= kIndexLabelsMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat("limit schema.index_labels_max (", kIndexLabelsMax, ") is exceeded"));
  }
  std::set<std::string> seen;
  for (const std::string& label : definition.labels()) {
    GRAPHDB_RETURN_IF_ERROR(ValidateName(what, label));
    if (seen.insert(label).second) continue;
    return absl::InvalidArgumentError(absl::StrCat(what, " `", label, "` is listed twice"));
  }
  return absl::OkStatus();
}

absl::Status ValidateSettings(const IndexDefinition& definition) {
  const IndexKind kind = definition.kind;
  if (kind > IndexKind::kType) {
    return absl::InvalidArgumentError(absl::StrCat(
        "`", definition.name, "` is of a kind that this program does not know; upgrade it"));
  }
  const bool of_text = kind == IndexKind::kFullText;
  const bool ranks = of_text || kind == IndexKind::kVector;
  if (kind != IndexKind::kRange && kind != IndexKind::kKey && !ranks &&
      definition.properties.size() > 1) {
    return Invalid(definition, "can have only one property");
  }
  if ((kind != IndexKind::kRange && definition.unique != (kind == IndexKind::kKey)) ||
      (!of_text && !definition.analyzer.empty()) || (!ranks && !definition.more_labels.empty()) ||
      (!of_text && definition.analyzer_version > 1) ||
      (kind != IndexKind::kVector && (definition.dimensions != 0 || definition.euclidean)) ||
      (kind != IndexKind::kType && definition.types != 0)) {
    return Invalid(definition, "has a setting of another kind");
  }
  if (definition.analyzer_version > text::kAnalyzerVersion) {
    return Invalid(definition, "has an analyzer version that this program lacks; upgrade it");
  }
  if (of_text && !text::IsAnalyzer(definition.analyzer, definition.analyzer_version)) {
    return Invalid(
        definition,
        absl::StrCat("names the unknown analyzer '", definition.analyzer,
                     "'; db.index.fulltext.listAvailableAnalyzers() lists the known ones"));
  }
  if (kind == IndexKind::kType && !IsPropertyType(definition.types)) {
    return Invalid(definition, "needs a type that a property can have");
  }
  if (definition.dimensions <= kDimensionsMax) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("limit vector.dimensions_max (", kDimensionsMax, ") is exceeded"));
}

}  // namespace

absl::string_view KindName(const IndexDefinition& definition) { return NamesOf(definition).stored; }
absl::string_view KindTitle(const IndexDefinition& definition) { return NamesOf(definition).title; }

bool SetKind(absl::string_view name, IndexDefinition* definition) {
  for (size_t i = 0; i < std::size(kKinds); ++i) {
    if (kKinds[i].stored != name) continue;
    definition->kind = i == kUniqueness ? IndexKind::kRange : static_cast<IndexKind>(i);
    definition->unique = i == kUniqueness || definition->kind == IndexKind::kKey;
    return true;
  }
  return false;
}

absl::Status ValidateDefinition(const IndexDefinition& definition) {
  GRAPHDB_RETURN_IF_ERROR(ValidateName("index name", definition.name));
  GRAPHDB_RETURN_IF_ERROR(ValidateSettings(definition));
  GRAPHDB_RETURN_IF_ERROR(ValidateLabels(definition));
  if (definition.properties.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("index `", definition.name, "` has no property"));
  }
  if (definition.properties.size() > kIndexPropertiesMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat("limit schema.index_properties_max (", kIndexPropertiesMax, ") is exceeded"));
  }
  std::set<absl::string_view> seen;
  for (const std::string& name : definition.properties) {
    GRAPHDB_RETURN_IF_ERROR(ValidateName("property key", name));
    if (seen.insert(name).second) continue;
    return absl::InvalidArgumentError(absl::StrCat("property `", name, "` is listed twice"));
  }
  return absl::OkStatus();
}

absl::Status ValidateDefinitions(const std::vector<IndexDefinition>& definitions) {
  if (definitions.size() > kIndexesMax) {
    return absl::ResourceExhaustedError(
        absl::StrCat("limit schema.indexes_max (", kIndexesMax, ") is exceeded"));
  }
  absl::string_view last;
  size_t bytes = 0;
  for (const IndexDefinition& definition : definitions) {
    GRAPHDB_RETURN_IF_ERROR(ValidateDefinition(definition));
    if (definition.name == kLabelIndexName) {
      return absl::InvalidArgumentError("the name `labels` belongs to the label index");
    }
    if (definition.name <= std::exchange(last, definition.name)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "index `", definition.name, "` is listed twice, or the names are not sorted"));
    }
    bytes += definition.name.size();
    for (const std::string& label : definition.labels()) bytes += label.size();
    for (const std::string& property : definition.properties) bytes += property.size();
  }
  return CheckSchemaBytes(definitions.size(), bytes);
}

absl::Status CheckSchemaBytes(size_t count, size_t bytes) {
  if (count <= kEarlyIndexesMax || bytes <= kSchemaBytesMax) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "limit schema.bytes_max (", kSchemaBytesMax,
      ") is exceeded by the definitions of indexes and constraints; use shorter names"));
}

std::string Describe(const IndexDefinition& definition) {
  const bool uniqueness = definition.kind == IndexKind::kRange && definition.unique;
  const std::string labels = absl::StrJoin(definition.labels(), "|");
  return absl::StrCat(
      uniqueness ? "constraint" : KindTitle(definition), " `", definition.name, "` on ",
      definition.relationships ? "[" : "(", labels.empty() ? "" : absl::StrCat(":", labels, " "),
      "{", absl::StrJoin(definition.properties, ", "), definition.relationships ? "}]" : "})");
}

std::vector<IndexDefinition> Without(const std::vector<IndexDefinition>& these,
                                     const std::vector<IndexDefinition>& others) {
  std::multimap<absl::string_view, const IndexDefinition*> by_name;
  for (const IndexDefinition& other : others) by_name.emplace(other.name, &other);
  std::vector<IndexDefinition> rest;
  for (const IndexDefinition& one : these) {
    const auto [first, end] = by_name.equal_range(one.name);
    const auto is_it = [&one](const auto& named) { return *named.second == one; };
    if (std::none_of(first, end, is_it)) rest.push_back(one);
  }
  return rest;
}

}  // namespace graphdb::graph
