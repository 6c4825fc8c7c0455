// OutFolder: what an exploration leaves on disk: its journal, the probes that were
// reached, the time that it has taken, whether it got to its end, and each failure as a
// scenario file.
//
//   OutFolder out;
//   GRAPHDB_RETURN_IF_ERROR(out.Open(folder, JournalHead(...)));
//
// Invariants:
//   1. A line appended is in the file before the next trial is reported, and the probes
//      that were reached are before it.
//   2. Without a folder nothing is written, and nothing was done before.
//
// One thread.
#pragma once

#include <cstdint>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sim/explore/journal.h"
#include "sim/scenario/scenario.h"

namespace graphdb::sim {

class OutFolder {
 public:
  // Takes away what an earlier exploration left in the folder, and nothing else; but not where
  // that one has this head and did not get to its end.
  static void ForgetUnlessStopped(const std::string& folder, const std::string& head);
  // InvalidArgument where the folder can't be used or holds another exploration.
  absl::Status Open(const std::string& folder, const std::string& head);

  // Of the journal, by profile and seed.
  const std::map<uint64_t, JournalLine>& done() const { return done_; }
  // Those reached.
  const std::set<std::string>& probes() const { return probes_.names; }
  const std::set<std::string>& pairs() const { return pairs_.names; }

  // Of wall time, in all sittings before this one.
  double seconds_before() const { return seconds_before_; }

  void NoteSeconds(double in_all) const;
  // Holds until the folder is opened again.
  void NoteFinished() const;
  void Reach(const std::string& probe) { probes_.Add(probe); }
  void Meet(const std::string& pair) { pairs_.Add(pair); }
  void Append(const JournalLine& line);
  // Returns the file's name; empty without a folder.
  std::string WriteFailure(const JournalLine& line, const Scenario& scenario,
                           const std::string& replay);
  // Where a failure made small belongs; empty without a folder.
  std::string ShrunkName(const JournalLine& line) const;

 private:
  // A set that is also kept in a file, with one name on each line.
  struct NameFile {
    void Open(const std::string& path);
    void Add(const std::string& name);

    std::set<std::string> names;
    std::ofstream file;
  };

  std::string NameOf(const JournalLine& line, absl::string_view ending) const;
  absl::Status ReadJournal(const std::string& head);

  std::string folder_;
  std::ofstream journal_;
  bool fresh_ = true;  // the journal has no head yet
  std::map<uint64_t, JournalLine> done_;
  NameFile probes_;
  NameFile pairs_;
  double seconds_before_ = 0;
};

}  // namespace graphdb::sim
