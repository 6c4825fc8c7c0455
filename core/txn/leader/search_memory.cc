#include "core/txn/leader/search_memory.h"

#include <utility>

#include "core/base/threshold.h"
#include "core/env/workers.h"
#include "core/shard/index/term_loader.h"
#include "core/shard/records.h"

namespace graphdb::txn {
namespace {

constexpr Threshold kSupersededSetsMax{"superseded-sets", 16};

// One pass of a TermLoader. Only the jobs of the workers own it, so that its snapshot is released
// when the node ends.
struct TermPass {
  env::Workers& workers;
  std::weak_ptr<SearchMemory> memory;
  uint64_t loan;
  // While a job runs, only the worker uses these three.
  std::unique_ptr<env::KvReader> snapshot;
  std::unique_ptr<shard::TermLoader> loader;
  absl::StatusOr<shard::CachedTerms> loaded = shard::CachedTerms();
};

// Returns whether the pass continues. An error ends it, and is reported by a search that meets it.
bool KeepLoadedTerms(TermPass& pass) {
  const std::shared_ptr<SearchMemory> memory = pass.memory.lock();
  if (memory == nullptr) return false;
  const bool useful =
      pass.loaded.ok() && memory->postings.AddAhead(pass.loan, *std::move(pass.loaded));
  if (useful && !pass.loader->done()) return true;
  memory->postings.EndPass(pass.loan, pass.loader->entries_read());
  return false;
}

// NOLINTNEXTLINE(misc-no-recursion): each call is an event of its own.
void ContinueTermPass(const std::shared_ptr<TermPass>& pass) {
  constexpr auto kLane = env::Workers::Lane::kBackground;
  pass->workers.Run(
      kLane, "postings.load", [pass] { pass->loaded = pass->loader->LoadSome(*pass->snapshot); },
      [pass] {
        if (KeepLoadedTerms(*pass)) return ContinueTermPass(pass);
        pass->workers.Run(kLane, "postings.free", [pass] { pass->loader.reset(); }, [] {});
      });
}

}  // namespace

void SearchMemory::Clear() {
  vectors.Clear();
  postings.Clear();
  lists.Clear();
  superseded.clear();
}

void SearchMemory::OnBatch(const env::KvBatch& batch) {
  postings.OnBatch(batch);
  lists.OnBatch(batch);
}

void SearchMemory::FollowSchema(uint64_t revision) {
  vectors.FollowSchema(revision);
  postings.FollowSchema(revision);
}

SearchLoan::SearchLoan(std::shared_ptr<SearchMemory> memory, const env::KvReader& engine,
                       ShardId shard, const shard::StoredRead& read, Timestamp ts)
    : memory_(std::move(memory)), shard_(shard), ts_(ts) {
  if (!read.search.has_value()) return;
  const v1::SearchNodes& search = *read.search;
  if (search.has_vectors()) {
    name_ = shard::VectorPartName(search);
    aids_.vectors = lent_vectors_ = memory_->vectors.Lend(name_);
    aids_.vector_bytes_max = memory_->vectors.RoomFor(name_);
    aids_.files = memory_->vectors.files();
  } else if (search.has_terms()) {
    name_ = search.terms().index().SerializeAsString();
    if (memory_->superseded.size() > kSupersededSetsMax()) memory_->superseded.clear();
    aids_.superseded = memory_->superseded[name_];
    aids_.terms = memory_->postings.Lend(engine, shard, search.terms(), ts, &terms_loan_);
  } else if (ShortLists::Serve(search)) {
    // The search itself reports an error.
    const std::optional<v1::ShardStateRecord> state =
        shard::GetRecord<v1::ShardStateRecord>(engine, "shard state", shard::StateKey(shard))
            .value_or(std::nullopt);
    if (!state.has_value()) return;
    list_ = memory_->lists.Find({engine, shard, *state, ts, {}}, search);
    if (list_ != nullptr) aids_.positions = list_->PositionsAt(ts, *state);
  }
}

void SearchLoan::Note(const absl::StatusOr<v1::ReadResponse>& answer) {
  if (list_ == nullptr || !answer.ok() || answer->search().index_missing()) return;
  v1::SearchResult& found = found_.emplace();
  found.set_resume(answer->search().resume());
  for (const v1::ReadEntry& entry : answer->search().nodes())
    found.add_nodes()->set_key(entry.key());
}

void SearchLoan::Return(const shard::StoredRead& read, std::unique_ptr<env::KvReader> snapshot) {
  if (!read.search.has_value()) return;
  if (found_.has_value()) list_->Extend(*read.search, ts_, *found_);
  if (read.search->has_vectors())
    memory_->vectors.TakeBack(name_, lent_vectors_, std::move(aids_.vectors));
  if (aids_.terms.has_value()) ReturnTerms(read.search->terms(), std::move(snapshot));
  if (memory_->superseded.contains(name_)) memory_->superseded[name_] = std::move(aids_.superseded);
}

void SearchLoan::ReturnTerms(const v1::TermSearch& search,
                             std::unique_ptr<env::KvReader> snapshot) {
  shard::PostingCache& cache = memory_->postings;
  // Only then is it known that the index is fit for cached terms at this timestamp.
  const bool has_read_index = aids_.terms->missed_postings > 0;
  shard::TermLoader::Source source{shard_, ts_, aids_.terms->index_number,
                                   search.index().relationships(), aids_.superseded};
  cache.TakeBack(terms_loan_, *std::move(aids_.terms));
  if (!has_read_index || snapshot == nullptr || cache.workers() == nullptr ||
      !cache.BeginPass(terms_loan_)) {
    return;
  }
  ContinueTermPass(std::make_shared<TermPass>(
      TermPass{*cache.workers(), memory_, terms_loan_, std::move(snapshot),
               std::make_unique<shard::TermLoader>(std::move(source))}));
}

}  // namespace graphdb::txn
