// What a transaction has done to one node or relationship.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/graph/element.h"

namespace graphdb::sim::rehearse {

struct ElementRef {
  bool relationship = false;
  uint64_t id = 0;

  friend auto operator<=>(const ElementRef&, const ElementRef&) = default;
};

// A relationship has its type as its label. The two states differ.
struct ElementChange {
  // The last state in which it existed.
  const graph::Node& element() const { return after.has_value() ? *after : before.value(); }

  std::optional<graph::Node> before;
  std::optional<graph::Node> after;
  ElementId start = {};  // of a relationship that was not deleted
  ElementId end = {};
};

using Changes = std::map<ElementRef, ElementChange>;

}  // namespace graphdb::sim::rehearse
