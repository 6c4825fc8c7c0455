#include "core/txn/leader/search_memory.h"

#include <utility>

#include "core/base/threshold.h"
#include "core/shard/records.h"

namespace graphdb::txn {
namespace {

constexpr Threshold kSupersededSetsMax{"superseded-sets", 16};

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
    : memory_(std::move(memory)), ts_(ts) {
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

void SearchLoan::Return(const shard::StoredRead& read) {
  if (!read.search.has_value()) return;
  if (found_.has_value()) list_->Extend(*read.search, ts_, *found_);
  if (read.search->has_vectors())
    memory_->vectors.TakeBack(name_, lent_vectors_, std::move(aids_.vectors));
  if (aids_.terms.has_value()) memory_->postings.TakeBack(terms_loan_, *std::move(aids_.terms));
  if (memory_->superseded.contains(name_)) memory_->superseded[name_] = std::move(aids_.superseded);
}

}  // namespace graphdb::txn
