// Link: this cluster's calls to the two sides of its live migration.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "core/cluster/live/side.h"
#include "core/cluster/live/state.h"

namespace graphdb::cluster::live {

// Where the source is.
struct SourceName {
  std::string addresses;
  std::string cluster_id;
};

inline SourceName SourceOf(const v1::LiveState& state) {
  return {state.source(), state.source_cluster()};
}

class Link {
 public:
  using OnResponse = std::function<void(v1::ClientResponse)>;

  explicit Link(const Context& context) : context_(context) {}

  // One attempt. After a failure, the next call goes to the source's next address.
  SideResult Call(SourceName source, Side side, v1::SideRequest request);
  // As Call, in as many parts as the size and `items_max` require. Returns the reply to the last
  // part, or the first that is refused.
  SideResult Apply(SourceName source, Side side, v1::ApplyCopy copy, bool every_shard,
                   size_t items_max);
  // Passes a client's request to the source. OK if the last response has arrived.
  Task<absl::Status> Forward(std::string addresses, v1::ClientRequest request,
                             OnResponse on_response, Backlog backlog = nullptr);

 private:
  const Context& context_;
  size_t address_ = 0;
};

}  // namespace graphdb::cluster::live
