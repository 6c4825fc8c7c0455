#include "prod/config/config_file.h"

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "prod/config/typos.h"

namespace graphdb::config {

absl::Status CheckSize(absl::string_view text, const std::string& file) {
  if (text.size() <= kConfigBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      file, ": the file is too large; a config file has at most ", kConfigBytesMax, " bytes"));
}

absl::StatusOr<std::string> ReadConfigFile(const std::string& path) {
  std::FILE* in = std::fopen(path.c_str(), "rb");
  if (in == nullptr) {
    const int error = errno;
    const std::string text =
        absl::StrCat(path, ": cannot read the config file: ", std::strerror(error));
    return error == ENOENT ? absl::NotFoundError(text) : absl::InvalidArgumentError(text);
  }
  std::string bytes(kConfigBytesMax + 1, '\0');
  bytes.resize(std::fread(bytes.data(), 1, bytes.size(), in));
  const int error = std::ferror(in) != 0 ? errno : 0;
  std::fclose(in);
  if (error != 0) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": cannot read the config file: ", std::strerror(error)));
  }
  return bytes;
}

absl::Status WithBestReason(const absl::Status& error, absl::string_view text,
                            const std::string& file, FileKind kind) {
  const absl::Status typos = FindTypos(text, file, kind);
  return typos.ok() ? error : typos;
}

ClientTlsConfig ReadClientTls(const YamlSection& parent, Mistakes* mistakes) {
  ClientTlsConfig out;
  const YamlSection tls = parent.Section("tls");
  tls.Boolean("enabled", &out.enabled);
  tls.String("ca_file", &out.ca_file);
  tls.String("server_cert_file", &out.server_cert_file);
  const bool has_ca = tls.Has("ca_file");
  const bool has_certificate = tls.Has("server_cert_file");
  if ((has_ca || has_certificate) && !tls.Has("enabled")) {
    mistakes->Add(tls.mark(), tls.PathOf("enabled"),
                  "missing; add 'enabled: true', or 'enabled: false' to confirm plain text");
  }
  if (out.enabled && has_ca == has_certificate) {
    mistakes->Add(tls.mark(), parent.PathOf("tls"),
                  absl::StrCat("set either ca_file or server_cert_file",
                               has_ca ? ", not both" : ", so that the server can be verified"));
  }
  return out;
}

LoginConfig ReadLogin(const YamlSection& parent) {
  LoginConfig out;
  parent.String("user", &out.user);
  parent.String("password_file", &out.password_file);
  if (parent.Has("user")) parent.Require("password_file", "/etc/graphdb/source.password");
  if (parent.Has("password_file")) parent.Require("user", "admin");
  return out;
}

std::string DescribeClientTls(const ClientTlsConfig& tls) {
  if (!tls.enabled) return "no TLS";
  return tls.ca_file.empty() ? absl::StrCat("TLS, trusting only ", tls.server_cert_file)
                             : absl::StrCat("TLS, CA ", tls.ca_file);
}

}  // namespace graphdb::config
