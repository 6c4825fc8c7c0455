// OmittingKv: an engine whose iterators silently skip a range of keys, as a faulty library does.
// Point reads still find them. A test decides when and how each verification of its files ends.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/storage/keys.h"
#include "core/storage/memory_kv.h"

namespace graphdb::cluster {

class OmittingKv final : public storage::MemoryKv {
 public:
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return std::make_unique<Skipping>(MemoryKv::Iterate(lower, upper), omitted);
  }
  std::unique_ptr<env::KvReader> Snapshot() override {
    return std::make_unique<Frozen>(MemoryKv::Snapshot(), omitted);
  }
  void Verify(env::KvVerification what, Done done) override {
    last_verified = std::move(what);
    verifications.push_back(std::move(done));
  }

  void EndVerifications(const absl::Status& result) {
    for (Done& done : std::exchange(verifications, {})) done(result);
  }
  // Removes the keys for good.
  void Lose(const storage::KeyRange& range) {
    env::KvBatch batch;
    batch.DeleteRange(range.begin, range.end);
    GRAPHDB_CHECK_OK(Write(ShardId(0), LogIndex(1), std::move(batch)));
  }

  storage::KeyRange omitted;
  std::vector<Done> verifications;  // under way
  env::KvVerification last_verified;

 private:
  class Skipping final : public env::KvIterator {
   public:
    Skipping(std::unique_ptr<env::KvIterator> inner, storage::KeyRange range)
        : inner_(std::move(inner)), range_(std::move(range)) {
      Skip();
    }
    void Seek(absl::string_view key) override {
      inner_->Seek(key);
      Skip();
    }
    bool Valid() const override { return inner_->Valid(); }
    void Next() override {
      inner_->Next();
      Skip();
    }
    absl::string_view key() const override { return inner_->key(); }
    absl::string_view value() const override { return inner_->value(); }
    absl::Status status() const override { return absl::OkStatus(); }

   private:
    void Skip() {
      while (inner_->Valid() && range_.Contains(inner_->key())) inner_->Next();
    }

    const std::unique_ptr<env::KvIterator> inner_;
    const storage::KeyRange range_;
  };

  class Frozen final : public env::KvReader {
   public:
    Frozen(std::unique_ptr<env::KvReader> inner, storage::KeyRange range)
        : inner_(std::move(inner)), range_(std::move(range)) {}
    absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
      return inner_->Get(key);
    }
    std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                             absl::string_view upper) const override {
      return std::make_unique<Skipping>(inner_->Iterate(lower, upper), range_);
    }

   private:
    const std::unique_ptr<env::KvReader> inner_;
    const storage::KeyRange range_;
  };
};

}  // namespace graphdb::cluster
