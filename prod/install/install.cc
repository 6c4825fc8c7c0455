#include "prod/install/install.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "prod/install/account.h"
#include "prod/install/bundle.h"
#include "prod/install/embedded_files.h"
#include "prod/install/file_descriptor.h"
#include "prod/install/system_program.h"

namespace graphdb::install {
namespace {

namespace fs = std::filesystem;

constexpr mode_t kProgramMode = 0755;
constexpr mode_t kTextMode = 0644;

// The helpers below throw std::system_error, as std::filesystem does; Install converts it.
std::system_error Failure(const char* action, const fs::path& path) {
  return {errno, std::generic_category(), absl::StrCat("cannot ", action, " ", path.string())};
}

std::string ReadFile(const fs::path& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) throw Failure("read", path);
  std::string bytes(fs::file_size(path), '\0');
  if (!in.read(bytes.data(), static_cast<std::streamsize>(bytes.size())))
    throw Failure("read", path);
  return bytes;
}

bool WriteAndSync(const fs::path& path, absl::string_view bytes, mode_t mode) {
  const FileDescriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (!file.valid()) return false;
  while (!bytes.empty()) {
    const ssize_t written = write(file.get(), bytes.data(), bytes.size());
    if (written < 0) return false;
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return fsync(file.get()) == 0;
}

bool IsPresent(const fs::path& path) { return fs::exists(fs::symlink_status(path)); }

class Installer {
 public:
  Installer(fs::path root, fs::path prefix, std::ostream& out)
      : root_(std::move(root)), prefix_(std::move(prefix)), out_(out) {}

  void InstallBundle(const fs::path& file);
  void InstallSeparatePrograms(const fs::path& server, const fs::path& cli);
  void InstallUnits();
  void InstallMonitoring();
  void InstallExamples();
  absl::Status InstallUserAndFolders();
  absl::Status Finish();

 private:
  fs::path BelowPrefix(const char* path) const { return root_ / prefix_.relative_path() / path; }
  void Report(const char* action, const fs::path& path);
  bool MakeFolder(const fs::path& path);
  void PutFile(const fs::path& path, const std::string& bytes, mode_t mode);
  // Makes `link` another name of the single file next to it.
  void PutLink(const fs::path& link);

  const fs::path root_;
  const fs::path prefix_;
  std::ostream& out_;
  bool changed_ = false;
};

void Installer::Report(const char* action, const fs::path& path) {
  changed_ = true;
  out_ << action << " " << absl::Utf8SafeCHexEscape(path.string()) << std::endl;
}

bool Installer::MakeFolder(const fs::path& path) {
  std::error_code error;
  const bool created = fs::create_directories(path, error);
  if (error) throw std::system_error(error, "cannot create the folder " + path.string());
  return created;
}

void Installer::PutFile(const fs::path& path, const std::string& bytes, mode_t mode) {
  const bool present = IsPresent(path);
  if (fs::is_regular_file(path) && ReadFile(path) == bytes) {
    // A file that was moved here can still have the mode that only its downloader may use.
    if (fs::status(path).permissions() == static_cast<fs::perms>(mode)) return;
  }
  MakeFolder(path.parent_path());
  const fs::path temporary = path.string() + ".new";
  unlink(temporary.c_str());
  if (!WriteAndSync(temporary, bytes, mode) || rename(temporary.c_str(), path.c_str()) != 0) {
    const int error = errno;
    unlink(temporary.c_str());
    errno = error;
    throw Failure("write", path);
  }
  Report(present ? "replaced" : "created", path);
}

void Installer::PutLink(const fs::path& link) {
  if (fs::is_symlink(link) && fs::read_symlink(link) == "graphdb") return;
  const bool present = IsPresent(link);
  const fs::path temporary = link.string() + ".new";
  fs::remove(temporary);
  fs::create_symlink("graphdb", temporary);
  fs::rename(temporary, link);
  Report(present ? "replaced" : "created", link);
}

void Installer::InstallBundle(const fs::path& file) {
  PutFile(BelowPrefix("bin/graphdb"), ReadFile(file), kProgramMode);
  PutLink(BelowPrefix("bin/graphdb-cli"));
  PutLink(BelowPrefix("bin/graphdb-write-proxy"));
  const Bundle bundle(file);
  PutFile(BelowPrefix("share/doc/graphdb/copyright"), bundle.Read(bundle.Find(kLicensesMember)),
          kTextMode);
}

void Installer::InstallSeparatePrograms(const fs::path& server, const fs::path& cli) {
  PutFile(BelowPrefix("bin/graphdb-cli"), ReadFile(cli), kProgramMode);
  PutFile(BelowPrefix("bin/graphdb"), ReadFile(server), kProgramMode);
  const fs::path proxy = server.parent_path() / "graphdb-write-proxy";
  if (fs::is_regular_file(proxy)) {
    PutFile(BelowPrefix("bin/graphdb-write-proxy"), ReadFile(proxy), kProgramMode);
  } else {
    out_ << "skipped graphdb-write-proxy, which is not next to this program\n";
  }
}

void Installer::InstallUnits() {
  const std::string programs = prefix_ / "bin";
  for (const auto& [name, text] : {std::pair("graphdb.service", kClusterUnit),
                                   std::pair("graphdb-milestone2.service", kMilestone2Unit),
                                   std::pair("graphdb-write-proxy.service", kProxyUnit)}) {
    PutFile(BelowPrefix("lib/systemd/system") / name,
            absl::StrReplaceAll(text, {{"/usr/local/bin", programs}}), kTextMode);
  }
}

void Installer::InstallMonitoring() {
  PutFile(BelowPrefix("share/graphdb/alerts.yaml"), kAlertRules, kTextMode);
  PutFile(BelowPrefix("share/graphdb/dashboard.json"), kDashboard, kTextMode);
}

// Only examples are written. With a default config, an early start would make a data folder
// that `graphdb restore` refuses.
void Installer::InstallExamples() {
  for (const auto& [name, text] : {std::pair("config.yaml.example", kClusterExample),
                                   std::pair("milestone2.yaml.example", kMilestone2Example),
                                   std::pair("write-proxy.yaml.example", kProxyExample)}) {
    const fs::path path = root_ / "etc/graphdb" / name;
    if (!IsPresent(path)) PutFile(path, text, kTextMode);
  }
}

absl::Status Installer::InstallUserAndFolders() {
  const fs::path state = root_ / "var/lib/graphdb";
  for (const char* name : {"data", "raft"}) {
    if (!MakeFolder(state / name)) continue;
    fs::permissions(state / name, fs::perms::owner_all);
    Report("created", state / name);
  }
  if (geteuid() != 0) {
    out_ << "skipped the user " << kServiceUser << ", which only root can create\n";
    return absl::OkStatus();
  }
  std::optional<Owner> user = FindServiceUser(root_);
  if (!user.has_value()) {
    GRAPHDB_ASSIGN_OR_RETURN(user, CreateServiceUser(root_));
    Report("created the user", kServiceUser);
  }
  return HandOver(state, *user);
}

absl::Status Installer::Finish() {
  if (root_ == "/" && fs::exists("/run/systemd/system")) {
    GRAPHDB_RETURN_IF_ERROR(RunSystemProgram("/bin/systemctl", {"daemon-reload"}));
  }
  out_ << (changed_ ? "GraphDB is installed.\n" : "GraphDB is already installed.\n");
  if (!IsPresent(root_ / "etc/graphdb/config.yaml") &&
      !IsPresent(root_ / "etc/graphdb/milestone2.yaml")) {
    out_ << "Next, create a config file from one of the examples in "
         << absl::Utf8SafeCHexEscape((root_ / "etc/graphdb").string())
         << " and run 'graphdb --check-config'.\n";
  }
  return absl::OkStatus();
}

absl::Status CheckOptions(const InstallOptions& options) {
  std::error_code error;
  if (!fs::is_directory(options.root, error)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--root: '", absl::Utf8SafeCHexEscape(options.root), "' is not an existing folder"));
  }
  // The prefix becomes part of a command line in the units.
  const bool plain = std::all_of(options.prefix.begin(), options.prefix.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '/' || c == '-' || c == '_' || c == '.';
  });
  if (!plain || (!options.prefix.empty() && options.prefix.front() != '/')) {
    return absl::InvalidArgumentError(
        absl::StrCat("--prefix: got '", absl::Utf8SafeCHexEscape(options.prefix),
                     "', expected an absolute path of letters, digits, '.', '-' and '_'"));
  }
  if (fs::equivalent(options.root, "/", error) && geteuid() != 0) {
    return absl::FailedPreconditionError(
        "only root can install into /; run this command with sudo, or add --root DIR");
  }
  return absl::OkStatus();
}

absl::Status InstallOrThrow(const InstallOptions& options, std::ostream& out) {
  const char* const bundle = std::getenv(kBundleVariable);
  const fs::path self = fs::canonical(bundle != nullptr ? bundle : "/proc/self/exe");
  const fs::path cli = self.parent_path() / "graphdb-cli";
  if (bundle == nullptr && !fs::is_regular_file(cli)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this build does not contain the CLI and there is no ", cli.string(),
        "; install from the file that 'tools/dev package' builds, or use 'tools/dev install'"));
  }
  fs::path prefix = fs::path(options.prefix).lexically_normal();
  if (prefix.empty()) prefix = self == "/usr/bin/graphdb" ? "/usr" : "/usr/local";
  umask(022);  // The service user must be able to read what is installed.
  Installer installer(fs::canonical(options.root), prefix, out);
  if (bundle != nullptr) {
    installer.InstallBundle(self);
  } else {
    installer.InstallSeparatePrograms(self, cli);
  }
  installer.InstallUnits();
  installer.InstallMonitoring();
  installer.InstallExamples();
  GRAPHDB_RETURN_IF_ERROR(installer.InstallUserAndFolders());
  return installer.Finish();
}

}  // namespace

absl::Status Install(const InstallOptions& options, std::ostream& out) {
  GRAPHDB_RETURN_IF_ERROR(CheckOptions(options));
  try {
    return InstallOrThrow(options, out);
  } catch (const std::runtime_error& e) {
    return absl::InternalError(absl::Utf8SafeCHexEscape(e.what()));
  }
}

absl::StatusOr<std::string> BundledLicenses() {
  const char* const file = std::getenv(kBundleVariable);
  if (file == nullptr) {
    return absl::FailedPreconditionError(
        "this build uses the libraries of the system; their licences are in /usr/share/doc");
  }
  try {
    const Bundle bundle(file);
    return bundle.Read(bundle.Find(kLicensesMember));
  } catch (const std::runtime_error& e) {
    return absl::InternalError(e.what());
  }
}

}  // namespace graphdb::install
