// MemoryCacheFiles: CacheFiles for tests, and the base of the simulator's. It checks that no block
// stays in use after its write-back has failed.
//
// Not synchronized.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/env/cache_files.h"

namespace graphdb::env {

class MemoryCacheFiles : public CacheFiles {
 public:
  // `saved` is the content of the saved file.
  explicit MemoryCacheFiles(std::string& saved) : saved_(saved) {}

  std::unique_ptr<BlockBatch> NewBatch() override;
  void Trim(uint64_t) override {}
  uint64_t mapped_bytes() const override { return *mapped_; }
  // The blocks have no positions, so all of them count as lying at offset 0.
  void VerifyBlocks(uint64_t offset, uint64_t bytes) override;

  void NoteDamage(absl::string_view description) override {
    ++damages_;
    last_damage_ = std::string(description);
  }
  uint64_t damages() const override { return damages_; }
  std::string last_damage() const override { return last_damage_; }

  absl::Status Save(uint64_t offset, absl::string_view bytes) override {
    if (offset > saved_.size()) return absl::UnavailableError("the file has been cut short");
    saved_.resize(offset);
    saved_.append(bytes.data(), bytes.size());
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> ReadSaved(uint64_t offset, uint64_t bytes) override {
    return saved_.substr(std::min(offset, saved_.size()), bytes);
  }
  void RemoveSaved() override { saved_.clear(); }
  uint64_t saved_bytes() const override { return saved_.size(); }

  // Flips a bit in the last byte of each block that is in use.
  void DamageBlocks();

 protected:
  // The results of BlockBatch::Add and BlockBatch::AwaitWriteBack.
  virtual absl::Status CheckSpace() { return absl::OkStatus(); }
  virtual absl::Status WriteBack() { return absl::OkStatus(); }

 private:
  class Batch;
  struct Block;

  const std::shared_ptr<uint64_t> mapped_ = std::make_shared<uint64_t>();
  std::vector<std::weak_ptr<Block>> blocks_;
  size_t prune_at_ = 0;  // a size of blocks_
  uint64_t damages_ = 0;
  std::string last_damage_;
  std::string& saved_;
};

}  // namespace graphdb::env
