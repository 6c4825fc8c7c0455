#include "core/cypher/library/index_options.h"

#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/value/error.h"
#include "core/graph/schema_rules.h"
#include "core/graph/text/analyzer.h"
#include "core/graph/vector.h"

namespace graphdb::cypher {
namespace {

using graph::IndexDefinition;
using graph::IndexKind;

constexpr char kAnalyzerVersionKey[] = "fulltext.analyzer_version";

absl::Status BadOption(absl::string_view key, absl::string_view problem) {
  return RuntimeError("ArgumentError", "InvalidArgumentValue",
                      absl::StrCat("the index option '", key, "' ", problem));
}

absl::Status SetAnalyzer(absl::string_view key, const Datum& value, IndexDefinition& index) {
  if (!value.is_string() || !text::IsAnalyzer(value.string())) {
    return BadOption(key, "must be a name that db.index.fulltext.listAvailableAnalyzers() lists");
  }
  index.analyzer = value.string();
  return absl::OkStatus();
}

absl::Status SetAnalyzerVersion(absl::string_view key, const Datum& value, IndexDefinition& index) {
  for (uint32_t version = 1; version <= text::kAnalyzerVersion; ++version) {
    if (!value.is_number() || value.number() != version) continue;
    index.analyzer_version = version;
    return absl::OkStatus();
  }
  return BadOption(key, absl::StrCat("must be an integer from 1 to ", text::kAnalyzerVersion));
}

// An analyzer that version 1 lacks leaves no choice to the cluster.
absl::Status SettleAnalyzerVersion(IndexDefinition& index) {
  const uint32_t least = text::VersionWithAnalyzer(index.analyzer, /*version=*/1);
  if (index.analyzer_version == 0 && least > 1) index.analyzer_version = text::kAnalyzerVersion;
  if (index.analyzer_version == 0 || index.analyzer_version >= least) return absl::OkStatus();
  return BadOption(kAnalyzerVersionKey, absl::StrCat("must be at least ", least,
                                                     " for the analyzer '", index.analyzer, "'"));
}

// JavaScript sends whole numbers as floats.
absl::Status SetDimensions(absl::string_view key, const Datum& value, IndexDefinition& index) {
  const double count = value.is_number() ? value.number() : 0;
  if (count >= 1 && count <= graph::kDimensionsMax) index.dimensions = static_cast<uint32_t>(count);
  if (index.dimensions != 0 && index.dimensions == count) return absl::OkStatus();
  return BadOption(key, absl::StrCat("must be an integer from 1 to vector.dimensions_max (",
                                     graph::kDimensionsMax, ")"));
}

absl::Status SetSimilarity(absl::string_view key, const Datum& value, IndexDefinition& index) {
  const std::string name = value.is_string() ? absl::AsciiStrToLower(value.string()) : "";
  index.euclidean = name == "euclidean";
  if (index.euclidean || name == "cosine") return absl::OkStatus();
  return BadOption(key, "must be 'cosine' or 'euclidean'");
}

absl::Status IgnoreFlag(absl::string_view key, const Datum& value, IndexDefinition&) {
  return value.is_boolean() ? absl::OkStatus() : BadOption(key, "must be a boolean");
}

absl::Status IgnoreNumber(absl::string_view key, const Datum& value, IndexDefinition&) {
  return value.is_number() ? absl::OkStatus() : BadOption(key, "must be a number");
}

absl::Status IgnoreQuantization(absl::string_view key, const Datum& value, IndexDefinition&) {
  const std::string name = value.is_string() ? absl::AsciiStrToLower(value.string()) : "";
  if (name == "none" || name == "scalar" || name == "binary") return absl::OkStatus();
  return BadOption(key, "must be 'none', 'scalar' or 'binary'");
}

absl::Status IgnoreCorner(absl::string_view key, const Datum& value, IndexDefinition&) {
  const auto is_number = [](const Datum& item) { return item.is_number(); };
  if (value.is_list() && absl::c_all_of(value.list(), is_number)) return absl::OkStatus();
  return BadOption(key, "must be a list of numbers");
}

struct Setting {
  IndexKind kind;
  absl::string_view key;
  absl::Status (*apply)(absl::string_view key, const Datum& value, IndexDefinition& index);
};

constexpr Setting kSettings[] = {
    {IndexKind::kFullText, "fulltext.analyzer", SetAnalyzer},
    {IndexKind::kFullText, kAnalyzerVersionKey, SetAnalyzerVersion},
    {IndexKind::kFullText, "fulltext.eventually_consistent", IgnoreFlag},
    {IndexKind::kVector, "vector.dimensions", SetDimensions},
    {IndexKind::kVector, "vector.similarity_function", SetSimilarity},
    {IndexKind::kVector, "vector.quantization.enabled", IgnoreFlag},
    {IndexKind::kVector, "vector.quantization.type", IgnoreQuantization},
    {IndexKind::kVector, "vector.default_search_expansion_factor", IgnoreNumber},
    {IndexKind::kVector, "vector.hnsw.m", IgnoreNumber},
    {IndexKind::kVector, "vector.hnsw.ef_construction", IgnoreNumber},
    {IndexKind::kPoint, "spatial.cartesian.min", IgnoreCorner},
    {IndexKind::kPoint, "spatial.cartesian.max", IgnoreCorner},
    {IndexKind::kPoint, "spatial.cartesian-3d.min", IgnoreCorner},
    {IndexKind::kPoint, "spatial.cartesian-3d.max", IgnoreCorner},
    {IndexKind::kPoint, "spatial.wgs-84.min", IgnoreCorner},
    {IndexKind::kPoint, "spatial.wgs-84.max", IgnoreCorner},
    {IndexKind::kPoint, "spatial.wgs-84-3d.min", IgnoreCorner},
    {IndexKind::kPoint, "spatial.wgs-84-3d.max", IgnoreCorner},
};

absl::Status ApplySettings(const DatumMap& settings, IndexDefinition& index) {
  for (const auto& [key, value] : settings) {
    const auto* const setting = absl::c_find_if(kSettings, [&, &name = key](const Setting& one) {
      return one.kind == index.kind && absl::EqualsIgnoreCase(one.key, name);
    });
    if (setting == std::end(kSettings)) {
      return BadOption(key, absl::StrCat("does not exist for this ", graph::KindTitle(index)));
    }
    GRAPHDB_RETURN_IF_ERROR(setting->apply(key, value, index));
  }
  return absl::OkStatus();
}

// Each kind has one implementation, which stands for all versions of Neo4j's provider.
absl::Status CheckProvider(absl::string_view key, const Datum& value,
                           const IndexDefinition& index) {
  const absl::string_view own = ProviderOf(index);
  const absl::string_view family = own.substr(0, own.rfind('-') + 1);
  if (value.is_string() && absl::StartsWithIgnoreCase(value.string(), family))
    return absl::OkStatus();
  return BadOption(key, absl::StrCat("must be '", own, "'"));
}

}  // namespace

absl::Status ApplyOptions(const Datum& options, IndexDefinition& index) {
  if (index.kind == IndexKind::kFullText) {
    index.analyzer = text::kDefaultAnalyzer;
    index.analyzer_version = 0;
  }
  if (options.is_null()) return absl::OkStatus();
  if (!options.is_map()) {
    return RuntimeError("TypeError", "InvalidArgumentType",
                        absl::StrCat("OPTIONS takes a map, not ", WithArticle(options.kind())));
  }
  for (const auto& [key, value] : options.map()) {
    if (absl::EqualsIgnoreCase(key, "indexProvider")) {
      GRAPHDB_RETURN_IF_ERROR(CheckProvider(key, value, index));
    } else if (!absl::EqualsIgnoreCase(key, "indexConfig")) {
      return BadOption(key, "does not exist; the options are indexConfig and indexProvider");
    } else if (!value.is_map()) {
      return BadOption(key, "must be a map");
    } else {
      GRAPHDB_RETURN_IF_ERROR(ApplySettings(value.map(), index));
    }
  }
  return index.kind == IndexKind::kFullText ? SettleAnalyzerVersion(index) : absl::OkStatus();
}

absl::string_view ProviderOf(const IndexDefinition& index) {
  constexpr absl::string_view kProviders[] = {"range-1.0", "text-2.0", "point-1.0", "fulltext-1.0",
                                              "vector-2.0"};
  if (index.properties.empty()) return "token-lookup-1.0";
  return kProviders[index.kind < IndexKind::kKey ? static_cast<size_t>(index.kind) : 0];
}

DatumMap SettingsOf(const IndexDefinition& index) {
  DatumMap settings;
  if (index.kind == IndexKind::kFullText) {
    settings["fulltext.analyzer"] = Datum::String(index.analyzer);
    settings["fulltext.eventually_consistent"] = Datum::Boolean(false);
  }
  if (index.kind == IndexKind::kVector) {
    settings["vector.similarity_function"] =
        Datum::String(index.euclidean ? "EUCLIDEAN" : "COSINE");
  }
  if (index.dimensions != 0) settings["vector.dimensions"] = Datum::Integer(index.dimensions);
  return settings;
}

Datum OptionsOf(const IndexDefinition& index) {
  if (!index.has_index()) return Datum();
  DatumMap settings = SettingsOf(index);
  if (index.kind == IndexKind::kFullText)
    settings[kAnalyzerVersionKey] = Datum::Integer(index.analyzer_version);
  return Datum::Map({{"indexConfig", Datum::Map(std::move(settings))},
                     {"indexProvider", Datum::String(std::string(ProviderOf(index)))}});
}

}  // namespace graphdb::cypher
