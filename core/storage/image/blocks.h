// Blocks: a table of immutable blocks, which the versions of an image share until one is changed.
// The arrays of a block lie on the heap or in the cache's files, and are read in the same way.
//
// Thread-safe while it is not changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/status_macros.h"
#include "core/env/paged_array.h"
#include "core/storage/image/archive.h"

namespace graphdb::image {

using env::PagedArray;

// The number of a node or a relationship in an image. Its high bits name a block, and its low bits
// a row there.
using Number = uint32_t;
inline constexpr Number kNoNumber = UINT32_MAX;

// Returns the object for a change, after copying it if it is shared. The image that an edit began
// with must stay alive, so that none of its objects has a single owner.
template <typename T>
T& Unshare(std::shared_ptr<const T>& object) {
  if (object.use_count() > 1) object = std::make_shared<T>(*object);
  return const_cast<T&>(*object);
}

// In bytes.
struct Footprint {
  size_t heap = 0;    // of arrays
  size_t mapped = 0;  // likewise
  size_t fixed = 0;   // of tables and headers, which cannot leave the heap

  size_t memory() const { return heap + fixed; }
};

// What does not depend on the type of the blocks.
class BlockTable {
 public:
  virtual size_t size() const = 0;
  // It lacks the blocks that have been changed since the last call of Settle.
  virtual Footprint footprint() const = 0;
  virtual bool settled() const = 0;
  virtual void Settle() = 0;
  // Gives blocks to the pager until at most `heap_max` bytes are left. Requires settled(). The
  // table must not be used until the pager has finished, and must then be settled.
  virtual absl::Status PageOut(env::Pager& pager, size_t heap_max) = 0;

  // Write returns kDataLoss if the block has been damaged in the files.
  virtual absl::Status Write(size_t i, Archive& out) const = 0;
  virtual void Read(size_t i, Archive& in) = 0;

 protected:
  ~BlockTable() = default;
};

// Selects the tables of an image that are to be changed.
using TableTest = bool (*)(const BlockTable&);

// T has the methods `arrays()` and `summary()`, which give all its fields as tuples of references.
template <typename T>
class Blocks final : public BlockTable {
 public:
  size_t size() const override { return blocks_.size(); }
  // Requires a block there.
  const T& operator[](size_t i) const { return *blocks_[i]; }
  const T* Find(size_t i) const { return i < blocks_.size() ? blocks_[i].get() : nullptr; }

  // kDataLoss if the block has been damaged in the files. It is called before a block is used to
  // make its successor, which would otherwise carry the damage under a new checksum.
  absl::Status Verify(size_t i) const {
    return Find(i) == nullptr ? absl::OkStatus() : blocks_[i]->mapping.Verify();
  }
  // Requires a block there. It fails like Verify.
  absl::StatusOr<T*> Edit(size_t i) {
    if (blocks_[i]->changing) return blocks_[i].get();
    GRAPHDB_RETURN_IF_ERROR(Verify(i));
    return &Own(i);
  }
  T& Put(size_t i, T block) {
    if (i >= blocks_.size()) blocks_.resize(i + 1);
    if (blocks_[i] == nullptr) ++count_;
    if (blocks_[i] == nullptr || !blocks_[i]->changing) BeginChange(i);
    blocks_[i] = std::make_shared<Stored>(std::move(block));
    return *blocks_[i];
  }

  Footprint footprint() const override {
    return {heap_, mapped_, count_ * sizeof(Stored) + blocks_.capacity() * sizeof(blocks_[0])};
  }
  bool settled() const override { return changing_.empty(); }
  void Settle() override {
    for (const size_t i : std::exchange(changing_, {})) {
      blocks_[i]->changing = false;
      heap_ += HeapBytes(*blocks_[i]);
      mapped_ += blocks_[i]->mapping.size();
    }
  }
  // It goes round, so that the blocks which were changed last tend to stay.
  absl::Status PageOut(env::Pager& pager, size_t heap_max) override {
    for (size_t left = size(); left > 0 && heap_ > heap_max; --left) {
      const size_t i = hand_ < size() ? hand_ : 0;
      hand_ = i + 1;
      if (blocks_[i] == nullptr || blocks_[i]->mapping.size() > 0) continue;
      T& block = Own(i);
      GRAPHDB_RETURN_IF_ERROR(pager.Add(blocks_[i]->mapping, block.arrays()));
    }
    return absl::OkStatus();
  }

  // Only the size, so that the blocks can follow in parts.
  void Transfer(Archive& archive) {
    auto count = static_cast<Number>(size());
    archive(count);
    if (archive.reads()) blocks_.resize(count);
  }
  absl::Status Write(size_t i, Archive& out) const override {
    bool exists = blocks_[i] != nullptr;
    out(exists);
    if (exists) TransferBlock(*blocks_[i], out);
    return Verify(i);
  }
  void Read(size_t i, Archive& in) override {
    bool exists = false;
    in(exists);
    if (exists) TransferBlock(Put(i, T()), in);
  }

 private:
  struct Stored : T {
    explicit Stored(T block) : T(std::move(block)) {}

    env::Mapping mapping;
    bool changing = true;  // it is listed in changing_, and belongs to this table alone
  };

  static size_t HeapBytes(T& block) {
    const auto sum = [](const auto&... array) { return (array.heap_bytes() + ...); };
    return std::apply(sum, block.arrays());
  }
  static void TransferBlock(T& block, Archive& archive) {
    std::apply(archive, std::tuple_cat(block.summary(), block.arrays()));
  }
  // Makes a settled block changeable, by copying it if it is shared or mapped.
  T& Own(size_t i) {
    Stored& old = *blocks_[i];
    if (blocks_[i].use_count() > 1 || old.mapping.size() > 0) return Put(i, old);
    BeginChange(i);
    old.changing = true;
    return old;
  }
  void BeginChange(size_t i) {
    changing_.push_back(i);
    if (blocks_[i] == nullptr) return;
    heap_ -= HeapBytes(*blocks_[i]);
    mapped_ -= blocks_[i]->mapping.size();
  }

  std::vector<std::shared_ptr<Stored>> blocks_;
  std::vector<size_t> changing_;
  size_t count_ = 0;  // of the blocks that exist
  size_t heap_ = 0;
  size_t mapped_ = 0;
  size_t hand_ = 0;
};

}  // namespace graphdb::image
