#include "core/cluster/backup/notes.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "core/cluster/backup/piece.h"

namespace graphdb::cluster::backup {
namespace {

using Note = v1::BackupNote;

// "switched" sorts after "moved", so a listing that shows the second of the two shows both.
constexpr std::pair<Note::Kind, absl::string_view> kNoteWords[] = {
    {Note::ENDS_AT_SWITCH, "switched"},
    {Note::ENDS_EARLY, "moved"},
    {Note::BEGINS_LATE, "late"},
    {Note::PRIMARY_LOST, "forced"},
    {Note::FORKED, "forked"}};

std::string NoteName(const Note& note, absl::string_view word) {
  return absl::StrFormat("%s/%s-%020d", note.history(), word, note.timestamp());
}

}  // namespace

Note MakeNote(Note::Kind kind, const std::string& history, Timestamp at) {
  Note note;
  note.set_kind(kind);
  note.set_history(history);
  note.set_timestamp(at.value());
  return note;
}

// Earlier releases know only "moved", which they write and read for every end.
std::vector<std::string> NoteNames(const Note& note) {
  std::vector<std::string> names;
  for (const auto& [kind, word] : kNoteWords) {
    if (kind == note.kind() || (kind == Note::ENDS_EARLY && EndsChain(note))) {
      names.push_back(NoteName(note, word));
    }
  }
  return names;
}

std::optional<Note> ParseNote(absl::string_view name) {
  if (absl::c_count(name, '-') != 1) return std::nullopt;
  const std::vector<std::string> words = absl::StrSplit(name, absl::ByAnyChar("/-"));
  uint64_t at = 0;
  if (words.size() != 3 || !IsHistoryId(words[0]) || !absl::SimpleAtoi(words[2], &at)) {
    return std::nullopt;
  }
  for (const auto& [kind, word] : kNoteWords) {
    Note note = MakeNote(kind, words[0], Timestamp(at));
    note.set_stored(true);
    if (NoteName(note, word) == name) return note;
  }
  return std::nullopt;
}

void AddNote(const Note& note, Notes* notes) {
  for (Note& known : *notes) {
    if (known.timestamp() != note.timestamp() || known.history() != note.history()) continue;
    if (known.kind() == note.kind()) return;
    if (!EndsChain(known) || !EndsChain(note)) continue;
    if (note.kind() == Note::ENDS_AT_SWITCH) known = note;
    return;
  }
  *notes->Add() = note;
  for (int i = notes->size() - 1; i > 0 && notes->Get(i - 1).timestamp() > note.timestamp(); --i) {
    notes->SwapElements(i - 1, i);
  }
}

void RecordNote(const Note& note, v1::BackupState* state) {
  Notes& notes = *state->mutable_notes();
  AddNote(note, &notes);
  if (notes.size() <= kNotesMax) return;
  // Among equal timestamps, the note that was there first stays, so that an edit can be repeated.
  const bool is_oldest = notes.Get(0).timestamp() == note.timestamp();
  const auto is_it = [&note](const Note& one) {
    return one.timestamp() == note.timestamp() && one.kind() == note.kind();
  };
  notes.erase(is_oldest ? absl::c_find_if(notes, is_it) : notes.begin());
}

bool EndsChain(const Note& note) {
  return note.kind() == Note::ENDS_AT_SWITCH || note.kind() == Note::ENDS_EARLY;
}

bool IsHole(const Note& note) { return note.kind() != Note::ENDS_AT_SWITCH; }

std::string HoleText(const Note& note) {
  const std::string at =
      absl::StrCat("timestamp ", note.timestamp(), " of history ", note.history());
  if (note.kind() == Note::ENDS_EARLY) {
    return absl::StrCat("the backup stops at ", at,
                        ", before its database became the follower of a live migration; commits "
                        "from then until the new primary's first full snapshot may be in neither "
                        "backup");
  }
  if (note.kind() == Note::FORKED) {
    return absl::StrCat("after ", at,
                        ", two databases have used this backup, because one is a copy of the "
                        "other; it follows only one of them, and `backup status` on the other one "
                        "says that it has stopped");
  }
  if (note.kind() == Note::PRIMARY_LOST) {
    return absl::StrCat("at ", at,
                        ", the database left its live migration with --arbiter-lost; commits of "
                        "the lost primary after the end of its backup may be in neither backup");
  }
  return absl::StrCat(
      "the backup did not begin when its database became the primary of a live "
      "migration; commits from then until the first full snapshot after ",
      at, " are in neither backup");
}

}  // namespace graphdb::cluster::backup
