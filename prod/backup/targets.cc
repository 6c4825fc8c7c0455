#include "prod/backup/targets.h"

#include <filesystem>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "prod/backup/blocking_store.h"
#include "prod/backup/secret_files.h"

namespace graphdb::backup {
namespace {

using Outcome = CallPool::Outcome;

template <typename T>
Outcome OutcomeOf(absl::StatusOr<T> result, T Outcome::* field) {
  Outcome outcome{result.status()};
  if (result.ok()) outcome.*field = *std::move(result);
  return outcome;
}

class PooledStore final : public env::ObjectStore {
 public:
  PooledStore(StorePtr store, bool encrypts, CallPool* pool)
      : store_(std::move(store)), encrypts_(encrypts), pool_(pool) {}

  bool encrypts() const override { return encrypts_; }

  Completion<absl::Status> Put(std::string name, std::string bytes) override {
    return Run([store = store_, name = std::move(name), bytes = std::move(bytes)] {
      return Outcome{store->Put(name, bytes)};
    });
  }

  Completion<absl::StatusOr<std::string>> Get(std::string name) override {
    return Run(&Outcome::bytes, [store = store_, name = std::move(name)] {
      return OutcomeOf(store->Get(name), &Outcome::bytes);
    });
  }

  Completion<absl::StatusOr<env::ObjectPage>> List(std::string after) override {
    return Run(&Outcome::page, [store = store_, after = std::move(after)] {
      return OutcomeOf(store->List(after), &Outcome::page);
    });
  }

  Completion<absl::Status> Remove(std::string name) override {
    return Run([store = store_, name = std::move(name)] { return Outcome{store->Remove(name)}; });
  }

 private:
  Completion<absl::Status> Run(CallPool::Work work) {
    Completion<absl::Status> done;
    pool_->Run(std::move(work),
               [done](Outcome outcome) mutable { done.Resolve(std::move(outcome.status)); });
    return done;
  }

  template <typename T>
  Completion<absl::StatusOr<T>> Run(T Outcome::* field, CallPool::Work work) {
    Completion<absl::StatusOr<T>> done;
    pool_->Run(std::move(work), [done, field](Outcome outcome) mutable {
      done.Resolve(outcome.status.ok() ? absl::StatusOr<T>(std::move(outcome.*field))
                                       : absl::StatusOr<T>(outcome.status));
    });
    return done;
  }

  const StorePtr store_;
  const bool encrypts_;
  CallPool* const pool_;
};

// Accepts file:/path and file:///path. The path is taken literally.
absl::StatusOr<StorePtr> OpenFolder(absl::string_view path) {
  absl::ConsumePrefix(&path, "//");
  if (!absl::StartsWith(path, "/") || absl::c_any_of(path, absl::ascii_iscntrl)) {
    return absl::InvalidArgumentError(
        "expected an absolute path after file:, such as file:///mnt/backup/graph");
  }
  return MakeFolderStore(std::filesystem::path(std::string(path)).lexically_normal());
}

}  // namespace

absl::StatusOr<std::shared_ptr<env::ObjectStore>> Targets::Open(const std::string& url) {
  absl::string_view rest = url;
  absl::StatusOr<StorePtr> store = absl::InvalidArgumentError(
      "expected a URL such as file:///mnt/backup/graph or s3://bucket/graph");
  if (absl::ConsumePrefix(&rest, "file:")) {
    store = OpenFolder(rest);
  } else if (absl::ConsumePrefix(&rest, "s3://")) {
    GRAPHDB_RETURN_IF_ERROR(s3_.status());
    store = MakeS3Store(rest, *s3_);
  }
  GRAPHDB_RETURN_IF_ERROR(store.status());
  return std::make_shared<PooledStore>(WithEncryption(*std::move(store), settings_.key_file),
                                       !settings_.key_file.empty(), &pool_);
}

absl::Status CheckSecretFiles(const config::Config& config) {
  const auto about = [&config](const std::string& key, const absl::Status& status) {
    if (status.ok()) return status;
    return absl::InvalidArgumentError(absl::StrCat(config.At(key), ": ", status.message()));
  };
  const config::BackupConfig& backup = config.backup;
  if (!backup.key_file.empty())
    GRAPHDB_RETURN_IF_ERROR(about("backup.key_file", ReadKeys(backup.key_file).status()));
  if (!backup.s3_web_identity_token_file.empty()) {
    GRAPHDB_RETURN_IF_ERROR(about("backup.s3.web_identity_token_file",
                                  ReadIdentityToken(backup.s3_web_identity_token_file).status()));
  }
  if (backup.s3_credentials_file.empty()) return absl::OkStatus();
  return about("backup.s3.credentials_file", ReadCredentials(backup.s3_credentials_file).status());
}

absl::StatusOr<config::BackupConfig> OfflineSettings(const std::optional<std::string>& config_file,
                                                     const std::string& key_file) {
  const absl::StatusOr<config::BackupConfig> config =
      config::LoadBackupSection(config_file.value_or(config::DefaultConfigPath()));
  if (!config.ok() && config_file.has_value()) return config.status();
  config::BackupConfig settings = config.value_or(config::BackupConfig());
  if (!key_file.empty()) settings.key_file = key_file;
  if (!settings.key_file.empty()) GRAPHDB_RETURN_IF_ERROR(ReadKeys(settings.key_file).status());
  return settings;
}

std::string ShownUrl(absl::string_view url) {
  if (absl::StartsWith(url, "file:")) return std::string(url);
  const size_t scheme_end = url.find("://");
  const size_t at = url.rfind('@');
  std::string shown(url);
  if (scheme_end != absl::string_view::npos && at != absl::string_view::npos && at > scheme_end)
    shown.erase(scheme_end + 3, at - scheme_end - 2);
  return shown.substr(0, shown.find('?'));
}

}  // namespace graphdb::backup
