// NodeMarks: a set of the nodes of an image, as a bitmap whose pages are allocated when they are
// first used. Its time and memory follow the nodes that are added, not the size of the graph.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {

class NodeMarks {
 public:
  bool Has(image::Number node) const {
    const size_t page = node / kPageNodes;
    return page < places_.size() && (words_[places_[page] + WordOf(node)] & BitOf(node)) != 0;
  }
  // Returns whether the node is new.
  bool Add(image::Number node) {
    const size_t page = node / kPageNodes;
    if (page >= places_.size() || places_[page] == 0) Allocate(page);
    uint64_t& word = words_[places_[page] + WordOf(node)];
    const bool is_new = (word & BitOf(node)) == 0;
    word |= BitOf(node);
    return is_new;
  }
  void Clear() {
    for (const uint32_t page : used_) places_[page] = 0;
    used_.clear();
    words_.resize(kPageWords);
  }
  size_t MemoryBytes() const {
    return (places_.size() + used_.size()) * sizeof(uint32_t) + words_.size() * sizeof(uint64_t);
  }

 private:
  static constexpr size_t kPageWords = 32;
  static constexpr size_t kPageNodes = 64 * kPageWords;

  static size_t WordOf(image::Number node) { return node % kPageNodes / 64; }
  static uint64_t BitOf(image::Number node) { return uint64_t{1} << node % 64; }

  void Allocate(size_t page) {
    if (page >= places_.size()) places_.resize(page + 1);
    places_[page] = static_cast<uint32_t>(words_.size());
    used_.push_back(static_cast<uint32_t>(page));
    words_.resize(words_.size() + kPageWords);
  }

  std::vector<uint32_t> places_;  // of each page in `words_`
  std::vector<uint32_t> used_;    // the pages that have a place
  // The first page stays empty, and stands for all that have no place.
  std::vector<uint64_t> words_ = std::vector<uint64_t>(kPageWords);
};

}  // namespace graphdb::cypher
