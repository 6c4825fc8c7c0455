#include "core/shard/index/term_loader.h"

#include <memory>

#include "absl/strings/match.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/entries.h"
#include "core/shard/records.h"

namespace graphdb::shard {
namespace {

// A few milliseconds of work, for which a read may have to wait.
constexpr Threshold kLoadAheadSteps{"load-ahead-steps", 16'384};
constexpr size_t kStepsPerVersionLookup = 16;  // an entry is one step
constexpr Threshold kLoadAheadPostingsMin{"load-ahead-postings", 16};

}  // namespace

absl::StatusOr<CachedTerms> TermLoader::LoadSome(const env::KvReader& snapshot) {
  GRAPHDB_CHECK(!done_);
  GRAPHDB_ASSIGN_OR_RETURN(const auto state, GetRecord<v1::ShardStateRecord>(
                                                 snapshot, "shard state", StateKey(source_.shard)));
  if (!state.has_value()) return absl::DataLossError("the shard has no state record");
  const SearchContext context{snapshot, source_.shard, *state, source_.ts, {}};
  EntryWalker walker(context, PropertyPrefix(source_.shard, source_.index_number));
  VersionReader reader(snapshot, TagOfElements(source_.relationships));
  CachedTerms terms;
  const auto take = [&](const VisibleEntry& entry) -> absl::Status {
    if (term_key_.empty() || !absl::StartsWith(entry.position, term_key_)) {
      GRAPHDB_RETURN_IF_ERROR(EndTerm(&terms));
      GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view key, TermKeyAt(entry.position));
      term_key_ = std::string(key);
    }
    ++entries_read_;
    GRAPHDB_ASSIGN_OR_RETURN(const bool live, IsLive(entry, reader));
    if (!live && !GRAPHDB_MUTANT("rule-X9.loads-live-postings")) return absl::OkStatus();
    GRAPHDB_ASSIGN_OR_RETURN(postings_.emplace_back(),
                             text::Frequency::Of(IdAt(entry.position).value(), entry.value));
    return absl::OkStatus();
  };
  steps_ = 0;
  const auto may_visit = [this] { return steps_++ < kLoadAheadSteps(); };
  GRAPHDB_ASSIGN_OR_RETURN(next_, walker.Walk(next_, kEndOfPositions, may_visit, take));
  done_ = next_.empty();
  if (!done_ && !GRAPHDB_MUTANT("rule-X9.loads-whole-terms")) return terms;
  GRAPHDB_RETURN_IF_ERROR(EndTerm(&terms));
  return terms;
}

absl::StatusOr<bool> TermLoader::IsLive(const VisibleEntry& entry, VersionReader& reader) {
  const Superseded* const superseded = source_.superseded.get();
  if (superseded != nullptr && superseded->complete() &&
      !superseded->MayHave(IdAt(entry.position).value())) {
    return true;
  }
  const absl::string_view position = entry.position.substr(term_key_.size());
  if (const auto* const known = versions_.Find(position)) return *known == entry.ts;
  steps_ += kStepsPerVersionLookup;
  GRAPHDB_ASSIGN_OR_RETURN(const auto version,
                           reader.At(KeyAt(source_.relationships, position), source_.ts));
  std::optional<Timestamp>& visible = versions_[std::string(position)];
  if (version.has_value()) visible = version->ts;
  return visible == entry.ts;
}

absl::Status TermLoader::EndTerm(CachedTerms* terms) {
  if (postings_.size() >= kLoadAheadPostingsMin()) {
    GRAPHDB_COVER("shard.term_loaded_ahead");
    GRAPHDB_ASSIGN_OR_RETURN(
        text::PackedList::Ref list,
        text::PackedList::Change(std::make_shared<text::PackedList>(), {}, std::move(postings_)));
    (*terms)[term_key_] = {std::move(list), "", source_.ts, source_.index_number};
  }
  postings_.clear();
  return absl::OkStatus();
}

}  // namespace graphdb::shard
