#include "core/storage/span_set.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/threshold.h"

namespace graphdb::storage {
namespace {

constexpr Threshold kChunkSpans{"chunk-spans", 64};

// A chunk may be half empty.
size_t MemoryOfSpan(const DeadSpan& span) {
  return 2 * sizeof(DeadSpan) + span.begin.size() + span.end.size();
}

template <typename Spans>
auto SpanEndingAfter(Spans& spans, absl::string_view key) {
  return std::partition_point(spans.begin(), spans.end(),
                              [key](const DeadSpan& span) { return span.end <= key; });
}

}  // namespace

size_t SpanSet::ChunkEndingAfter(absl::string_view key) const {
  const auto ends_before = [key](const auto& chunk) { return chunk->back().end <= key; };
  return std::partition_point(chunks_.begin(), chunks_.end(), ends_before) - chunks_.begin();
}

SpanSet::Chunk& SpanSet::Unshared(size_t index) {
  std::shared_ptr<Chunk>& chunk = chunks_[index];
  if (chunk.use_count() > 1) chunk = std::make_shared<Chunk>(*chunk);
  return *chunk;
}

const DeadSpan* SpanSet::FirstEndingAfter(absl::string_view key) const {
  const size_t index = ChunkEndingAfter(key);
  return index == chunks_.size() ? nullptr : &*SpanEndingAfter(*chunks_[index], key);
}

const DeadSpan* SpanSet::FirstReaching(absl::string_view key) const {
  const auto ends_below = [key](const DeadSpan& span) { return span.end < key; };
  const auto chunk = std::partition_point(chunks_.begin(), chunks_.end(),
                                          [&](const auto& one) { return ends_below(one->back()); });
  if (chunk == chunks_.end()) return nullptr;
  return &*std::partition_point((*chunk)->begin(), (*chunk)->end(), ends_below);
}

DeadSpan SpanSet::Extract(const DeadSpan& member) {
  const size_t index = ChunkEndingAfter(member.begin);
  const ptrdiff_t offset = &member - chunks_[index]->data();
  Chunk& chunk = Unshared(index);
  const auto found = chunk.begin() + offset;
  DeadSpan span = std::move(*found);
  chunk.erase(found);
  bytes_ -= MemoryOfSpan(span);
  const auto at = chunks_.begin() + static_cast<ptrdiff_t>(index);
  if (chunk.empty()) {
    chunks_.erase(at);
  } else if (at + 1 != chunks_.end() && chunk.size() + at[1]->size() <= kChunkSpans() / 2) {
    chunk.insert(chunk.end(), at[1]->begin(), at[1]->end());
    chunks_.erase(at + 1);
  }
  return span;
}

void SpanSet::Insert(DeadSpan span) {
  bytes_ += MemoryOfSpan(span);
  if (chunks_.empty()) {
    chunks_.emplace_back(std::make_shared<Chunk>())->push_back(std::move(span));
    return;
  }
  const size_t index = std::min(ChunkEndingAfter(span.begin), chunks_.size() - 1);
  Chunk& chunk = Unshared(index);
  const auto next = SpanEndingAfter(chunk, span.begin);
  chunk.insert(next, std::move(span));
  if (chunk.size() < std::max<size_t>(kChunkSpans(), 2)) return;
  const auto middle = chunk.begin() + static_cast<ptrdiff_t>(chunk.size() / 2);
  auto upper = std::make_shared<Chunk>(std::make_move_iterator(middle),
                                       std::make_move_iterator(chunk.end()));
  chunk.erase(middle, chunk.end());
  chunks_.insert(chunks_.begin() + static_cast<ptrdiff_t>(index) + 1, std::move(upper));
}

}  // namespace graphdb::storage
