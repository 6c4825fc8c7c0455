#include "prod/config/operations_sections.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "prod/config/units.h"

namespace graphdb::config {
namespace {

constexpr size_t kNameBytesMax = 64;
constexpr uint64_t kRetentionSecondsMax = uint64_t{30} * 86400;
constexpr uint64_t kTxnRetentionSecondsMin = 30;  // txn.life
constexpr uint64_t kScrubPeriodSecondsMax = uint64_t{365} * 86400;
constexpr uint64_t kScrubRateMin = uint64_t{64} << 10;

void ReadName(const YamlSection& section, const std::string& key, std::string* out) {
  section.String(key, out);
  const auto allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_';
  };
  if (out->size() > kNameBytesMax || !absl::c_all_of(*out, allowed))
    section.AddValue(key, "at most 64 letters, digits, '.', '-' and '_'");
}

void ReadEndpoint(const YamlSection& section, const std::string& key, std::string* out) {
  section.String(key, out);
  if (!out->empty() && !IsEndpoint(*out))
    section.AddValue(key, "an address without a path, such as https://s3.example.com:9000");
}

void ReadBackup(const YamlSection& backup, BackupConfig* out) {
  backup.String("key_file", &out->key_file);
  const YamlSection s3 = backup.Section("s3");
  ReadEndpoint(s3, "endpoint", &out->s3_endpoint);
  ReadName(s3, "region", &out->s3_region);
  s3.String("credentials_file", &out->s3_credentials_file);
  s3.String("ca_file", &out->s3_ca_file);
  s3.String("role_arn", &out->s3_role_arn);
  s3.String("role_session_name", &out->s3_role_session_name);
  s3.String("web_identity_token_file", &out->s3_web_identity_token_file);
  ReadEndpoint(s3, "sts_endpoint", &out->s3_sts_endpoint);
  if (!out->s3_credentials_file.empty() &&
      !(out->s3_role_arn.empty() && out->s3_web_identity_token_file.empty())) {
    s3.AddValue("credentials_file", "either this key, or role_arn and web_identity_token_file");
  }
}

void ReadScrub(const YamlSection& scrub, ScrubConfig* out) {
  scrub.Seconds("period", 0, kScrubPeriodSecondsMax, &out->period_seconds);
  scrub.Bytes("rate", 0, uint64_t{1} << 40, &out->bytes_per_second);
  if (out->bytes_per_second != 0 && out->bytes_per_second < kScrubRateMin)
    scrub.AddValue("rate", "at least 64KiB (per second), or 0 for no limit");
}

void ReadCheckConstraints(const YamlSection& txn, TxnConfig* out) {
  const YAML::Node* const node = txn.Find("check_constraints");
  if (node == nullptr) return;
  const std::string when = node->IsScalar() ? node->Scalar() : "";
  out->checks_statements = when == "statement";
  if (!out->checks_statements && when != "commit")
    txn.AddValue("check_constraints", "commit or statement");
}

}  // namespace

bool IsEndpoint(absl::string_view url) {
  if (!absl::ConsumePrefix(&url, "https://") && !absl::ConsumePrefix(&url, "http://")) return false;
  absl::ConsumeSuffix(&url, "/");
  return ParseHostPort(url).ok() || ParseHostPort(absl::StrCat(url, ":1")).ok();
}

void ReadOperationsSections(const YamlSection& root, Config* config) {
  ReadName(root.Section("node"), "zone", &config->zone);
  const YamlSection history = root.Section("history");
  history.Seconds("retention", 0, kRetentionSecondsMax, &config->history.retention_seconds);
  history.Seconds("changes_retention", 0, kRetentionSecondsMax,
                  &config->history.changes_retention_seconds);
  const YamlSection txn = root.Section("txn");
  txn.Seconds("version_retention", kTxnRetentionSecondsMin, kRetentionSecondsMax,
              &config->txn.version_retention_seconds);
  txn.Seconds("dedupe_retention", kTxnRetentionSecondsMin, kRetentionSecondsMax,
              &config->txn.dedupe_retention_seconds);
  txn.Seconds("session_retention", kTxnRetentionSecondsMin, kRetentionSecondsMax,
              &config->txn.session_retention_seconds);
  txn.Integer("expired_sessions_max", 0, 100'000'000, &config->txn.expired_sessions_max);
  ReadCheckConstraints(txn, &config->txn);
  ReadBackup(root.Section("backup"), &config->backup);
  ReadScrub(root.Section("scrub"), &config->scrub);
  root.Section("upgrade").Boolean("hold", &config->holds_upgrade);
}

std::string DescribeOperations(const Config& config) {
  std::string out;
  if (!config.zone.empty()) absl::StrAppend(&out, "zone      ", config.zone, "\n");
  if (config.places.contains("history.retention") ||
      config.places.contains("history.changes_retention")) {
    absl::StrAppend(&out, "history   versions ", FormatSeconds(config.history.retention_seconds),
                    ", changes ", FormatSeconds(config.history.changes_retention_seconds), "\n");
  }
  if (config.txn.checks_statements) out += "txn       uniqueness is checked after each statement\n";
  if (!config.backup.key_file.empty())
    absl::StrAppend(&out, "backup    encrypted with ", config.backup.key_file, "\n");
  if (!config.backup.s3_endpoint.empty())
    absl::StrAppend(&out, "backup    S3 at ", config.backup.s3_endpoint, "\n");
  if (config.holds_upgrade) out += "upgrade   held until `cluster upgrade finalize`\n";
  return out;
}

}  // namespace graphdb::config
