// CommandProcess: the user's command under `graphdb-sim test`.
//
// Invariant: no descendant of the command outlives it or this program, even one that has left its
// process group, and even if this program is killed. A supervising process adopts and ends them.
//
// One thread; forks.
#pragma once

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace graphdb::sim {

class CommandProcess {
 public:
  // The command reads from /dev/null. If it cannot be started, it ends with status 127.
  CommandProcess(std::vector<std::string> words,
                 const std::map<std::string, std::string>& variables);
  ~CommandProcess();
  CommandProcess(const CommandProcess&) = delete;
  CommandProcess& operator=(const CommandProcess&) = delete;

  // These two do not block. The status is that of a shell, and is unset while the command runs.
  std::optional<int> Status();
  // What it has written to both of its outputs since the last call.
  std::string TakeOutput();

 private:
  pid_t supervisor_ = -1;
  int lifeline_ = -1;  // The supervisor ends everything when this is closed.
  int output_ = -1;
  std::optional<int> status_;
};

}  // namespace graphdb::sim
