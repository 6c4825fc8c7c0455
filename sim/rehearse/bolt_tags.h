// The tags of Bolt's messages, as a client knows them from the specification.
#pragma once

#include <cstdint>

namespace graphdb::sim::rehearse {

enum BoltTag : uint8_t {
  kBoltHello = 0x01,
  kBoltReset = 0x0f,
  kBoltRun = 0x10,
  kBoltBegin = 0x11,
  kBoltCommit = 0x12,
  kBoltRollback = 0x13,
  kBoltPull = 0x3f,
  kBoltSuccess = 0x70,
  kBoltRecord = 0x71,
};

}  // namespace graphdb::sim::rehearse
