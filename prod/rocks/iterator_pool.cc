#include "prod/rocks/iterator_pool.h"

#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "prod/rocks/read_watch.h"
#include "prod/rocks/rocks_common.h"

namespace graphdb::prod {

bool IsWithinPrefix(absl::string_view lower, absl::string_view upper) {
  constexpr size_t kLast = kElementPrefixBytes - 1;
  if (lower.size() <= kLast || upper.size() <= kLast) return false;
  if (lower.substr(0, kLast) != upper.substr(0, kLast)) return false;
  const int step = static_cast<uint8_t>(upper[kLast]) - static_cast<uint8_t>(lower[kLast]);
  return step == 0 || (step == 1 && upper.size() == kElementPrefixBytes);
}

// RocksDB reads the upper bound through a pointer, and allows it to change before a seek.
struct IteratorPool::Cursor {
  explicit Cursor(OpenCursors& all) : open(all) {
    const std::lock_guard<std::mutex> lock(open.mutex_);
    open.cursors_.insert(this);
  }
  ~Cursor() {
    const std::lock_guard<std::mutex> lock(open.mutex_);
    open.cursors_.erase(this);
  }

  OpenCursors& open;
  bool by_prefix = false;
  uint64_t state = 0;
  std::string lower;
  std::string upper;
  rocksdb::Slice bound;
  std::optional<WatchedIterator> iterator;
};

IteratorPool::OpenCursors::~OpenCursors() {
  for (Cursor* const cursor : cursors_) cursor->iterator.reset();
}

class IteratorPool::Iterator final : public env::KvIterator {
 public:
  Iterator(IteratorPool* pool, absl::string_view lower, absl::string_view upper)
      : pool_(pool), cursor_(pool->Take(IsWithinPrefix(lower, upper))), it_(*cursor_->iterator) {
    // Counting slows a seek, so the lookup of a version by an element's id goes without it.
    counts_ = !cursor_->by_prefix || lower.size() != kElementPrefixBytes + sizeof(uint64_t) ||
              upper.size() != lower.size() + 1;
    cursor_->lower.assign(lower.data(), lower.size());
    cursor_->upper.assign(upper.data(), upper.size());
    cursor_->bound = cursor_->upper;
    Seek(lower);
  }
  ~Iterator() override { pool_->GiveBack(std::move(cursor_)); }

  void Seek(absl::string_view key) override {
    key = std::max<absl::string_view>(key, cursor_->lower);
    beyond_ = key >= cursor_->upper;
    passed_deletions_ = 0;
    if (!beyond_) Move([&] { it_.Seek(ToSlice(key)); });
  }
  bool Valid() const override { return !beyond_ && it_.Valid(); }
  void Next() override {
    GRAPHDB_CHECK(Valid());
    Move([this] { it_.Next(); });
  }
  absl::string_view key() const override { return ToView(it_.key()); }
  absl::string_view value() const override { return ToView(it_.value()); }
  absl::Status status() const override { return ToStatus(it_.status()); }
  uint64_t passed_deletions() const override { return passed_deletions_; }

 private:
  // RocksDB keeps these counters for each thread.
  template <typename F>
  void Move(F move) {
    if (!counts_) return move();
    const uint64_t& deletions = rocksdb::get_perf_context()->internal_delete_skipped_count;
    const uint64_t before = deletions;
    rocksdb::SetPerfLevel(rocksdb::kEnableCount);
    move();
    rocksdb::SetPerfLevel(rocksdb::kDisable);
    passed_deletions_ = deletions - before;
  }

  IteratorPool* const pool_;
  std::unique_ptr<Cursor> cursor_;
  WatchedIterator& it_;
  bool beyond_ = false;
  bool counts_ = false;
  uint64_t passed_deletions_ = 0;
};

IteratorPool::IteratorPool(rocksdb::DB& db, OpenCursors& open, const rocksdb::Snapshot* snapshot)
    : db_(db), open_(open), snapshot_(snapshot) {}

IteratorPool::~IteratorPool() = default;

std::unique_ptr<env::KvIterator> IteratorPool::Iterate(absl::string_view lower,
                                                       absl::string_view upper) {
  return std::make_unique<Iterator>(this, lower, upper);
}

std::unique_ptr<IteratorPool::Cursor> IteratorPool::Take(bool by_prefix) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (spare_[by_prefix] != nullptr) return std::move(spare_[by_prefix]);
  auto cursor = std::make_unique<Cursor>(open_);
  cursor->by_prefix = by_prefix;
  cursor->state = state_;
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_;
  options.iterate_upper_bound = &cursor->bound;
  options.total_order_seek = !by_prefix;
  options.prefix_same_as_start = by_prefix;
  cursor->iterator.emplace(db_, options);
  return cursor;
}

void IteratorPool::GiveBack(std::unique_ptr<Cursor> cursor) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (cursor->state == state_ && cursor->iterator->status().ok()) {
    spare_[cursor->by_prefix].swap(cursor);
  }
}

void IteratorPool::Outdate() {
  const std::lock_guard<std::mutex> lock(mutex_);
  ++state_;
  for (std::unique_ptr<Cursor>& spare : spare_) spare.reset();
}

}  // namespace graphdb::prod
