// The launcher at the start of the single file (bundle.h). It selects a program by the name it
// was called with, copies that program and its libraries into anonymous memory files, and
// replaces itself with the program. The process id stays the same, and nothing is written to
// disk, so the file also runs for a user who has no writable folder.
//
// It may use only libc, libstdc++ and libgcc.
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <system_error>

#include "prod/install/bundle.h"

namespace graphdb::install {
namespace {

constexpr char kSelf[] = "/proc/self/exe";
// MFD_EXEC of Linux 6.3. Older kernels reject the flag and always allow execution.
constexpr unsigned kExecutableMemoryFile = 0x10;

std::system_error Failure(const std::string& what) {
  return {errno, std::generic_category(), what};
}

// Returns a descriptor of a sealed copy. `duplicate` is F_DUPFD or F_DUPFD_CLOEXEC.
int Load(const Bundle& bundle, const Bundle::Member& member, int duplicate) {
  int fd = memfd_create(member.name.c_str(), MFD_ALLOW_SEALING | kExecutableMemoryFile);
  if (fd < 0 && errno == EINVAL) fd = memfd_create(member.name.c_str(), MFD_ALLOW_SEALING);
  const FileDescriptor memory(fd);
  if (!memory.valid()) throw Failure("cannot create an executable memory file (memfd_create)");
  bundle.CopyTo(member, fd);
  if (fcntl(fd, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_GROW | F_SEAL_SHRINK) != 0) {
    throw Failure("cannot seal " + member.name);
  }
  // If the caller closed a standard stream, the copy must not take its number.
  const int kept = fcntl(fd, duplicate, STDERR_FILENO + 1);
  if (kept < 0) throw Failure("cannot load " + member.name);
  return kept;
}

[[noreturn]] void Launch(const std::string& command, char** argv) {
  if (access(kSelf, F_OK) != 0) throw std::runtime_error("/proc is not mounted");
  const Bundle bundle(kSelf);
  const Bundle::Member& program = bundle.ProgramFor(command);
  // The dynamic linker does not search for a library whose soname is already loaded.
  const char* const inherited = std::getenv("LD_PRELOAD");
  std::string preload = inherited == nullptr ? "" : inherited;
  for (const std::string& library : program.libraries) {
    preload += " /proc/self/fd/" + std::to_string(Load(bundle, bundle.Find(library), F_DUPFD));
  }
  if (setenv("LD_PRELOAD", preload.c_str(), 1) != 0 ||
      setenv(kBundleVariable, std::filesystem::read_symlink(kSelf).c_str(), 1) != 0) {
    throw Failure("cannot set the environment");
  }
  fexecve(Load(bundle, program, F_DUPFD_CLOEXEC), argv, environ);
  throw Failure("cannot start " + program.name);
}

}  // namespace
}  // namespace graphdb::install

int main(int argc, char** argv) {
  const std::string command = argc > 0 ? std::filesystem::path(argv[0]).filename() : "graphdb";
  try {
    graphdb::install::Launch(command, argv);
  } catch (const std::exception& e) {
    std::fprintf(stderr, "%s: %s\n", command.c_str(), e.what());
  }
  return 1;
}
