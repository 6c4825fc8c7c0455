// Notes say how a live migration has ended or begun a chain. The meta group lists them, and the
// target has them as empty objects (docs/formats/backup.md). A note is a *hole* if commits at a
// switch may be missing from the backups of both sides. A note of a *fork* is a hole too: the
// backup lacks the commits of one of two databases (rule B12).
//
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::backup {

using Notes = google::protobuf::RepeatedPtrField<v1::BackupNote>;

// Named limit "backup.notes_max", for the meta group.
inline constexpr int kNotesMax = 32;

v1::BackupNote MakeNote(v1::BackupNote::Kind kind, const std::string& history, Timestamp at);

// The objects of the note, in the order in which they must be written.
std::vector<std::string> NoteNames(const v1::BackupNote& note);
// Unset if the object is not one of a note.
std::optional<v1::BackupNote> ParseNote(absl::string_view name);

// Keeps `notes` in the order of their timestamps, and adds none twice. Of two notes about the end
// of one chain, ENDS_AT_SWITCH counts.
void AddNote(const v1::BackupNote& note, Notes* notes);
// The same, but removes the oldest ones beyond kNotesMax.
void RecordNote(const v1::BackupNote& note, v1::BackupState* state);

bool EndsChain(const v1::BackupNote& note);
bool IsHole(const v1::BackupNote& note);
// For the operator. Requires IsHole(note).
std::string HoleText(const v1::BackupNote& note);

}  // namespace graphdb::cluster::backup
