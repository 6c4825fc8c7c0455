// FlatMap: a sorted map in one array, for the few entries that every event looks at: the
// members of a group, the groups of a node. The part of std::flat_map (C++23) that is used here.
//
//   FlatMap<NodeId, Instant> heard;
//   heard[node] = now;
//   for (const auto& [node, when] : heard) ...
//
// Invariants:
//   1. Keys rise. Whoever iterates leaves them as they are.
//
// An insertion or a removal takes linear time, and ends all references and iterators.
// Not synchronised.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <utility>
#include <vector>

#include "core/base/check.h"

namespace graphdb {

template <typename K, typename V>
class FlatMap {
 public:
  using value_type = std::pair<K, V>;
  using iterator = typename std::vector<value_type>::iterator;
  using const_iterator = typename std::vector<value_type>::const_iterator;

  FlatMap() = default;
  FlatMap(std::initializer_list<value_type> entries) { insert(entries.begin(), entries.end()); }

  iterator begin() { return entries_.begin(); }
  iterator end() { return entries_.end(); }
  const_iterator begin() const { return entries_.begin(); }
  const_iterator end() const { return entries_.end(); }
  size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }

  const_iterator lower_bound(const K& key) const { return begin() + Below(key); }
  iterator find(const K& key) { return begin() + PlaceOf(key); }
  const_iterator find(const K& key) const { return begin() + PlaceOf(key); }
  size_t count(const K& key) const { return find(key) == end() ? 0 : 1; }
  // REQUIRES: the key is there.
  const V& at(const K& key) const {
    const const_iterator found = find(key);
    GRAPHDB_CHECK(found != end());
    return found->second;
  }

  // False, and nothing changed, where the key is there already.
  template <typename... Arguments>
  std::pair<iterator, bool> emplace(const K& key, Arguments&&... arguments) {
    const iterator place = begin() + Below(key);
    if (place != end() && place->first == key) return {place, false};
    return {entries_.emplace(place, key, V(std::forward<Arguments>(arguments)...)), true};
  }
  V& operator[](const K& key) { return emplace(key).first->second; }
  template <typename Iterator>
  void insert(Iterator first, Iterator last) {
    for (; first != last; ++first) emplace(first->first, first->second);
  }

  iterator erase(const_iterator place) { return entries_.erase(place); }
  size_t erase(const K& key) {
    const iterator found = find(key);
    if (found == end()) return 0;
    erase(found);
    return 1;
  }
  void clear() { entries_.clear(); }

  friend bool operator==(const FlatMap&, const FlatMap&) = default;

 private:
  // How many keys are below. Which half it goes on in is no branch: the processor would guess
  // wrong every other time (Khuong and Morin, "Array layouts for comparison-based searching", 3.2).
  ptrdiff_t Below(const K& key) const {
    if (entries_.empty()) return 0;
    size_t first = 0;
    for (size_t left = entries_.size(); left > 1; left -= left / 2) {
      first += entries_[first + left / 2].first < key ? left / 2 : 0;
    }
    return static_cast<ptrdiff_t>(first + (entries_[first].first < key ? 1 : 0));
  }
  // That of end() where the key isn't there.
  ptrdiff_t PlaceOf(const K& key) const {
    const const_iterator place = lower_bound(key);
    return (place != end() && place->first == key ? place : end()) - begin();
  }

  std::vector<value_type> entries_;
};

}  // namespace graphdb
