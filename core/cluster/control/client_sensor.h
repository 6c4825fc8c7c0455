// ClientSensor: tells a background job whether a database has clients. Every transaction takes a
// timestamp, so the gaps between the job's own timestamps show the clients of all nodes.
//
// Not synchronised.
#pragma once

#include <cstdint>

#include "core/base/ids.h"
#include "core/env/time.h"

namespace graphdb::cluster::control {

class ClientSensor {
 public:
  // Without clients, `sample` would be at most `expected` above the previous one.
  void Note(Timestamp sample, uint64_t expected, Instant now) {
    measured_ = last_ != Timestamp();
    if (measured_ && sample.value() > last_.value() + expected) active_until_ = now + kActiveFor;
    last_ = sample;
  }

  // Whether it has had two samples.
  bool measured() const { return measured_; }
  bool SeesClients(Instant now) const { return now < active_until_; }

 private:
  static constexpr Duration kActiveFor = Duration::Seconds(1);

  Timestamp last_;
  bool measured_ = false;
  Instant active_until_;
};

}  // namespace graphdb::cluster::control
