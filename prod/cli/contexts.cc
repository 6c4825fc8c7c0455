#include "prod/cli/contexts.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>
#include <yaml-cpp/yaml.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "prod/cli/target.h"
#include "prod/config/nearest.h"
#include "prod/config/yaml_documents.h"

namespace graphdb::cli {
namespace {

namespace fs = std::filesystem;

constexpr size_t kNameBytesMax = 64;
constexpr size_t kFileBytesMax = size_t{1} << 20;

using File = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

absl::Status Invalid(const std::string& path, const YAML::Mark& mark, absl::string_view problem) {
  return absl::InvalidArgumentError(absl::StrCat(path, ":", mark.line + 1, ": ", problem));
}

absl::Status SystemError(absl::string_view action, const std::string& path) {
  return absl::InternalError(
      absl::StrCat("cannot ", action, " ", path, ": ", std::strerror(errno)));
}

// In the order of the file.
std::vector<std::pair<std::string, std::string*>> FieldsOf(Context* context) {
  Login& login = context->login;
  return {{"address", &context->address},  {"user", &login.user},
          {"ca_file", &context->ca_file},  {"password_file", &login.password_file},
          {"cert_file", &login.cert_file}, {"key_file", &login.key_file}};
}

absl::StatusOr<Context> ParseContext(const std::string& path, const YAML::Node& name,
                                     const YAML::Node& node) {
  if (!node.IsMap()) return Invalid(path, name.Mark(), "expected 'address: HOST:PORT' below this");
  Context context;
  const auto fields = FieldsOf(&context);
  for (const auto& field : node) {
    const std::string& key = field.first.Scalar();
    const YAML::Mark mark = field.first.Mark();
    const auto known =
        absl::c_find_if(fields, [&key](const auto& one) { return one.first == key; });
    if (known == fields.end()) {
      return Invalid(
          path, mark,
          "unknown key '" + key +
              "'; expected address, ca_file, user, password_file, cert_file or key_file");
    }
    std::string& value = *known->second;
    if (!value.empty()) return Invalid(path, mark, "'" + key + "' appears twice");
    if (!field.second.IsScalar())
      return Invalid(path, mark, "the value of " + key + " is missing or is a list");
    value = field.second.Scalar();
  }
  const absl::Status address = SplitAddresses(context.address, "address").status();
  if (!address.ok()) return Invalid(path, name.Mark(), address.message());
  for (const auto& [key, value] : fields) {
    if (absl::EndsWith(key, "_file") && !value->empty())
      *value = fs::path(path).parent_path() / *value;
  }
  return context;
}

absl::Status ParseContexts(const std::string& path, const YAML::Node& root, Contexts* contexts) {
  if (root.IsNull()) return absl::OkStatus();
  if (!root.IsMap()) return Invalid(path, root.Mark(), "expected 'contexts:'");
  for (const auto& section : root) {
    if (section.first.Scalar() != "contexts" || section.second.IsScalar() ||
        section.second.IsSequence()) {
      return Invalid(path, section.first.Mark(), "expected 'contexts:' with names below it");
    }
    for (const auto& entry : section.second) {
      const std::string& name = entry.first.Scalar();
      const absl::Status valid = CheckContextName(name);
      if (!valid.ok()) return Invalid(path, entry.first.Mark(), valid.message());
      GRAPHDB_ASSIGN_OR_RETURN(Context context, ParseContext(path, entry.first, entry.second));
      if (!contexts->emplace(name, std::move(context)).second) {
        return Invalid(path, entry.first.Mark(), "context '" + name + "' appears twice");
      }
    }
  }
  return absl::OkStatus();
}

std::string ToYaml(const Contexts& contexts) {
  YAML::Emitter out;
  out << YAML::BeginMap << "contexts" << YAML::BeginMap;
  for (auto [name, context] : contexts) {
    out << name << YAML::BeginMap;
    for (const auto& [key, value] : FieldsOf(&context)) {
      if (!value->empty()) out << key << *value;
    }
    out << YAML::EndMap;
  }
  out << YAML::EndMap << YAML::EndMap;
  return absl::StrCat(out.c_str(), "\n");
}

absl::Status ReplaceFile(const std::string& path, const std::string& text) {
  const std::string temporary = path + ".new";
  const File file(std::fopen(temporary.c_str(), "we"), std::fclose);
  if (file == nullptr) return SystemError("write", temporary);
  if (std::fputs(text.c_str(), file.get()) >= 0 && std::fflush(file.get()) == 0 &&
      fsync(fileno(file.get())) == 0 && std::rename(temporary.c_str(), path.c_str()) == 0) {
    return absl::OkStatus();
  }
  absl::Status failed = SystemError("write", path);
  unlink(temporary.c_str());
  return failed;
}

}  // namespace

std::string ContextsPath() {
  constexpr char kFile[] = "/graphdb/contexts.yaml";
  const char* const xdg = std::getenv("XDG_CONFIG_HOME");
  if (xdg != nullptr && *xdg != '\0') return absl::StrCat(xdg, kFile);
  const char* const home = std::getenv("HOME");
  return home != nullptr && *home != '\0' ? absl::StrCat(home, "/.config", kFile) : "";
}

absl::StatusOr<Contexts> LoadContexts(const std::string& path) {
  Contexts contexts;
  std::ifstream in(path, std::ios::binary);
  if (!in.is_open()) {
    if (errno == ENOENT) return contexts;
    return SystemError("read", path);
  }
  std::string text(kFileBytesMax + 1, '\0');
  text.resize(static_cast<size_t>(in.read(text.data(), kFileBytesMax + 1).gcount()));
  if (in.bad()) return SystemError("read", path);
  if (text.size() > kFileBytesMax)
    return absl::InvalidArgumentError(path + " is larger than 1 MiB");
  // The parser reads UTF-16, but not CR line ends or the no-break spaces of pasted text.
  if (!absl::StrContains(text, '\0')) {
    absl::StrReplaceAll({{"\r\n", "\n"}, {"\r", "\n"}, {":\u00a0", ": "}}, &text);
  }
  try {
    for (const YAML::Node& document : config::ParseYamlDocuments(text)) {
      GRAPHDB_RETURN_IF_ERROR(ParseContexts(path, document, &contexts));
    }
  } catch (const YAML::Exception& error) {
    const char* const hint =
        absl::StrContains(text, "\n\t") ? "; indent with spaces, not tabs" : "";
    return Invalid(path, error.mark, "invalid YAML: " + error.msg + hint);
  }
  return contexts;
}

absl::Status UpdateContexts(const std::string& path,
                            absl::FunctionRef<absl::Status(Contexts*)> change) {
  if (path.empty()) {
    return absl::InvalidArgumentError("cannot store contexts: set XDG_CONFIG_HOME or HOME");
  }
  const std::string folder = fs::path(path).parent_path();
  std::error_code error;
  fs::create_directories(folder, error);
  if (error) return absl::InternalError("cannot create " + folder + ": " + error.message());
  const File lock(std::fopen(folder.c_str(), "re"), std::fclose);
  if (lock == nullptr || flock(fileno(lock.get()), LOCK_EX) != 0)
    return SystemError("lock", folder);
  GRAPHDB_ASSIGN_OR_RETURN(Contexts contexts, LoadContexts(path));
  GRAPHDB_RETURN_IF_ERROR(change(&contexts));
  // If the file is a symbolic link, replace its target and keep the link.
  const fs::path real = fs::canonical(path, error);
  return ReplaceFile(error ? path : real.string(), ToYaml(contexts));
}

absl::Status CheckContextName(const std::string& name) {
  const auto allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains("._-:", c);
  };
  if (!name.empty() && name.size() <= kNameBytesMax && absl::c_all_of(name, allowed)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat("invalid context name '", name, "'; use 1 to ",
                                                 kNameBytesMax,
                                                 " letters, digits, '.', '_', '-' and ':'"));
}

absl::Status NoSuchContext(const Contexts& contexts, const std::string& name) {
  std::vector<std::string> names;
  for (const auto& entry : contexts) names.push_back(entry.first);
  const std::optional<std::string> nearest = config::Nearest(name, names);
  return absl::NotFoundError(absl::StrCat(
      "no context is named '", name, "'; ",
      nearest.has_value()
          ? "did you mean '" + *nearest + "'?"
          : "define it with `graphdb-cli context set " + name + " --address HOST:PORT`"));
}

absl::StatusOr<std::optional<Context>> ResolveContext(const Contexts& contexts,
                                                      const std::string& text,
                                                      const std::string& flag) {
  if (const auto named = contexts.find(text); named != contexts.end()) {
    return std::optional(named->second);
  }
  if (!absl::StrContains(text, ':')) {
    return absl::NotFoundError(absl::StrCat(flag, " takes a context name or HOST:PORT, and ",
                                            NoSuchContext(contexts, text).message()));
  }
  GRAPHDB_RETURN_IF_ERROR(SplitAddresses(text, flag.c_str()).status());
  const absl::StatusOr<config::HostPort> given = config::ParseHostPort(text);
  const auto named = given.ok() ? contexts.find(given->host) : contexts.end();
  if (named == contexts.end()) return std::optional<Context>();
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<std::string> addresses,
                           SplitAddresses(named->second.address, flag.c_str()));
  for (std::string& address : addresses) {
    address = absl::StrCat(address.substr(0, address.rfind(':') + 1), given->port);
  }
  return std::optional(
      Context{absl::StrJoin(addresses, ","), named->second.ca_file, named->second.login});
}

}  // namespace graphdb::cli
