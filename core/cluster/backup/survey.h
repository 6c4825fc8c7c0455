// Survey: a compact record of what a listing of the target shows, and its comparison with what the
// cluster believes that it has stored there (rule B9).
//
//   Survey survey;
//   for (const auto& object : objects) survey.Add(object);
//   std::optional<Loss> loss = survey.Compare(state.fulls(), horizon, period);
//
// Invariant: a moment counts as restorable only if no piece that a restore may choose for it has a
// fault.
//
// Not synchronised; a worker may use it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cluster/backup/piece.h"
#include "core/env/object_store.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::backup {

// Named limit "backup.sample_objects_max", for each kind of piece.
inline constexpr size_t kSampleObjectsMax = 32;

struct Loss {
  std::string what;
  std::vector<uint64_t> fulls;  // the timestamps of the full snapshots that cannot be used
  // Not 0 if the period has shrunk. Earlier full snapshots no longer lead to its end.
  uint64_t usable_from = 0;
  std::optional<v1::BackupRange> remains;  // the last part of the period that is still whole
};

class Survey {
 public:
  // An object that is next in turn to be read.
  struct Sample {
    PieceObject object;
    uint64_t bytes = 0;
    uint32_t parts = 0;  // of a manifest: those that were listed
  };
  using Fulls = google::protobuf::RepeatedPtrField<v1::FullBackup>;

  // The samples of the log follow the name `sample_after[0]`, and those of full snapshots the
  // other.
  explicit Survey(std::array<std::string, 2> sample_after = {})
      : sample_after_(std::move(sample_after)) {}

  // Call it in the order of the names.
  void Add(const env::ObjectPage::Object& object);
  void AddFault(Fault fault) { faults_.push_back(std::move(fault)); }

  const std::vector<Sample>& samples(bool full) const { return samples_[full ? 1 : 0]; }
  uint64_t log_pieces() const { return log_pieces_; }

  // `fulls` and `period` were known to be stored before the listing began, and `period` begins with
  // one of `fulls`. Those below `expired_below` may have been pruned. Unset if nothing is lost.
  std::optional<Loss> Compare(const Fulls& fulls, Timestamp expired_below,
                              const std::optional<v1::BackupRange>& period);

 private:
  struct Span {
    Timestamp from;
    Timestamp to;
    int64_t unix_ms = 0;
  };
  struct Listed {
    Piece piece;
    uint32_t parts = 0;
  };

  void AddPart(const PieceObject& part);
  // Null if it cannot be used; `why` then says so.
  const Piece* FindIntact(const v1::FullBackup& full, std::string* why);
  // The last moment up to which every moment from `full` on can be restored.
  v1::Moment Reach(const Piece& full) const;
  void Narrow(const std::vector<const Piece*>& intact, const v1::BackupRange& period,
              Loss* loss) const;

  std::array<std::string, 2> sample_after_;
  std::array<std::vector<Sample>, 2> samples_;
  std::vector<Listed> fulls_;
  std::map<std::pair<std::string, Timestamp>, std::vector<Span>> logs_;  // by history and chain
  std::vector<Fault> faults_;
  Listed last_;  // the piece of the last manifest
  uint64_t log_pieces_ = 0;
};

}  // namespace graphdb::cluster::backup
