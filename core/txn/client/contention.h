// What conflicts have done to one request, and to all requests of a node.
//
// Plain values.
#pragma once

#include <cstdint>
#include <string>

namespace graphdb::txn {

struct Contention {
  std::string name;  // of the request, as others see it; set by its caller
  uint32_t conflicts = 0;
  // While it waits for its turn: the name of a request before it, and the data that both use.
  std::string blocked_by;
  std::string resource;
};

struct ContentionStats {
  uint64_t conflicts_total = 0;     // attempts that were lost, also of explicit transactions
  uint64_t reservations_total = 0;  // requests that have reserved data
  uint64_t waiting = 0;             // requests that wait for their turn now
  uint64_t waited_ns_total = 0;
};

}  // namespace graphdb::txn
