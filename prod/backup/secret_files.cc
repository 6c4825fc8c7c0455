#include "prod/backup/secret_files.h"

#include <boost/property_tree/ini_parser.hpp>
#include <cstdlib>
#include <sstream>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "prod/files/text_input.h"

namespace graphdb::backup {
namespace {

// Named limit "backup.secret_file_bytes_max".
constexpr size_t kFileBytesMax = 64 << 10;
constexpr size_t kKeyDigits = 64;

absl::Status Invalid(absl::string_view path, absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat(path, ": ", why));
}

// Every line of the result ends with a line feed alone.
absl::StatusOr<std::string> ReadSmallText(const std::string& path) {
  prod::TextInput input(path == "-" ? "./-" : path, "", prod::TextInput::kOnce);
  std::string text;
  while (text.size() <= kFileBytesMax) {
    const absl::StatusOr<absl::string_view> more = input.Next();
    // kNotFound would mean that the target lacks an object.
    if (!more.ok()) return absl::InvalidArgumentError(more.status().message());
    if (more->empty()) return absl::StrReplaceAll(text, {{"\r\n", "\n"}, {"\r", "\n"}});
    text.append(more->data(), more->size());
  }
  return Invalid(path, "backup.secret_file_bytes_max: the file has more than 64 KiB");
}

absl::StatusOr<S3Credentials> ParseCredentials(const std::string& path) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::string text, ReadSmallText(path));
  boost::property_tree::ptree file;
  try {
    std::istringstream lines(text);
    boost::property_tree::read_ini(lines, file);
  } catch (const boost::property_tree::ini_parser_error& error) {
    return Invalid(absl::StrCat(path, ":", error.line()), error.message());
  }
  const boost::property_tree::ptree* profile = &file;
  if (file.count("default") > 0) profile = &file.find("default")->second;
  if (file.size() == 1) profile = &file.front().second;
  S3Credentials out;
  for (const auto& [name, value] : *profile) {
    const std::string key = absl::AsciiStrToLower(name);
    if (key == "aws_access_key_id") out.key_id = value.data();
    if (key == "aws_secret_access_key") out.secret = value.data();
    if (key == "aws_session_token") out.session_token = value.data();
  }
  if (!out.key_id.empty() && !out.secret.empty()) return out;
  return Invalid(path,
                 "expected the lines 'aws_access_key_id = ...' and 'aws_secret_access_key = ...', "
                 "in the section [default] if there are several");
}

}  // namespace

std::string EnvironmentVariable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): none is ever set
  return value == nullptr ? "" : std::string(absl::StripAsciiWhitespace(value));
}

absl::StatusOr<std::vector<std::string>> ReadKeys(const std::string& path) {
  constexpr char kExpected[] = "expected a key of 64 hex digits, as from `openssl rand -hex 32`";
  GRAPHDB_ASSIGN_OR_RETURN(const std::string text, ReadSmallText(path));
  std::vector<std::string> keys;
  int number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    line = absl::StripAsciiWhitespace(line.substr(0, line.find('#')));
    if (line.empty()) continue;
    if (line.size() != kKeyDigits || !absl::c_all_of(line, absl::ascii_isxdigit))
      return Invalid(absl::StrCat(path, ":", number), kExpected);
    keys.push_back(absl::HexStringToBytes(line));
  }
  if (keys.empty()) return Invalid(path, kExpected);
  return keys;
}

absl::StatusOr<std::string> ReadIdentityToken(const std::string& path) {
  GRAPHDB_ASSIGN_OR_RETURN(std::string token, ReadSmallText(path));
  absl::StripAsciiWhitespace(&token);
  if (!token.empty() && absl::c_all_of(token, absl::ascii_isgraph)) return token;
  return Invalid(path, "expected one line with a web identity token");
}

bool S3Credentials::IsUsable() const {
  return !key_id.empty() && !secret.empty() &&
         absl::c_all_of(key_id + secret + session_token, absl::ascii_isgraph);
}

absl::StatusOr<S3Credentials> ReadCredentials(const std::string& path) {
  S3Credentials out{EnvironmentVariable("AWS_ACCESS_KEY_ID"),
                    EnvironmentVariable("AWS_SECRET_ACCESS_KEY"),
                    EnvironmentVariable("AWS_SESSION_TOKEN")};
  if (!path.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(out, ParseCredentials(path));
  }
  if (out.key_id.empty() || out.secret.empty()) {
    return absl::InvalidArgumentError(
        "there are no S3 credentials; set backup.s3.credentials_file, or AWS_ACCESS_KEY_ID and "
        "AWS_SECRET_ACCESS_KEY, or backup.s3.role_arn and backup.s3.web_identity_token_file");
  }
  if (out.IsUsable()) return out;
  return Invalid(
      path.empty() ? "AWS_ACCESS_KEY_ID" : path,
      "a credential contains a space or a special character; put comments on lines of their own");
}

}  // namespace graphdb::backup
