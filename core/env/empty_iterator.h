// EmptyIterator: iterates over a range that has no keys.
#pragma once

#include "core/env/kv_engine.h"

namespace graphdb::env {

class EmptyIterator final : public KvIterator {
 public:
  void Seek(absl::string_view) override {}
  bool Valid() const override { return false; }
  void Next() override {}
  absl::string_view key() const override { return {}; }
  absl::string_view value() const override { return {}; }
  absl::Status status() const override { return absl::OkStatus(); }
};

}  // namespace graphdb::env
