#include "core/env/memory_cache_files.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"

namespace graphdb::env {

struct MemoryCacheFiles::Block {
  Block(absl::string_view content, std::shared_ptr<uint64_t> mapped_bytes)
      : bytes(content.begin(), content.end()), total(std::move(mapped_bytes)) {
    *total += bytes.size();
  }
  ~Block() {
    *total -= bytes.size();
    std::ranges::fill(bytes, '?');  // so that a late read gives a wrong result
  }
  Block(const Block&) = delete;
  Block& operator=(const Block&) = delete;

  std::vector<char> bytes;
  std::shared_ptr<uint64_t> total;
  bool has_new_damage = false;
};

class MemoryCacheFiles::Batch final : public BlockBatch {
 public:
  explicit Batch(MemoryCacheFiles& files) : files_(files) {}
  ~Batch() override {
    for (const std::shared_ptr<Block>& block : unwritten_) {
      GRAPHDB_CHECK(block.use_count() == 1) << "a block is in use that has not reached the disk";
    }
  }
  Batch(const Batch&) = delete;
  Batch& operator=(const Batch&) = delete;

  absl::StatusOr<std::shared_ptr<const char>> Add(absl::string_view bytes) override {
    GRAPHDB_RETURN_IF_ERROR(files_.CheckSpace());
    const auto& block = unwritten_.emplace_back(std::make_shared<Block>(bytes, files_.mapped_));
    return std::shared_ptr<const char>(block, block->bytes.data());
  }
  absl::Status AwaitWriteBack() override {
    GRAPHDB_RETURN_IF_ERROR(files_.WriteBack());
    std::vector<std::weak_ptr<Block>>& all = files_.blocks_;
    if (all.size() >= files_.prune_at_) {
      std::erase_if(all, [](const std::weak_ptr<Block>& block) { return block.expired(); });
      files_.prune_at_ = 2 * all.size();
    }
    all.insert(all.end(), unwritten_.begin(), unwritten_.end());
    unwritten_.clear();
    return absl::OkStatus();
  }

 private:
  MemoryCacheFiles& files_;
  std::vector<std::shared_ptr<Block>> unwritten_;
};

std::unique_ptr<BlockBatch> MemoryCacheFiles::NewBatch() { return std::make_unique<Batch>(*this); }

void MemoryCacheFiles::VerifyBlocks(uint64_t offset, uint64_t /*bytes*/) {
  if (offset > 0) return;
  bool found = false;
  for (const std::weak_ptr<Block>& known : blocks_) {
    const std::shared_ptr<Block> block = known.lock();
    if (block != nullptr && std::exchange(block->has_new_damage, false)) found = true;
  }
  if (found) NoteDamage("a block on disk has changed");
}

void MemoryCacheFiles::DamageBlocks() {
  for (const std::weak_ptr<Block>& known : blocks_) {
    const std::shared_ptr<Block> block = known.lock();
    if (block == nullptr) continue;
    block->bytes.back() ^= 1;
    block->has_new_damage = true;
  }
}

}  // namespace graphdb::env
