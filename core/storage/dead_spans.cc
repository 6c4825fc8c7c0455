#include "core/storage/dead_spans.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/storage/element_keys.h"
#include "core/storage/keys.h"

namespace graphdb::storage {
namespace {

constexpr Threshold kDeadSpanBytes{"dead-span-bytes", DeadSpans::kBytesMax};
// The horizon of layer n lies the nth power of this many timestamps behind the read.
constexpr Threshold kLayerLag{"dead-span-lag", 64};
constexpr Threshold kPieceStepsMin{"dead-piece-steps", kStepsPerSeek};
// These two bound the work of TakeBack.
constexpr Threshold kLoanSpans{"loan-spans", 4096};
constexpr Threshold kLoanPuts{"loan-puts", 32'768};
constexpr int kEvictionCandidates = 8;

bool OverlapsVersions(absl::string_view begin, absl::string_view end) {
  const auto overlaps = [&](Tag tag) {
    const KeyRange all = LogicalRange(tag, {Slot(0), Slot(kSlotCount - 1)});
    return begin < all.end && end > all.begin;
  };
  return overlaps(Tag::kEdge) || overlaps(Tag::kNode) || overlaps(Tag::kRelationship);
}

// Adds the union of `span` and the spans that it overlaps or touches.
void JoinSpan(DeadSpan span, SpanSet* set) {
  const KeyRange added{span.begin, span.end};
  uint64_t overlapped = 0;
  uint64_t touched = 0;
  for (const DeadSpan* next = set->FirstReaching(added.begin);
       next != nullptr && next->begin <= added.end; next = set->FirstReaching(added.begin)) {
    DeadSpan other = set->Extract(*next);
    (other.end == added.begin || other.begin == added.end ? touched : overlapped) += other.steps;
    span.dead_from = std::max(span.dead_from, other.dead_from);
    if (other.begin < span.begin) span.begin = std::move(other.begin);
    if (other.end > span.end) span.end = std::move(other.end);
  }
  span.steps = std::max(span.steps, overlapped) + touched;
  span.read_begin = span.read_end = true;
  set->Insert(std::move(span));
}

// The newer versions are uncovered too, or a hidden tombstone would no longer hide the new one.
absl::string_view FirstUncovered(absl::string_view key) {
  return GRAPHDB_MUTANT("rule-X11.uncovers-newer-versions") ? key : WithoutTimestamp(key);
}

const DeadSpan* SpanHitBy(const SpanSet& set, absl::string_view key) {
  const DeadSpan* const span = set.empty() ? nullptr : set.FirstEndingAfter(FirstUncovered(key));
  return span != nullptr && span->begin <= key ? span : nullptr;
}

// The steps that belong before `key`. Hashed keys are spread evenly over the span, but others may
// all lie on either side, so each side gets at least a quarter.
uint64_t StepsBefore(const DeadSpan& span, absl::string_view key) {
  const size_t common = absl::c_mismatch(span.begin, span.end).first - span.begin.begin();
  const auto number = [common](absl::string_view text) {
    constexpr size_t kDigits = 3;
    uint64_t value = 0;
    for (size_t i = common; i < common + kDigits; ++i) {
      value = value << 8 | (i < text.size() ? static_cast<uint8_t>(text[i]) : 0);
    }
    return value;
  };
  const uint64_t width = std::max<uint64_t>(number(span.end) - number(span.begin), 1);
  const uint64_t even = span.steps * (number(key) - number(span.begin)) / width;
  return std::clamp(even, span.steps / 4, span.steps - span.steps / 4);
}

// Pieces between two writes are dropped when they become light. The outer ones stay, because
// ascending or descending writes would otherwise wear away the piece that has all the dead entries.
void SplitSpans(const std::string& key, SpanSet* set) {
  while (const DeadSpan* const hit = SpanHitBy(*set, key)) {
    GRAPHDB_COVER("storage.dead_span_split");
    DeadSpan span = set->Extract(*hit);
    const bool both = span.begin < FirstUncovered(key) && key + '\0' < span.end;
    const uint64_t before = both ? StepsBefore(span, key) : 0;
    std::array<DeadSpan, 2> pieces = {
        DeadSpan{std::move(span.begin), std::string(FirstUncovered(key)), span.dead_from,
                 span.steps, span.read_begin, false},
        DeadSpan{key + '\0', std::move(span.end), span.dead_from, span.steps, false,
                 span.read_end}};
    if (both) {
      pieces[0].steps = before;
      pieces[1].steps -= before;
    }
    for (DeadSpan& piece : pieces) {
      const bool stays = piece.read_begin || piece.read_end || piece.steps >= kPieceStepsMin();
      if (stays && piece.begin < piece.end) set->Insert(std::move(piece));
    }
  }
}

}  // namespace

absl::string_view WithoutTimestamp(absl::string_view key) {
  if (key.size() < kKeyHeadBytes + sizeof(uint64_t)) return key;
  switch (TagOfKey(key)) {
    case Tag::kEdge:
    case Tag::kLabelIndex:
    case Tag::kNode:
    case Tag::kPropertyIndex:
    case Tag::kRelationship:
    case Tag::kUniqueKey:
      return key.substr(0, key.size() - sizeof(uint64_t));
    default:
      return key;
  }
}

DeadSpans::Ahead DeadSpans::Find(absl::string_view key, Timestamp ts) const {
  Ahead ahead;
  for (size_t layer = ts == Timestamp() ? kEmptyLayer : 0; layer <= kEmptyLayer; ++layer) {
    const DeadSpan* const span = (*layers_)[layer].FirstEndingAfter(key);
    if (span == nullptr) continue;
    const bool holds_key = span->begin <= key;
    if (holds_key && (span->dead_from <= ts || GRAPHDB_MUTANT("rule-X11.span-timestamp"))) {
      if (ahead.skip == nullptr || span->end > ahead.skip->end) ahead.skip = span;
      continue;
    }
    if (holds_key) ahead.layer = std::min(layer + 1, kLastLayer);
    const absl::string_view bound = holds_key ? span->end : span->begin;
    if (ahead.until.empty() || bound < ahead.until) ahead.until = bound;
  }
  return ahead;
}

Timestamp DeadSpans::HorizonOf(size_t layer, Timestamp ts) {
  if (layer == 0) return ts;
  uint64_t lag = 1;
  for (size_t i = 0; i < layer; ++i) lag *= kLayerLag();
  return Timestamp(ts.value() - std::min(ts.value(), lag));
}

void DeadSpans::Learn(size_t layer, DeadSpan span) {
  if (span.dead_from == Timestamp()) layer = kEmptyLayer;
  if (loan_.has_value()) {
    if (loan_->spans++ < kLoanSpans()) JoinSpan(std::move(span), &loan_->learned[layer]);
    return;
  }
  if (ingestions_ > 0) return;
  JoinSpan(std::move(span), &Unshared()[layer]);
  while (bytes() > kDeadSpanBytes()) EvictOne();
}

void DeadSpans::OnPut(const std::string& key) {
  ++puts_;
  if (loans_ > 0) {
    last_puts_.push_back(key);
    if (last_puts_.size() > kLoanPuts()) last_puts_.pop_front();
  }
  for (size_t layer = 0; layer <= kEmptyLayer; ++layer) {
    if (SpanHitBy((*layers_)[layer], key) == nullptr) continue;
    if (!GRAPHDB_MUTANT("rule-X11.write-splits")) SplitSpans(key, &Unshared()[layer]);
    while (bytes() > kDeadSpanBytes()) EvictOne();
  }
}

void DeadSpans::OnBatch(const env::KvBatch& batch) {
  bool revives = false;
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind == env::KvBatch::Kind::kPut) {
      OnPut(op.key);
    } else if (op.kind == env::KvBatch::Kind::kDeleteRange) {
      revives = revives || OverlapsVersions(op.key, op.value);
    } else {
      revives = revives || (batch.may_roll_back() && OverlapsVersions(op.key, op.key));
    }
  }
  if (revives && !GRAPHDB_MUTANT("rule-X11.rollback-forgets")) Clear();
}

void DeadSpans::BeginIngestion() {
  ++ingestions_;
  if (!GRAPHDB_MUTANT("rule-X11.ingestion-forgets")) Clear();
}

void DeadSpans::EndIngestion() {
  --ingestions_;
  ++clears_;
}

void DeadSpans::Clear() {
  ++clears_;
  layers_ = std::make_shared<Layers>();
}

std::unique_ptr<DeadSpans> DeadSpans::Lend() {
  ++loans_;
  auto lent = std::make_unique<DeadSpans>();
  lent->layers_ = layers_;
  lent->loan_ = Loan{clears_, puts_, {}, 0};
  return lent;
}

void DeadSpans::TakeBack(DeadSpans& lent) {
  lent.layers_.reset();
  Loan& loan = *lent.loan_;
  const uint64_t missed = puts_ - loan.puts;
  const bool usable = loan.clears == clears_ && missed <= last_puts_.size();
  for (size_t layer = 0; usable && layer <= kEmptyLayer; ++layer) {
    SpanSet& learned = loan.learned[layer];
    for (size_t i = last_puts_.size() - missed; i < last_puts_.size() && !learned.empty(); ++i) {
      GRAPHDB_COVER("storage.lent_spans_outdated");
      if (!GRAPHDB_MUTANT("rule-X11.lent-spans-split")) SplitSpans(last_puts_[i], &learned);
    }
    learned.ForEach([&](const DeadSpan& span) { Learn(layer, span); });
  }
  if (--loans_ == 0) last_puts_.clear();
}

size_t DeadSpans::bytes() const {
  size_t sum = 0;
  for (const SpanSet& layer : *layers_) sum += layer.bytes();
  return sum;
}

DeadSpans::Layers& DeadSpans::Unshared() {
  if (layers_.use_count() > 1) layers_ = std::make_shared<Layers>(*layers_);
  return *layers_;
}

// Takes the lightest of the next few spans of the largest layer.
void DeadSpans::EvictOne() {
  GRAPHDB_COVER("storage.dead_span_evicted");
  Layers& layers = Unshared();
  SpanSet& set = *std::max_element(layers.begin(), layers.end(), [](const auto& a, const auto& b) {
    return a.bytes() < b.bytes();
  });
  const DeadSpan* lightest = nullptr;
  for (int i = 0; i < kEvictionCandidates; ++i) {
    const DeadSpan* next = set.FirstEndingAfter(hand_);
    if (next == nullptr) next = set.FirstEndingAfter({});
    if (lightest == nullptr || next->steps < lightest->steps) lightest = next;
    hand_ = next->end;
  }
  set.Extract(*lightest);
}

}  // namespace graphdb::storage
