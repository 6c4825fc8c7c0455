#include "sim/tool/command_process.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>  // LINT-OK(include): the command runs outside the simulation
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>  // LINT-OK(include): as above

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"

namespace graphdb::sim {
namespace {

constexpr int kCannotStart = 127;
constexpr int kSupervisionPeriodMs = 5;
constexpr int kGracePeriods = 200;  // between SIGTERM and SIGKILL
constexpr int kPipeBytes = 1 << 20;

int ShellStatus(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

// The single file preloads its libraries from descriptors that the command does not have.
void ForgetBundle() {
  const char* const preload = std::getenv("LD_PRELOAD");
  if (std::getenv("GRAPHDB_BUNDLE") == nullptr || preload == nullptr) return;
  std::vector<std::string> libraries = absl::StrSplit(preload, ' ', absl::SkipEmpty());
  std::erase_if(libraries,
                [](const std::string& one) { return one.starts_with("/proc/self/fd/"); });
  setenv("LD_PRELOAD", absl::StrJoin(libraries, " ").c_str(), 1);
  unsetenv("GRAPHDB_BUNDLE");
}

[[noreturn]] void BecomeCommand(std::vector<std::string>& words) {
  setpgid(0, 0);
  dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  std::vector<char*> arguments(words.size() + 1);
  for (size_t i = 0; i < words.size(); ++i) arguments[i] = words[i].data();
  execvp(words[0].c_str(), arguments.data());
  std::fprintf(stderr, "cannot run '%s': %s\n", words[0].c_str(), std::strerror(errno));
  _exit(kCannotStart);
}

// The id of a child cannot be reused before it has been waited for.
std::vector<pid_t> OwnChildren() {
  std::vector<pid_t> children;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/proc", ignored)) {
    pid_t pid = 0;
    siginfo_t info{};
    if (absl::SimpleAtoi(entry.path().filename().string(), &pid) &&
        waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) == 0) {
      children.push_back(pid);
    }
  }
  return children;
}

// The children of a process that ends become children of this one.
void EndDescendants() {
  std::set<pid_t> asked;
  for (int period = 0; period < 10 * kGracePeriods; ++period) {
    pid_t ended = 1;
    while (ended > 0) ended = waitpid(-1, nullptr, WNOHANG);
    if (ended < 0) return;
    for (const pid_t child : OwnChildren()) {
      if (asked.insert(child).second) kill(child, SIGTERM);
      if (period >= kGracePeriods) kill(child, SIGKILL);
    }
    poll(nullptr, 0, kSupervisionPeriodMs);
  }
}

// Its standard input is the lifeline.
[[noreturn]] void Supervise(std::vector<std::string>& words) {
  setsid();
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  const pid_t command = fork();  // LINT-OK(thread): the user's command
  if (command == 0) BecomeCommand(words);
  int result = kCannotStart;
  pollfd lifeline{STDIN_FILENO, POLLIN, 0};
  while (command > 0 && poll(&lifeline, 1, kSupervisionPeriodMs) <= 0) {
    int status = 0;
    if (waitpid(-1, &status, WNOHANG) != command) continue;
    result = ShellStatus(status);
    break;
  }
  EndDescendants();
  _exit(result);
}

}  // namespace

CommandProcess::CommandProcess(std::vector<std::string> words,
                               const std::map<std::string, std::string>& variables) {
  int lifeline[2];
  int output[2];
  GRAPHDB_CHECK(pipe(lifeline) == 0 && pipe(output) == 0) << "pipe: errno " << errno;
  signal(SIGCHLD, SIG_DFL);
  std::fflush(nullptr);
  supervisor_ = fork();  // LINT-OK(thread): the supervisor runs no simulation
  GRAPHDB_CHECK(supervisor_ >= 0) << "fork: errno " << errno;
  if (supervisor_ == 0) {
    dup2(lifeline[0], STDIN_FILENO);
    dup2(output[1], STDOUT_FILENO);
    dup2(output[1], STDERR_FILENO);
    closefrom(STDERR_FILENO + 1);
    ForgetBundle();
    for (const auto& [name, value] : variables) setenv(name.c_str(), value.c_str(), 1);
    Supervise(words);
  }
  close(lifeline[0]);
  close(output[1]);
  lifeline_ = lifeline[1];
  output_ = output[0];
  fcntl(output_, F_SETFL, O_NONBLOCK);
  fcntl(output_, F_SETPIPE_SZ, kPipeBytes);
}

CommandProcess::~CommandProcess() {
  close(lifeline_);
  if (!status_.has_value()) waitpid(supervisor_, nullptr, 0);
  close(output_);
}

std::optional<int> CommandProcess::Status() {
  int status = 0;
  if (!status_ && waitpid(supervisor_, &status, WNOHANG) > 0) status_ = ShellStatus(status);
  return status_;
}

std::string CommandProcess::TakeOutput() {
  std::string text;
  char buffer[16 << 10];
  while (text.size() < kPipeBytes) {
    const ssize_t got = read(output_, buffer, sizeof(buffer));
    if (got <= 0) break;
    text.append(buffer, static_cast<size_t>(got));
  }
  return text;
}

}  // namespace graphdb::sim
