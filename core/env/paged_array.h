// PagedArray: an array of plain values that lies either on the heap or in CacheFiles. A Pager moves
// the arrays of blocks to the files, and a Mapping is the place of one block there.
//
// Invariants:
//   1. A copy is on the heap, and only an array on the heap may be changed.
//   2. An array leaves the heap only after its bytes have reached the disk (rule R5).
//
// Value types; thread-safe while they are not changed.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "core/env/cache_files.h"

namespace graphdb::env {

template <typename T>
class PagedArray {
 public:
  PagedArray() = default;
  explicit PagedArray(std::vector<T> items) : own_(std::move(items)) { items_ = own_; }
  PagedArray(size_t size, T value) : PagedArray(std::vector<T>(size, value)) {}
  PagedArray(const PagedArray& other) : PagedArray(std::vector<T>(other.begin(), other.end())) {}
  PagedArray(PagedArray&& other) noexcept
      : items_(std::exchange(other.items_, {})), own_(std::move(other.own_)) {}
  PagedArray& operator=(PagedArray other) noexcept {
    std::swap(items_, other.items_);
    own_.swap(other.own_);
    return *this;
  }

  size_t size() const { return items_.size(); }
  bool empty() const { return items_.empty(); }
  const T* data() const { return items_.data(); }
  const T* begin() const { return data(); }
  const T* end() const { return data() + size(); }
  const T& operator[](size_t i) const { return items_[i]; }
  absl::string_view bytes() const {
    return {reinterpret_cast<const char*>(data()), items_.size_bytes()};
  }
  size_t heap_bytes() const { return own_.capacity() * sizeof(T); }

  void Set(size_t i, T value) { own_[i] = value; }
  // `capacity` is the size that the array is expected to reach.
  void Append(T value, size_t capacity = 0) {
    own_.reserve(capacity);
    own_.push_back(value);
    items_ = own_;
  }
  void AppendAll(std::span<const T> values) {
    own_.insert(own_.end(), values.begin(), values.end());
    items_ = own_;
  }
  void ShrinkToFit() {
    own_.shrink_to_fit();
    items_ = own_;
  }

 private:
  friend class Pager;

  void ReadFrom(const char* copy) {
    items_ = {reinterpret_cast<const T*>(copy), size()};
    own_ = std::vector<T>();
  }

  std::span<const T> items_;
  std::vector<T> own_;
};

// It is a member beside its arrays, and so a copy of it is empty.
class Mapping {
 public:
  Mapping() = default;
  Mapping(const Mapping&) {}
  Mapping(Mapping&&) noexcept = default;
  Mapping& operator=(Mapping&&) = default;

  size_t size() const { return size_; }  // 0 while the arrays are on the heap
  // Called before the arrays are copied, because a copy gets a checksum of its own. It reports a
  // mismatch to the files, which must then still exist, and returns kDataLoss.
  absl::Status Verify() const;

 private:
  friend class Pager;

  CacheFiles* files_ = nullptr;
  std::shared_ptr<const char> mapped_;
  size_t size_ = 0;
  uint32_t checksum_ = 0;
};

// It waits for the disk once for many blocks. One thread at a time.
class Pager {
 public:
  explicit Pager(CacheFiles& files) : files_(files) {}

  // Requires arrays on the heap. They and `mapping` must stay where they are until Finish, which
  // has to follow even after an error.
  template <typename... Arrays>
  absl::Status Add(Mapping& mapping, std::tuple<Arrays&...> arrays) {
    std::string all;
    const auto add = [&all](absl::string_view bytes) {
      all.append(bytes.data(), bytes.size());
      all.resize(Aligned(all.size()));
    };
    std::apply([&add](const auto&... array) { (add(array.bytes()), ...); }, arrays);
    return AddBytes(all, mapping, [arrays](const char* next) {
      const auto move = [&next](auto& array) {
        array.ReadFrom(next);
        next += Aligned(array.bytes().size());
      };
      std::apply([&move](auto&... array) { (move(array), ...); }, arrays);
    });
  }
  // After an error, some arrays are still on the heap. It reports a failed write-back to the files,
  // and returns kDataLoss.
  absl::Status Finish();

 private:
  using MoveArrays = absl::AnyInvocable<void(const char* block)>;
  struct Pending {
    Mapping* owner;
    Mapping mapping;
    MoveArrays move_arrays;
  };

  static size_t Aligned(size_t bytes) { return (bytes + 7) / 8 * 8; }
  absl::Status AddBytes(absl::string_view bytes, Mapping& owner, MoveArrays move_arrays);

  CacheFiles& files_;
  std::unique_ptr<BlockBatch> batch_;  // null until it has a block
  std::vector<Pending> pending_;
  size_t pending_bytes_ = 0;
};

}  // namespace graphdb::env
