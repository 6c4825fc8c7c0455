// ForwardingTickets: lets a node run each forwarded write at most once, although the network may
// repeat a message at any later time (rule T14). A sender numbers its writes under a ticket, which
// ends with this process or with the sender's next ticket.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/base/flat_map.h"
#include "core/base/ids.h"
#include "core/env/random.h"

namespace graphdb::cluster::statement {

class ForwardingTickets {
 public:
  // A write that this many later ones have overtaken is refused.
  static constexpr uint64_t kWindow = 64;

  // `random` differs between the processes of a node.
  explicit ForwardingTickets(Random random) : random_(random) {}

  // Never 0.
  uint64_t Issue(NodeId sender) {
    Ticket& ticket = tickets_[sender];
    ticket = {.id = random_.Next() | 1};
    return ticket.id;
  }

  // True at most once for each ticket and number.
  bool Admit(NodeId sender, uint64_t id, uint64_t number) {
    const auto found = tickets_.find(sender);
    if (found == tickets_.end() || found->second.id != id) return false;
    Ticket& ticket = found->second;
    if (number > ticket.highest) {
      const uint64_t step = number - ticket.highest;
      ticket.seen = step < kWindow ? ticket.seen << step : 0;
      ticket.highest = number;
    }
    const uint64_t behind = ticket.highest - number;
    if (behind >= kWindow || (ticket.seen >> behind & 1) != 0) return false;
    ticket.seen |= uint64_t{1} << behind;
    return true;
  }

 private:
  struct Ticket {
    uint64_t id = 0;
    uint64_t highest = 0;
    uint64_t seen = 0;  // bit i: the number highest - i
  };

  Random random_;
  FlatMap<NodeId, Ticket> tickets_;
};

}  // namespace graphdb::cluster::statement
