// ListItems: the items of a list in a Value or a cypher::Datum. A list of floats may be *packed*:
// it is then one array of doubles, which conversions share instead of copying, and its items are
// built only if a caller asks for them.
//
// This makes loading embeddings cheap. A separate kind of value for vectors would need a case in
// every function on lists, and a new record format. If only the array were charged, whether a
// statement fits would depend on which functions have read the list.
//
// Invariants:
//   1. A packed list is not empty.
//   2. No result, stored byte or charge of memory depends on whether a list is packed.
//
// The const methods are thread-safe.
#pragma once

#include <atomic>  // LINT-OK(include): for Packed::items
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/threshold.h"

namespace graphdb::graph {

using PackedFloats = std::shared_ptr<const std::vector<double>>;

// Decoders pack a list that has at least this many items, if all of them are floats.
inline constexpr Threshold kPackedFloatsMin{"packed-floats", 8};

inline PackedFloats PackFloats(std::vector<double> floats) {
  return std::make_shared<const std::vector<double>>(std::move(floats));
}

template <typename Item>
class ListItems {
 public:
  using Items = std::vector<Item>;

  explicit ListItems(Items items) : items_(std::move(items)) {}
  explicit ListItems(PackedFloats floats) : packed_(std::make_unique<Packed>()) {
    GRAPHDB_CHECK(floats != nullptr && !floats->empty());
    packed_->floats = std::move(floats);
  }

  size_t size() const { return is_packed() ? packed_->floats->size() : items_.size(); }
  bool is_packed() const { return packed_ != nullptr; }
  const PackedFloats& floats() const {
    GRAPHDB_CHECK(is_packed());
    return packed_->floats;
  }

  // Returns the same object at each call.
  const Items& items() const { return is_packed() ? Unpacked() : items_; }
  // The list is not packed afterwards.
  Items& mutable_items() {
    if (is_packed()) {
      items_ = std::move(Unpacked());
      packed_.reset();
    }
    return items_;
  }

 private:
  struct Packed {
    ~Packed() { delete items.load(); }

    PackedFloats floats;
    // LINT-OK(thread): workers share values, and no result depends on which of them sets this
    std::atomic<Items*> items = nullptr;
  };

  Items& Unpacked() const {
    Items* const known = packed_->items.load();
    return known != nullptr ? *known : Unpack();
  }

  // If several threads get here, all use the items of the first one to finish.
  [[gnu::noinline]] Items& Unpack() const {
    auto own = std::make_unique<Items>();
    own->reserve(size());
    for (const double item : *packed_->floats) own->push_back(Item::Float(item));
    Items* first = nullptr;
    return packed_->items.compare_exchange_strong(first, own.get()) ? *own.release() : *first;
  }

  Items items_;  // empty if the list is packed
  std::unique_ptr<Packed> packed_;
};

}  // namespace graphdb::graph
