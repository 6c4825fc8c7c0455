// db.index.vector and SEARCH: exact search for the nearest vectors (rule X10).
#include "core/cypher/library/db_vector.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/index_calls.h"
#include "core/cypher/library/index_options.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace library {
namespace {

using Candidate = txn::CandidatePage::Candidate;

// Beyond so many candidates of one part, it is cheaper to read all elements.
constexpr Threshold kCandidatesMax{"vector-candidates", 16'384};
constexpr Threshold kCandidatesGrowth{"vector-growth", 8};
constexpr Threshold kReadCoordinatesMax{"vector-read-coordinates", 256u << 10};
constexpr size_t kCoordinatesPerRow = 64;  // of work
constexpr size_t kBytesPerScored = 64;

// One term of the filter of a SEARCH, as in db_vector.h.
class FilterTerm {
 public:
  explicit FilterTerm(const DatumList& term)
      : property_(term[0].string()), op_(term[1].string()), value_(term[2]) {
    if (op_ == "IN") items_ = ValueSet(ItemsOf(value_));
  }

  const std::string& property() const { return property_; }

  bool Accepts(const graph::Node& element) const {
    const auto stored = element.properties.find(property_);
    if (op_ == "IS NULL") return (stored == element.properties.end()) == value_.boolean();
    if (stored == element.properties.end()) return false;
    const Datum own = FromGraphValue(stored->second);
    if (op_ == "IN") return items_.Contains(own) && Equals(own, own) == Ternary::kTrue;
    if (op_ == "=") return Equals(own, value_) == Ternary::kTrue;
    if (op_ == "<>") return Equals(own, value_) == Ternary::kFalse;
    const Comparison less = op_ == "<" ? Comparison::kLess : Comparison::kLessEqual;
    const Comparison greater = op_ == ">" ? Comparison::kGreater : Comparison::kGreaterEqual;
    return Compare(op_[0] == '<' ? less : greater, own, value_) == Ternary::kTrue;
  }

 private:
  std::string property_;
  std::string op_;
  Datum value_;
  ValueSet items_;  // of IN
};

// The best elements among those that have been scored.
class Nearest {
 public:
  Nearest(ProcedureCall& call, txn::VectorSearch search, size_t count,
          std::vector<FilterTerm> filter)
      : call_(call),
        labels_(search.index.labels()),
        filter_(std::move(filter)),
        search_(std::move(search)),
        count_(count) {
    search_.index.more_labels.clear();  // the shards search one label at a time
  }

  // Asks the shards for more and more candidates, until no other element can be among the best.
  txn::AsyncOr<std::vector<text::Hit>> Find() && {
    bool complete = count_ == 0;
    for (size_t wanted = count_ + 1; !complete && wanted <= kCandidatesMax();
         wanted *= kCandidatesGrowth()) {
      search_.candidates = static_cast<uint32_t>(wanted);
      txn::CandidatePage all;
      for (const std::string& label : labels_) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadCandidates(label, all));
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ScoreCandidates(std::move(all.candidates)));
      complete = !MayBeAmongBest(all.others_bound) || GRAPHDB_MUTANT("rule-X10.asks-for-more");
      if (!complete) GRAPHDB_COVER("query.more_vector_candidates");
    }
    for (size_t i = 0; !complete && i < labels_.size(); ++i) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ScoreAll(i));
    }
    std::sort_heap(best_.begin(), best_.end(), text::IsBetter);
    co_return std::move(best_);
  }

 private:
  // An equal score may belong to a lower id.
  bool MayBeAmongBest(double bound) const {
    return bound >= 0 && (best_.size() < count_ || bound >= best_.front().score);
  }

  Task<absl::Status> ReadCandidates(std::string label, txn::CandidatePage& all) {
    search_.index.label = std::move(label);
    for (bool open = true; open; open = all.next.has_value()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(txn::CandidatePage page,
                                  co_await call_.transaction().FindCandidates(search_, all.next));
      GRAPHDB_CO_RETURN_IF_ERROR(call_.Hold(page.candidates.size() * sizeof(Candidate)));
      all.candidates.insert(all.candidates.end(), page.candidates.begin(), page.candidates.end());
      all.others_bound = std::max(all.others_bound, page.others_bound);
      all.next = std::move(page.next);
    }
    co_return absl::OkStatus();
  }

  // In the order of their bounds, so that most are never read.
  Task<absl::Status> ScoreCandidates(std::vector<Candidate> candidates) {
    std::sort(candidates.begin(), candidates.end(), [](const Candidate& a, const Candidate& b) {
      return std::pair(a.bound, a.id) > std::pair(b.bound, b.id);
    });
    const size_t most =
        std::max<size_t>(1, kReadCoordinatesMax() / std::max<size_t>(search_.query.size(), 256));
    size_t batch = std::min(most, 2 * count_);
    for (auto next = candidates.begin();; batch = std::min(most, 2 * batch)) {
      std::vector<uint64_t> ids;
      for (; next != candidates.end() && ids.size() < batch && MayBeAmongBest(next->bound);
           ++next) {
        if (scored_.insert(next->id).second) ids.push_back(next->id);
      }
      if (ids.empty()) co_return absl::OkStatus();
      GRAPHDB_CO_RETURN_IF_ERROR(call_.Hold(ids.size() * kBytesPerScored));
      GRAPHDB_CO_ASSIGN_OR_RETURN(const auto elements,
                                  co_await ReadElements(call_, search_.index.relationships, ids));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Score(elements));
    }
  }

  // The number of the first label of the index that it has, or the number of labels.
  size_t FirstLabelOf(const graph::Node& element) const {
    size_t i = 0;
    while (i < labels_.size() && !element.HasLabel(labels_[i])) ++i;
    return i;
  }

  Task<absl::Status> ScoreAll(size_t label) {
    txn::ElementSearch all;
    all.label = labels_[label];
    all.relationships = search_.index.relationships;
    std::optional<std::string> cursor;
    for (bool open = true; open; open = cursor.has_value()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(txn::ElementPage page,
                                  co_await call_.transaction().FindElements(all, cursor));
      std::vector<graph::Node> elements = txn::TakeElements(&page);
      std::erase_if(elements, [this, label](const graph::Node& one) {
        return scored_.contains(one.id.value()) || FirstLabelOf(one) < label;
      });
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Score(elements));
      cursor = std::move(page.next);
    }
    co_return absl::OkStatus();
  }

  // Unset for an element that is not in the index, which a candidate may have left, or that fails
  // the filter.
  std::optional<double> ScoreOf(const graph::Node& element) const {
    const auto value = element.properties.find(search_.index.properties[0]);
    const auto accepts = [&element](const FilterTerm& term) { return term.Accepts(element); };
    if (value == element.properties.end() || FirstLabelOf(element) == labels_.size() ||
        !std::ranges::all_of(filter_, accepts)) {
      return std::nullopt;
    }
    const std::optional<graph::Vector> vector =
        graph::VectorOf(value->second, search_.query.size());
    if (!vector.has_value()) return std::nullopt;
    if (search_.index.euclidean) return graph::EuclideanSimilarity(*vector, search_.query);
    return graph::CosineSimilarity(*vector, search_.query);
  }

  Task<absl::Status> Score(const std::vector<graph::Node>& elements) {
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await call_.Work(elements.size() * (1 + search_.query.size() / kCoordinatesPerRow)));
    const size_t before = best_.size();
    for (const graph::Node& element : elements) {
      const std::optional<double> score = ScoreOf(element);
      if (!score.has_value()) continue;
      best_.push_back({element.id.value(), *score});
      std::push_heap(best_.begin(), best_.end(), text::IsBetter);
      if (best_.size() <= count_) continue;
      std::pop_heap(best_.begin(), best_.end(), text::IsBetter);
      best_.pop_back();
    }
    co_return call_.Hold((best_.size() - before) * sizeof(text::Hit));
  }

  ProcedureCall& call_;
  const std::vector<std::string> labels_;
  const std::vector<FilterTerm> filter_;
  txn::VectorSearch search_;
  const size_t count_;
  std::vector<text::Hit> best_;  // a heap with the worst one first
  std::set<uint64_t> scored_;
};

absl::StatusOr<graph::Vector> QueryVectorOf(const ProcedureCall& call,
                                            const graph::IndexDefinition& index) {
  const size_t size = call[2].list_size();
  if (index.dimensions != 0 && size != index.dimensions) {
    return InvalidArgument(call.name(),
                           absl::StrCat("the query vector has ", size, " dimensions, but index `",
                                        index.name, "` has ", index.dimensions));
  }
  if (size == 0 || size > graph::kDimensionsMax) {
    return InvalidArgument(call.name(), absl::StrCat("the query vector has ", size,
                                                     " dimensions; expected 1 to "
                                                     "vector.dimensions_max (",
                                                     graph::kDimensionsMax, ")"));
  }
  graph::Vector query = call[2].numbers();
  if (!graph::IsIndexable(query)) {
    return InvalidArgument(call.name(), "the query vector must be finite in single precision");
  }
  if (!index.euclidean && graph::SquaredLength(query) == 0) {
    return InvalidArgument(call.name(), "the query vector cannot have the length 0");
  }
  return query;
}

Task<absl::Status> YieldNearest(ProcedureCall& call, graph::IndexDefinition index,
                                std::vector<FilterTerm> filter) {
  const bool relationships = index.relationships;
  txn::VectorSearch search;
  search.index = std::move(index);
  GRAPHDB_CO_ASSIGN_OR_RETURN(search.query, QueryVectorOf(call, search.index));
  const double count = call[1].number();  // JavaScript sends whole numbers as floats
  if (count < 0 || count != std::floor(count)) {
    co_return InvalidArgument(call.name(), "the number of neighbors must be a whole number from 0");
  }
  Nearest nearest(call, std::move(search), static_cast<size_t>(std::min(count, 1e15)),
                  std::move(filter));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<text::Hit> hits,
                              co_await std::move(nearest).Find());
  co_return co_await YieldHits(call, relationships, hits);
}

template <bool kOfRelationships>
Task<absl::Status> QueryVectors(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      graph::IndexDefinition index,
      co_await IndexOfCall(call, graph::IndexKind::kVector, kOfRelationships));
  co_return co_await YieldNearest(call, std::move(index), std::vector<FilterTerm>());
}

absl::StatusOr<std::vector<FilterTerm>> FilterOf(const DatumList& terms,
                                                 const graph::IndexDefinition& index) {
  std::vector<FilterTerm> filter;
  for (const Datum& term : terms) {
    const std::string& property = filter.emplace_back(term.list()).property();
    const auto end = index.properties.end();
    if (std::find(index.properties.begin() + 1, end, property) != end) continue;
    return WithNeo4jCode(
        RuntimeError("SemanticError", "PropertyNotFound",
                     absl::StrCat("SEARCH cannot filter by `", property, "`, because the index `",
                                  index.name, "` does not list it in WITH [...]")),
        "ClientError.Statement.PropertyNotFound");
  }
  return filter;
}

Task<absl::Status> Search(ProcedureCall& call) {
  absl::StatusOr<graph::IndexDefinition> index =
      co_await IndexOfCall(call, graph::IndexKind::kVector, call[4].boolean());
  if (std::optional<Error> error = ErrorOf(index.status())) {
    if (error->detail == "ProcedureCallFailed") error->detail = "IndexNotFound";
    co_return MakeError(*error);
  }
  GRAPHDB_CO_RETURN_IF_ERROR(index.status());
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<FilterTerm> filter, FilterOf(call[3].list(), *index));
  if (call[2].is_null()) co_return absl::OkStatus();
  if (std::optional<Error> error = ErrorOf(QueryVectorOf(call, *index).status())) {
    error->type = "TypeError";  // as in Neo4j
    co_return MakeError(*error);
  }
  co_return co_await YieldNearest(call, *std::move(index), std::move(filter));
}

constexpr BuiltinProcedure kSearch = {
    "SEARCH(index :: STRING, limit :: INTEGER | FLOAT, vector :: LIST<INTEGER | FLOAT> | NULL, "
    "filter :: LIST<ANY>, ofRelationships :: BOOLEAN) :: (element :: NODE | RELATIONSHIP, score :: "
    "FLOAT)",
    ProcedureMode::kRead, "", Search};

Task<absl::Status> CreateNodeIndex(ProcedureCall& call) {
  SchemaCommands* const schema = call.options().schema;
  if (schema == nullptr) co_return NotSupported(kNoOffset, "this procedure in this context");
  graph::IndexDefinition index{call[0].string(), call[1].string(), {call[2].string()}};
  index.kind = graph::IndexKind::kVector;
  DatumMap settings;
  settings["vector.dimensions"] = call[3];
  settings["vector.similarity_function"] = call[4];
  DatumMap options;
  options["indexConfig"] = Datum::Map(std::move(settings));
  GRAPHDB_CO_RETURN_IF_ERROR(ApplyOptions(Datum::Map(std::move(options)), index));
  co_return (co_await schema->Create(std::move(index), /*if_not_exists=*/false)).status();
}

constexpr BuiltinProcedure kVectorProcedures[] = {
    {"db.index.vector.createNodeIndex(indexName :: STRING, label :: STRING, propertyKey :: STRING, "
     "vectorDimension :: INTEGER | FLOAT, vectorSimilarityFunction :: STRING)",
     ProcedureMode::kSchema, "Creates a vector index on nodes, as CREATE VECTOR INDEX does.",
     CreateNodeIndex, kAsksServer},
    {"db.index.vector.queryNodes(indexName :: STRING, numberOfNearestNeighbours :: INTEGER | "
     "FLOAT, query "
     ":: LIST<INTEGER | FLOAT>) :: (node :: NODE, score :: FLOAT)",
     ProcedureMode::kRead,
     "Gives the nodes whose vectors are the most similar to the query, the best one first. The "
     "result is exact.",
     QueryVectors<false>},
    {"db.index.vector.queryRelationships(indexName :: STRING, numberOfNearestNeighbours :: INTEGER "
     "| FLOAT, "
     "query :: LIST<INTEGER | FLOAT>) :: (relationship :: RELATIONSHIP, score :: FLOAT)",
     ProcedureMode::kRead, "As db.index.vector.queryNodes, for an index on relationships.",
     QueryVectors<true>},
};

}  // namespace
}  // namespace library

const BuiltinProcedure& SearchProcedure() { return library::kSearch; }

absl::Span<const BuiltinProcedure> VectorProcedures() { return library::kVectorProcedures; }

}  // namespace graphdb::cypher
