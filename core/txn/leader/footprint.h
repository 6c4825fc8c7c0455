// Footprint: the data of one shard that a reservation covers (rule T10).
//
// Its answers only decide who waits, so they may err in both directions for a large footprint.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/graph/index_key.h"
#include "core/shard/node_filter.h"
#include "core/shard/validation.h"
#include "proto/records.pb.h"

namespace graphdb::txn {

// A commit, a prepare or another footprint.
struct Contender {
  const shard::Touched& touched;
  const shard::NodeFilters& filters;
  bool holds_reads = false;  // it leaves intents on what it has read
};

class Footprint {
 public:
  // Takes the footprint out of a TAKE. kInvalidArgument if it is malformed.
  static absl::StatusOr<Footprint> Of(v1::Reserve* request);

  // If `other` could make the owner conflict, describes the data that both use.
  std::optional<std::string> Meets(const Contender& other, const env::KvReader& reader) const;
  bool MayMeet(const v1::PreparedRecord& prepared) const;

  Contender AsContender() const { return {touched_, part_->read_filters(), true}; }

 private:
  Footprint() = default;

  bool Covers(const std::string& key) const;
  std::optional<std::string> MeetsWrites(const Contender& other, const env::KvReader& reader) const;
  std::optional<std::string> MeetsReads(const Contender& other, const env::KvReader& reader) const;

  std::unique_ptr<const v1::TxnPart> part_;
  shard::Touched touched_;                 // points into `part_`
  std::vector<graph::IndexRange> ranges_;  // those of `touched_`, sorted and disjoint
  bool everything_ = false;
  bool guesses_ = false;  // a search may meet many writes by their labels alone
};

}  // namespace graphdb::txn
