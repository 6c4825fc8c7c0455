// Blocks: a table of immutable blocks, which the versions of an image share until one is changed.
//
// Thread-safe while it is not changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace graphdb::image {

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

template <typename T>
class Blocks {
 public:
  size_t size() const { return blocks_.size(); }
  // Requires a block there.
  const T& operator[](size_t i) const { return *blocks_[i]; }
  const T* Find(size_t i) const { return i < blocks_.size() ? blocks_[i].get() : nullptr; }

  T& Edit(size_t i) { return Unshare(blocks_[i]); }
  T& Put(size_t i, T block) {
    if (i >= blocks_.size()) blocks_.resize(i + 1);
    blocks_[i] = std::make_shared<T>(std::move(block));
    return Edit(i);
  }
  size_t table_bytes() const { return blocks_.capacity() * sizeof(blocks_[0]); }

 private:
  std::vector<std::shared_ptr<const T>> blocks_;
};

}  // namespace graphdb::image
