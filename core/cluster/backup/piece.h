// The pieces of a continuous backup: their names, and the bytes of their objects
// (docs/formats/backup.md).
//
// A piece is a full snapshot or a stretch of the change log. It consists of any number of parts and
// one manifest, which is written last. The pieces that were written under one hold form a chain.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::backup {

struct Piece {
  // Part 0 is the manifest. The names of a chain's pieces sort by kind and then by timestamp.
  std::string ObjectName(uint32_t part = 0) const;
  v1::Moment End() const;

  std::string history;
  Timestamp chain;  // where its log begins
  bool full = false;
  Timestamp from;  // It has the commits above this timestamp, which is 0 for a full snapshot.
  Timestamp to;
  int64_t unix_ms = 0;  // when `to` was issued
  uint64_t bytes = 0;   // of its objects, if it was listed
};

struct PieceObject {
  Piece piece;
  uint32_t part = 0;
};

// A piece that has a manifest, but cannot be read.
struct Fault {
  Piece piece;
  std::string what;
};

// The object that says which database writes the history. `token` is that of the target's marker.
std::string ClaimName(absl::string_view history, absl::string_view token);

bool IsHistoryId(absl::string_view text);
// Unset if the object is not one of a piece.
std::optional<PieceObject> ParseObjectName(absl::string_view name);

// EncodeObject gives the same bytes wherever this is the same.
uint32_t EncoderVersion();
std::string EncodeObject(absl::string_view content);
// kDataLoss if it is damaged, and kFailedPrecondition if a later release has written it.
absl::StatusOr<std::string> DecodeObject(absl::string_view object);

// Whether an error in reading an object lies in that object, and not in the way to the target.
bool IsDamage(const absl::Status& status);

// Puts the name of an object before the message.
absl::Status AboutObject(absl::string_view name, const absl::Status& status);

}  // namespace graphdb::cluster::backup
