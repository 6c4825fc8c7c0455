#include "prod/install/system_program.h"

#include <spawn.h>
#include <sys/wait.h>

#include <cstring>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace graphdb::install {

absl::Status RunSystemProgram(const std::string& path, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), path);
  std::vector<char*> argv;
  argv.reserve(arguments.size() + 1);
  for (std::string& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);
  std::string search_path = "PATH=/usr/sbin:/usr/bin:/sbin:/bin";
  char* const environment[] = {search_path.data(), nullptr};
  pid_t child = 0;
  const int error = posix_spawn(&child, path.c_str(), nullptr, nullptr, argv.data(), environment);
  if (error != 0) {
    return absl::InternalError(absl::StrCat("cannot run ", path, ": ", std::strerror(error)));
  }
  int status = 0;
  if (waitpid(child, &status, 0) == child && status == 0) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("this command failed: ", absl::StrJoin(arguments, " ")));
}

}  // namespace graphdb::install
