#include "prod/rocks/btree_memtable.h"

#include <rocksdb/version.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <cstring>
#include <deque>
#include <mutex>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "core/base/coding.h"

// RocksDB's interface does not promise the layout of an entry, the way in which MemTableRep::Get
// obtains its iterator, or who frees an iterator. Check all three before accepting another version.
static_assert((ROCKSDB_MAJOR == 7 && ROCKSDB_MINOR == 8) ||
                  (ROCKSDB_MAJOR == 9 && ROCKSDB_MINOR == 10),
              "the memtable depends on the internals of RocksDB 7.8 and 9.10");

namespace graphdb::prod {
namespace {

using rocksdb::Slice;

constexpr size_t kTrailerBytes = 8;  // of an internal key: sequence number and type
constexpr size_t kTreeBytesPerEntry = 40;

// An entry begins with the length of its internal key, as a varint.
Slice InternalKeyOf(const char* entry) {
  size_t size = 0;
  for (int shift = 0;; shift += 7) {
    const auto byte = static_cast<uint8_t>(*entry++);
    size |= size_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return {entry, size};
  }
}

// The beginning of a user key, padded with zeros, as numbers that sort like it.
struct Prefix {
  explicit Prefix(const Slice& internal_key) {
    char bytes[16] = {};
    std::memcpy(bytes, internal_key.data(),
                std::min(sizeof(bytes), internal_key.size() - kTrailerBytes));
    high = LoadBig64(bytes);
    low = LoadBig64(bytes + 8);
  }

  uint64_t high;
  uint64_t low;
};

struct Stored {
  explicit Stored(const char* stored) : prefix(InternalKeyOf(stored)), entry(stored) {}
  Slice key() const { return InternalKeyOf(entry); }

  Prefix prefix;
  const char* entry;
};

struct Sought {
  explicit Sought(const Slice& sought) : prefix(sought), internal_key(sought) {}
  Slice key() const { return internal_key; }

  Prefix prefix;
  Slice internal_key;
};

// Ascending by user key, and then descending by sequence number.
bool IsBefore(const Slice& a, const Slice& b) {
  const Slice user_a(a.data(), a.size() - kTrailerBytes);
  const Slice user_b(b.data(), b.size() - kTrailerBytes);
  if (const int order = user_a.compare(user_b); order != 0) return order < 0;
  return LoadFixed64(a.data() + user_a.size()) > LoadFixed64(b.data() + user_b.size());
}

struct Order {
  using is_transparent = void;

  template <typename A, typename B>
  bool operator()(const A& a, const B& b) const {
    if (a.prefix.high != b.prefix.high) return a.prefix.high < b.prefix.high;
    if (a.prefix.low != b.prefix.low) return a.prefix.low < b.prefix.low;
    return IsBefore(a.key(), b.key());
  }
};

// What the writer and the readers share.
struct Tree {
  std::mutex mutex;
  absl::btree_set<Stored, Order> entries;  // guarded by mutex
};

// Copies a few pointers at a time, so that it seldom holds the lock. It may miss entries that are
// inserted meanwhile, which are newer than any snapshot that it reads.
class Cursor : public rocksdb::MemTableRep::Iterator {
 public:
  explicit Cursor(Tree* tree) : tree_(tree) {}

  bool Valid() const override { return at_ < size_; }
  const char* key() const override { return window_[at_]; }

  void Next() override {
    if (++at_ < size_ || at_end_) return;
    const Stored last(window_[size_ - 1]);
    const std::lock_guard<std::mutex> lock(tree_->mutex);
    Load(tree_->entries.upper_bound(last), window_.size());
    for (size_t i = 0; i < size_; ++i) __builtin_prefetch(window_[i]);
  }
  void Seek(const Slice& internal_key, const char*) override {
    const std::lock_guard<std::mutex> lock(tree_->mutex);
    Load(tree_->entries.lower_bound(Sought(internal_key)), kLoadedBySeek);
  }
  void SeekToFirst() override {
    const std::lock_guard<std::mutex> lock(tree_->mutex);
    Load(tree_->entries.begin(), window_.size());
  }
  void Prev() override {
    const std::lock_guard<std::mutex> lock(tree_->mutex);
    LoadBefore(tree_->entries.lower_bound(Stored(key())));
  }
  void SeekForPrev(const Slice& internal_key, const char*) override {
    const std::lock_guard<std::mutex> lock(tree_->mutex);
    LoadBefore(tree_->entries.upper_bound(Sought(internal_key)));
  }
  void SeekToLast() override {
    const std::lock_guard<std::mutex> lock(tree_->mutex);
    LoadBefore(tree_->entries.end());
  }

 private:
  using Position = absl::btree_set<Stored, Order>::const_iterator;
  static constexpr size_t kLoadedBySeek = 6;

  // The lock is held in these two.
  void Load(Position position, size_t count) {
    const Position end = tree_->entries.end();
    at_ = 0;
    for (size_ = 0; size_ < count && position != end; ++position)
      window_[size_++] = position->entry;
    at_end_ = position == end;
  }
  void LoadBefore(Position position) {
    position == tree_->entries.begin() ? Load(tree_->entries.end(), 0) : Load(--position, 1);
  }

  Tree* const tree_;
  std::array<const char*, 32> window_;
  size_t size_ = 0;
  size_t at_ = 0;
  bool at_end_ = true;
};

// RocksDB destroys an iterator that it takes to be in its arena, but does not free it. That arena
// is not a public class, so the memory of such iterators comes from here.
class CursorStorage {
 public:
  rocksdb::MemTableRep::Iterator* Make(Tree* tree) {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (free_.empty()) free_.push_back(&slots_.emplace_back());
    void* const slot = free_.back();
    free_.pop_back();
    return new (slot) Placed(tree, this);
  }

 private:
  // Gives the slot back as the last step of the destruction.
  struct Lease {
    ~Lease() {
      const std::lock_guard<std::mutex> lock(storage->mutex_);
      storage->free_.push_back(slot);
    }
    CursorStorage* storage;
    void* slot;
  };
  struct Placed final : Lease, Cursor {
    Placed(Tree* tree, CursorStorage* owner) : Lease{owner, this}, Cursor(tree) {}
  };

  struct alignas(Placed) Room {
    char bytes[sizeof(Placed)];
  };

  std::mutex mutex_;
  std::deque<Room> slots_;   // guarded by mutex_
  std::vector<void*> free_;  // guarded by mutex_
};

class BtreeMemtable final : public rocksdb::MemTableRep {
 public:
  explicit BtreeMemtable(rocksdb::Allocator* allocator) : MemTableRep(allocator) {}

  void Insert(rocksdb::KeyHandle handle) override {
    const Stored stored(static_cast<const char*>(handle));
    const std::lock_guard<std::mutex> lock(tree_.mutex);
    tree_.entries.insert(stored);
    size_.store(tree_.entries.size(), std::memory_order_relaxed);
  }

  bool Contains(const char* entry) const override {
    const std::lock_guard<std::mutex> lock(tree_.mutex);
    return tree_.entries.contains(Stored(entry));
  }

  void Get(const rocksdb::LookupKey& key, void* context,
           bool (*visit)(void* context, const char* entry)) override {
    GetCursor cursor(&tree_);
    lent_ = &cursor;
    MemTableRep::Get(key, context, visit);
    lent_ = nullptr;
  }

  Iterator* GetDynamicPrefixIterator(rocksdb::Arena* arena) override {
    return arena == nullptr && lent_ != nullptr ? std::exchange(lent_, nullptr)
                                                : GetIterator(arena);
  }

  size_t ApproximateMemoryUsage() override {
    return size_.load(std::memory_order_relaxed) * kTreeBytesPerEntry;
  }

  Iterator* GetIterator(rocksdb::Arena* arena) override {
    return arena == nullptr ? new Cursor(&tree_) : cursors_.Make(&tree_);
  }

 private:
  // Only the base class can read a LookupKey. It asks for an iterator and never frees it, so Get
  // lends it one from the stack.
  struct GetCursor final : Cursor {
    using Cursor::Cursor;
    static void operator delete(void*) {}
  };
  static inline thread_local Iterator* lent_ = nullptr;

  mutable Tree tree_;
  std::atomic<size_t> size_{0};
  CursorStorage cursors_;
};

class Factory final : public rocksdb::MemTableRepFactory {
 public:
  using MemTableRepFactory::CreateMemTableRep;

  const char* Name() const override { return "graphdb.BtreeMemtable"; }
  rocksdb::MemTableRep* CreateMemTableRep(const rocksdb::MemTableRep::KeyComparator&,
                                          rocksdb::Allocator* allocator,
                                          const rocksdb::SliceTransform*,
                                          rocksdb::Logger*) override {
    return new BtreeMemtable(allocator);
  }
};

}  // namespace

std::shared_ptr<rocksdb::MemTableRepFactory> NewBtreeMemtableFactory() {
  return std::make_shared<Factory>();
}

}  // namespace graphdb::prod
