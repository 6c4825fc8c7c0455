// Fifo: a queue in one array, for those that every event looks at and that are mostly empty or
// short: writes under way, reads that wait. It stays in the same few bytes, where a std::deque
// walks through a chunk after another.
//
//   Fifo<Write> writes;
//   writes.push_back(write);
//   while (!writes.empty() && writes.front().done) writes.pop_front();
//
// Invariants:
//   1. No more places are spent than are in use: each call takes amortized constant time.
//
// An insertion or a removal ends all references and iterators. Not synchronised.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "core/base/check.h"

namespace graphdb {

template <typename T>
class Fifo {
 public:
  Fifo() = default;
  Fifo(const Fifo&) = default;
  Fifo(Fifo&& other) noexcept
      : items_(std::move(other.items_)), spent_(std::exchange(other.spent_, 0)) {}
  Fifo& operator=(Fifo other) noexcept {
    items_.swap(other.items_);
    spent_ = other.spent_;
    return *this;
  }

  auto begin() { return items_.begin() + spent_; }
  auto end() { return items_.end(); }
  auto begin() const { return items_.begin() + spent_; }
  auto end() const { return items_.end(); }
  size_t size() const { return static_cast<size_t>(end() - begin()); }
  bool empty() const { return items_.empty(); }

  // REQUIRES: it isn't empty.
  T& front() { return *begin(); }
  T& back() { return items_.back(); }
  const T& front() const { return *begin(); }
  const T& back() const { return items_.back(); }

  void push_back(T item) { items_.push_back(std::move(item)); }
  // Returns the first item. REQUIRES: there is one.
  T pop_front() {
    GRAPHDB_CHECK(!empty());
    T first = std::move(front());
    ++spent_;
    if (spent_ > end() - begin()) {
      items_.erase(items_.begin(), begin());
      spent_ = 0;
    }
    return first;
  }
  void clear() {
    items_.clear();
    spent_ = 0;
  }

 private:
  std::vector<T> items_;
  ptrdiff_t spent_ = 0;  // places at the front whose items have left
};

}  // namespace graphdb
