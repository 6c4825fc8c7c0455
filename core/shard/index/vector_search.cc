#include "core/shard/index/vector_search.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <queue>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/lookup_map.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/applier.h"
#include "core/shard/image_read.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/journal.h"

namespace graphdb::shard {
namespace {

constexpr Threshold kChunkRows{"vector-chunk-rows", 512};
constexpr Threshold kSpareRows{"vector-spare-rows", 64};
constexpr Threshold kVectorVisitsPerElement{"vector-visits", 16};  // of SearchLimits::elements_max
constexpr size_t kLoadedBytesPerByte = 4;                          // of SearchLimits::bytes_max
constexpr absl::string_view kLoadedWhole = "\xff";                 // above every position

// The rows with the highest bounds.
class Candidates {
 public:
  explicit Candidates(const v1::VectorSearch& search)
      : query_({search.query().begin(), search.query().end()}, search.euclidean()),
        count_(search.candidates()) {}

  void Add(const VectorChunk& chunk) {
    chunk.codes.Bound(query_, &bounds_);
    for (size_t row = 0; row < bounds_.size(); ++row) {
      if (bounds_[row] <= others_) continue;
      best_.emplace(bounds_[row], chunk.versions[row].first);
      if (best_.size() <= count_) continue;
      others_ = best_.top().first;
      best_.pop();
    }
  }

  void MoveTo(v1::SearchResult* result) {
    for (; !best_.empty(); best_.pop()) {
      result->add_bounds(best_.top().first);
      result->add_candidates(best_.top().second);
    }
    result->set_others_bound(others_);
  }

 private:
  using Row = std::pair<graph::Similarity, uint64_t>;

  const graph::CodedQuery query_;
  const size_t count_;
  std::vector<graph::Similarity> bounds_;
  std::priority_queue<Row, std::vector<Row>, std::greater<>> best_;
  graph::Similarity others_ = -1;
};

// Brings a part to the timestamp of a search, and extends it by one page.
class PartEditor {
 public:
  PartEditor(const SearchContext& context, const v1::SearchNodes& search, VectorPart part)
      : context_(context),
        filter_(search.filter()),
        search_(search.vectors()),
        part_(std::move(part)) {
    const storage::SlotSet slots = SlotsOf(context.state);
    std::vector<storage::SlotRange> spans;
    for (const storage::SlotRange& span : slots.ranges()) {
      const Slot first = std::max(span.first, Slot(static_cast<uint16_t>(search_.slots().first())));
      const Slot last = std::min(span.last, Slot(static_cast<uint16_t>(search_.slots().last())));
      if (first <= last) spans.push_back({first, last});
    }
    positions_ = PositionsOf(spans);
  }

  VectorPart& part() { return part_; }

  absl::Status CatchUp() {
    const Timestamp before = std::exchange(part_.as_of, context_.ts);
    if (before == context_.ts) return absl::OkStatus();
    if (before > context_.ts && GRAPHDB_MUTANT("rule-X10.older-search")) return absl::OkStatus();
    const auto is_loaded = [this](absl::string_view position) {
      const auto holds = [position](const storage::KeyRange& one) {
        return one.Contains(position);
      };
      return position < part_.loaded_to && absl::c_any_of(positions_, holds);
    };
    GRAPHDB_ASSIGN_OR_RETURN(
        const auto written,
        WrittenAfter(context_.reader, context_.shard, context_.state.indexes(), filter_,
                     std::min(before, context_.ts), is_loaded, context_.limits.elements_max));
    if (!written.has_value()) {
      if (!GRAPHDB_MUTANT("rule-X10.walks-again")) WalkAgain();
      return absl::OkStatus();
    }
    VersionReader versions(context_.reader, TagOfElements(filter_.relationships()));
    for (const std::string& key : *written) {
      GRAPHDB_COVER("shard.vector_changed");
      ++part_.changes;
      GRAPHDB_ASSIGN_OR_RETURN(const auto version, versions.At(key, context_.ts));
      if (!version.has_value() || (before < context_.ts && version->ts <= before)) continue;
      if (GRAPHDB_MUTANT("rule-X10.adds-changes")) continue;
      GRAPHDB_RETURN_IF_ERROR(Add(key, *version).status());
    }
    return absl::OkStatus();
  }

  absl::Status LoadPage() {
    if (part_.loaded_to == kLoadedWhole) return absl::OkStatus();
    const LookupMap<std::pair<uint64_t, uint64_t>, bool> known = LaterRows();
    ElementScan scan(context_, filter_.relationships(), filter_.label());
    size_t visits = 0;
    size_t bytes = 0;
    const auto may_visit = [&] {
      return visits++ < context_.limits.elements_max * kVectorVisitsPerElement() &&
             bytes < context_.limits.bytes_max * kLoadedBytesPerByte;
    };
    const auto take = [&](const VisibleEntry& entry) -> absl::Status {
      if (known.Contains(std::pair(IdAt(entry.position).value(), entry.ts.value()))) {
        ++part_.loaded;
        return absl::OkStatus();
      }
      const std::string key = scan.KeyOf(entry);
      GRAPHDB_ASSIGN_OR_RETURN(const auto record, scan.RecordOf(entry, key));
      if (!record.has_value()) return absl::OkStatus();
      bytes += record->size();
      GRAPHDB_ASSIGN_OR_RETURN(const bool added, Add(key, {entry.ts, *record}));
      part_.loaded += added ? 1 : 0;
      return absl::OkStatus();
    };
    GRAPHDB_ASSIGN_OR_RETURN(part_.loaded_to,
                             scan.Walk(positions_, part_.loaded_to, may_visit, take));
    if (part_.loaded_to.empty()) {
      part_.loaded_to = std::string(kLoadedWhole);
      part_.has_later_rows = false;
    }
    return absl::OkStatus();
  }

  void Finish() {
    if (open_ != nullptr) open_->codes.ShrinkToFit();
  }

 private:
  // The rows stay, so the walk reads only the versions that are new.
  void WalkAgain() {
    GRAPHDB_COVER("shard.vectors_walked_again");
    part_.loaded_to.clear();
    part_.has_later_rows = true;
    part_.loaded = part_.changes = 0;
  }

  LookupMap<std::pair<uint64_t, uint64_t>, bool> LaterRows() const {
    LookupMap<std::pair<uint64_t, uint64_t>, bool> rows;
    for (size_t i = 0; i < part_.chunks.size() && part_.has_later_rows; ++i) {
      for (const auto& version : part_.chunks[i]->versions) rows.Insert(version, true);
    }
    return rows;
  }

  absl::StatusOr<bool> Add(const std::string& key, const VersionReader::Live& version) {
    GRAPHDB_ASSIGN_OR_RETURN(const bool labeled,
                             ElementHasLabel(key, version.record, filter_.label()));
    if (!labeled) return false;
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Value value,
                             DecodeProperty(key, version.record, search_.property()));
    const std::optional<graph::Vector> vector = graph::VectorOf(value, Dimensions());
    if (!vector.has_value()) return false;
    GRAPHDB_RETURN_IF_ERROR(OpenChunk());
    open_->codes.Add(*vector);
    open_->versions.Append({IdAt(key).value(), version.ts.value()});
    return true;
  }

  size_t Dimensions() const { return static_cast<size_t>(search_.query_size()); }

  // Other searches may be reading the last chunk, so it is copied.
  absl::Status OpenChunk() {
    auto& chunks = part_.chunks;
    if (chunks.empty() || chunks.back()->versions.size() >= kChunkRows()) {
      Finish();
      open_ = std::make_shared<VectorChunk>(VectorChunk{graph::VectorCodes(Dimensions()), {}});
      chunks.push_back(open_);
    } else if (open_ == nullptr) {
      GRAPHDB_RETURN_IF_ERROR(chunks.back()->mapping.Verify());
      chunks.back() = open_ = std::make_shared<VectorChunk>(*chunks.back());
    }
    return absl::OkStatus();
  }

  const SearchContext& context_;
  const v1::NodeFilter& filter_;
  const v1::VectorSearch& search_;
  std::vector<storage::KeyRange> positions_;
  VectorPart part_;
  std::shared_ptr<VectorChunk> open_;  // the last chunk, once it is this editor's own
};

bool IsMostlyOutdated(const VectorPart& part) {
  return part.loaded_to == kLoadedWhole &&
         std::max(part.rows(), part.loaded + part.changes) > 2 * part.loaded + kSpareRows();
}

absl::StatusOr<v1::SearchResult> SearchWithPart(const SearchContext& context,
                                                const v1::SearchNodes& search,
                                                VectorPartRef* part) {
  const std::string from(PositionOfCursor(search.from()));
  const VectorPart start{LineageOf(context.state), context.ts, from, false, {}};
  const VectorPart* const known = part->get();
  const bool is_valid = known != nullptr && !start.lineage.empty() &&
                        known->lineage == start.lineage && !IsMostlyOutdated(*known);
  const bool continues = is_valid && from <= known->loaded_to;
  const bool keeps =
      continues ? known->as_of <= context.ts : from.empty() && !start.lineage.empty();
  PartEditor editor(context, search, continues ? *known : start);
  VectorPart& now = editor.part();
  GRAPHDB_RETURN_IF_ERROR(editor.CatchUp());
  // The earlier pages of this search have covered the rows below `from`.
  const bool needs_old_rows = from < now.loaded_to || now.has_later_rows;
  const size_t first_chunk = needs_old_rows ? 0 : now.rows() / kChunkRows();
  const bool skips = now.loaded_to < from;
  if (skips) now.loaded_to = from;
  GRAPHDB_RETURN_IF_ERROR(editor.LoadPage());
  editor.Finish();
  Candidates candidates(search.vectors());
  for (size_t i = first_chunk; i < now.chunks.size(); ++i) candidates.Add(*now.chunks[i]);
  v1::SearchResult result;
  candidates.MoveTo(&result);
  if (now.loaded_to != kLoadedWhole) result.set_resume(CursorAt(kByElement, now.loaded_to));
  if (keeps && !skips) *part = std::make_shared<const VectorPart>(std::move(now));
  return result;
}

}  // namespace

size_t VectorPart::rows() const {
  return chunks.empty() ? 0 : (chunks.size() - 1) * kChunkRows() + chunks.back()->versions.size();
}

size_t VectorPart::heap_bytes() const {
  size_t total = 0;
  for (const auto& chunk : chunks) total += chunk->heap_bytes();
  return total;
}

void PageOutVectors(size_t heap_bytes_max, env::CacheFiles& files, VectorPartRef* part) {
  size_t bytes = *part == nullptr ? 0 : (*part)->heap_bytes();
  if (bytes <= heap_bytes_max) return;
  auto moved = std::make_shared<VectorPart>(*std::exchange(*part, nullptr));
  env::Pager pager(files);
  absl::Status added;
  for (std::shared_ptr<const VectorChunk>& chunk : moved->chunks) {
    if (!added.ok() || bytes <= heap_bytes_max || chunk->heap_bytes() == 0) continue;
    const auto copy = std::make_shared<VectorChunk>(*chunk);
    bytes -= std::exchange(chunk, copy)->heap_bytes();
    added =
        pager.Add(copy->mapping, std::tuple_cat(copy->codes.arrays(), std::tie(copy->versions)));
  }
  if (!pager.Finish().ok() || !added.ok()) return;
  GRAPHDB_COVER("shard.vectors_paged_out");
  *part = std::move(moved);
}

std::string VectorPartName(const v1::SearchNodes& search) {
  std::string name(1, search.filter().relationships() ? 'r' : 'n');
  PutBytes(&name, search.filter().label());
  PutBytes(&name, search.vectors().property());
  PutVarint64(&name, static_cast<uint64_t>(search.vectors().query_size()));
  PutVarint64(&name, search.vectors().slots().first());
  PutVarint64(&name, search.vectors().slots().last());
  return name;
}

absl::StatusOr<v1::SearchResult> SearchVectors(const SearchContext& context,
                                               const v1::SearchNodes& search, VectorPartRef* part) {
  absl::StatusOr<v1::SearchResult> result = SearchWithPart(context, search, part);
  if (!absl::IsDataLoss(result.status()) || *part == nullptr) return result;
  // The damage may be in a chunk of the part, and the engine has the same vectors.
  *part = nullptr;
  return SearchWithPart(context, search, part);
}

}  // namespace graphdb::shard
