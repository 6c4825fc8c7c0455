// MemoryCacheFiles: CacheFiles without faults, for tests and as the base of the simulator's.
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

  absl::StatusOr<std::shared_ptr<const char>> Map(absl::string_view bytes) override {
    const auto copy = std::make_shared<std::vector<char>>(bytes.begin(), bytes.end());
    *mapped_ += bytes.size();
    return std::shared_ptr<const char>(copy->data(), [copy, mapped = mapped_](const char*) {
      *mapped -= copy->size();
      std::ranges::fill(*copy, '?');  // so that a late read gives a wrong result
    });
  }
  void Trim(uint64_t) override {}
  uint64_t mapped_bytes() const override { return *mapped_; }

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

 private:
  const std::shared_ptr<uint64_t> mapped_ = std::make_shared<uint64_t>();
  std::string& saved_;
};

}  // namespace graphdb::env
