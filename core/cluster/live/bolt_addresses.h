// The Bolt addresses of this database, which the other side of a live migration gives to drivers
// once this side is the primary.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "core/cluster/control/context.h"
#include "proto/live.pb.h"

namespace graphdb::cluster::live {

// Adds those of the nodes that answer. Asks nobody unless this node serves Bolt itself.
inline Task<void> AddBoltAddresses(const control::Context& context, v1::SideState* state) {
  if (context.options.bolt_address.empty()) co_return;
  v1::NodeRequest request;
  request.mutable_status();
  std::vector<Completion<control::NodeAnswer>> answers =
      context.AskAll(request, control::kAskNodeFor);
  for (Completion<control::NodeAnswer>& pending : answers) {
    const control::NodeAnswer answer = co_await pending;
    if (answer.ok() && !answer->status().bolt_address().empty()) {
      state->add_bolt_addresses(answer->status().bolt_address());
    }
  }
}

}  // namespace graphdb::cluster::live
