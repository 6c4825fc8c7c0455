// ContentionHistory: what a gateway remembers in order to tell which statements of explicit
// transactions should reserve their data. The others pay no round trip for it.
//
// A *shape* is the hash of a statement's text without its literals. A *fingerprint* is the hash of
// the first statement of a transaction with its parameters, which the driver's retry shares.
//
// If leaders reported contended keys instead, every read would pay for it, and the gateway would
// still not know which key a statement updates next.
//
// Invariant: no result depends on it, and each table is bounded.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/env/time.h"

namespace graphdb::txn {

uint64_t ShapeOf(absl::string_view text);
uint64_t FingerprintOf(absl::string_view bytes);

class ContentionHistory {
 public:
  // What others can see of an open transaction that has updated keys without a reservation.
  struct Writer {
    std::string name;
    std::optional<Instant> idle_since;  // unset while a step or the commit runs
    bool waits = false;                 // for another Writer
    bool reserved = false;              // it has reserved its data since, or has ended
    bool has_rival = false;             // set by the rival
  };
  using WriterRef = std::shared_ptr<Writer>;

  struct Marked {
    Instant at;
    Duration pause;      // the longest of a client whose transaction has lost
    uint64_t times = 0;  // that it has been marked
    uint32_t turns_left = 0;
  };

  // Null unless the shape is contended. Valid until the next change.
  const Marked* Find(uint64_t shape, Instant now) const;
  void Mark(uint64_t shape, Duration pause, Instant now);
  // Notes that a statement has updated data. True during its first turns after a pause, when a
  // burst may be beginning on other gateways too.
  bool IsOnTrial(uint64_t shape, Instant now);
  // A shape is forgotten after enough turns that have found their data unchanged.
  void NoteTurn(uint64_t shape, bool changed, Instant now);

  void NoteLoser(uint64_t fingerprint, uint64_t priority, Instant now);
  // The priority of a transaction that has lost, for one successor.
  std::optional<uint64_t> Inherit(uint64_t fingerprint, Instant now);

  // The transaction that has updated the key without a reservation; null if there is none.
  WriterRef WriterOf(const std::string& key) const;
  void Add(const std::string& key, WriterRef writer) { writers_[key] = std::move(writer); }
  void Remove(const std::string& key, const WriterRef& writer);

  // Of the requests of all GrowingReservations, because a priority can pass from one to another.
  uint64_t& last_number() { return last_number_; }

 private:
  struct Loser {
    Instant at;
    uint64_t priority = 0;
  };

  struct Trial {
    Instant at;  // of the last update
    size_t turns_left = 0;
  };

  std::map<uint64_t, Marked> shapes_;
  std::map<uint64_t, Trial> trials_;
  std::map<uint64_t, Loser> losers_;
  std::map<std::string, WriterRef> writers_;
  uint64_t last_number_ = 0;
};

}  // namespace graphdb::txn
