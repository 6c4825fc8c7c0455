#include "prod/cli/commands/cert.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/escape.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/cli/text.h"
#include "prod/rpc/credentials.h"
#include "prod/security/certificates.h"

namespace graphdb::cli {
namespace {

using Use = security::CertificateRequest::Use;

constexpr int kAuthorityDays = 3650;
constexpr int kOtherDays = 825;
constexpr size_t kNameBytesMax = 64;

struct CertFlags {
  std::string name;
  std::string folder = ".";
  std::vector<std::string> hosts;
  int64_t days = 0;
  bool overwrite = false;
};

absl::Status SystemError(const std::string& path) {
  return absl::InternalError(
      absl::StrCat("cannot write ", path, ": ", std::generic_category().message(errno)));
}

absl::Status WriteFile(const std::string& path, const std::string& text, mode_t mode) {
  unlink(path.c_str());
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (file < 0) return SystemError(path);
  errno = ENOSPC;  // A short write sets no error code.
  const bool written = write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                       fsync(file) == 0;
  absl::Status status = written ? absl::OkStatus() : SystemError(path);
  close(file);
  return status;
}

// Both files are complete before either replaces an old one.
absl::Status WritePair(const std::string& stem, const security::KeyPair& pair) {
  absl::Status status = WriteFile(stem + ".key.new", pair.key_pem, 0600);
  if (status.ok()) status = WriteFile(stem + ".crt.new", pair.cert_pem, 0644);
  for (const std::string& path : {stem + ".key", stem + ".crt"}) {
    if (status.ok() && std::rename((path + ".new").c_str(), path.c_str()) != 0)
      status = SystemError(path);
    unlink((path + ".new").c_str());
  }
  return status;
}

absl::StatusOr<security::KeyPair> ReadAuthority(const std::string& stem) {
  if (access((stem + ".crt").c_str(), F_OK) != 0) {
    return absl::NotFoundError(absl::StrCat(
        stem, ".crt does not exist; run `graphdb-cli cert ca` with the same --dir first"));
  }
  security::KeyPair pair;
  GRAPHDB_ASSIGN_OR_RETURN(pair.cert_pem, prod::ReadCertificateFile(stem + ".crt"));
  GRAPHDB_ASSIGN_OR_RETURN(pair.key_pem, prod::ReadPemFile(stem + ".key"));
  GRAPHDB_RETURN_IF_ERROR(
      prod::CheckKeyPair({pair.cert_pem, pair.key_pem, ""}, stem + ".crt", stem + ".key"));
  return pair;
}

absl::Status CheckName(const std::string& name) {
  const auto allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains("._-@", c);
  };
  if (!name.empty() && name.size() <= kNameBytesMax && absl::c_all_of(name, allowed) &&
      name != "ca")
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("name: got '", name,
                   "', expected 1 to 64 letters, digits, '.', '_', '-' and '@', other than 'ca'"));
}

// Returns the certificate.
absl::StatusOr<std::string> Create(const CertFlags& flags, Use use, const std::string& stem) {
  security::CertificateRequest request{.use = use, .name = "GraphDB CA", .days = kAuthorityDays};
  security::KeyPair authority;
  if (use != Use::kAuthority) {
    GRAPHDB_RETURN_IF_ERROR(CheckName(flags.name));
    GRAPHDB_ASSIGN_OR_RETURN(authority, ReadAuthority(std::filesystem::path(flags.folder) / "ca"));
    request.name = flags.name;
    request.days = kOtherDays;
  }
  if (flags.days > 0) request.days = static_cast<int>(flags.days);
  for (const std::string& list : flags.hosts) {
    for (const absl::string_view host :
         absl::StrSplit(list, absl::ByAnyChar(", "), absl::SkipEmpty()))
      request.hosts.emplace_back(host);
  }
  for (const std::string& path : {stem + ".crt", stem + ".key"}) {
    if (flags.overwrite || access(path.c_str(), F_OK) != 0) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        path, " exists already; ",
        use == Use::kAuthority ? "use another --dir for a new CA" : "use --overwrite to renew it"));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const security::KeyPair pair,
                           security::CreateCertificate(request, authority));
  std::error_code ignored;  // Writing fails with the reason.
  std::filesystem::create_directories(flags.folder, ignored);
  GRAPHDB_RETURN_IF_ERROR(WritePair(stem, pair));
  return pair.cert_pem;
}

ExitCode RunCertCommand(const Invocation& call, const CertFlags& flags, Use use) {
  const std::string stem =
      std::filesystem::path(flags.folder) / (use == Use::kAuthority ? "ca" : flags.name);
  const absl::StatusOr<std::string> pem = Create(flags, use, stem);
  if (!pem.ok())
    return Fail(prod::ExitCodeOf(pem.status()), pem.status().message(), call.console());
  const std::string expires =
      TimeText(security::Examine(*pem).value_or(security::CertificateInfo()).not_after_unix_s);
  if (call.json()) {
    PrintJson({{"cert_file", stem + ".crt"}, {"key_file", stem + ".key"}, {"expires", expires}},
              call.console());
  } else {
    call.console().out << EscapeControl(absl::StrCat("Wrote ", stem, ".crt and ", stem,
                                                     ".key, valid until ", expires, "."))
                       << "\n";
  }
  return kOk;
}

}  // namespace

void AddCertCommands(CommandSet* set) {
  const auto flags = std::make_shared<CertFlags>();
  const auto run = [flags](Use use) {
    return [flags, use](Invocation& call) { return RunCertCommand(call, *flags, use); };
  };
  const Option folder{"--dir", "Folder of the CA and the new files (default: .)", &flags->folder,
                      "DIR"};
  const auto days = [&flags](int value) {
    return Option{"--days",     absl::StrCat("Days of validity (default: ", value, ")"),
                  &flags->days, "N",
                  false,        Option::Range{1, 36500}};
  };
  const Option overwrite{"--overwrite", "Replace the files if they exist", &flags->overwrite};
  set->AddGroup("cert", "Create certificates for TLS.");
  set->Add({.name = "cert ca",
            .summary = "Create a certificate authority: ca.crt and ca.key.",
            .details = "Every node and client needs ca.crt. Keep ca.key off the nodes.",
            .examples = {"cert ca --dir certs"},
            .options = {folder, days(kAuthorityDays)},
            .run = run(Use::kAuthority)});
  set->Add({.name = "cert node",
            .summary = "Create a node's certificate for grpc.tls and raft.tls.",
            .examples = {"cert node node1 --host 10.0.1.10,node1.example.com --dir certs"},
            .options = {{"name", "The node_id of the node", &flags->name, "", true},
                        {"--host", "The names and IP addresses at which it is reached",
                         &flags->hosts, "HOST,...", true},
                        folder,
                        days(kOtherDays),
                        overwrite},
            .run = run(Use::kNode)});
  set->Add({.name = "cert client",
            .summary = "Create a certificate with which a user logs in.",
            .details = "The nodes need ca.crt in grpc.tls.client_ca_file.",
            .examples = {"cert client ada --dir certs"},
            .options = {{"name", "The name of the user", &flags->name, "", true},
                        folder,
                        days(kOtherDays),
                        overwrite},
            .run = run(Use::kClient)});
}

}  // namespace graphdb::cli
