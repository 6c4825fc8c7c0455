// FailedReader: stands in for an engine that lacks a batch for which Write has returned OK. Every
// read fails.
//
// Thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/env/kv_engine.h"

namespace graphdb::env {

class FailedReader final : public KvReader, public KvIterator {
 public:
  explicit FailedReader(absl::Status failure) : failure_(std::move(failure)) {}

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view) const override {
    return failure_;
  }
  std::unique_ptr<KvIterator> Iterate(absl::string_view, absl::string_view) const override {
    return std::make_unique<FailedReader>(failure_);
  }
  void Seek(absl::string_view) override {}
  bool Valid() const override { return false; }
  void Next() override {}
  absl::string_view key() const override { return {}; }
  absl::string_view value() const override { return {}; }
  absl::Status status() const override { return failure_; }

 private:
  const absl::Status failure_;
};

}  // namespace graphdb::env
