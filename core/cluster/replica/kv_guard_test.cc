// Goal: whichever way a node reads its engine, damage stops it.
#include "core/cluster/replica/kv_guard.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "core/storage/memory_kv.h"

namespace graphdb::cluster {
namespace {

const absl::Status kDamage = absl::DataLossError("engine: Corruption: block checksum mismatch");

class NotedProcess final : public env::Process {
 public:
  void Halt(const absl::Status& reason) override { halts.push_back(reason); }
  std::vector<absl::Status> halts;
};

// The end of a range that is none: what comes after `inner`'s last key is damaged.
class BrokenIterator final : public env::KvIterator {
 public:
  explicit BrokenIterator(std::unique_ptr<env::KvIterator> inner) : inner_(std::move(inner)) {}
  void Seek(absl::string_view key) override { inner_->Seek(key); }
  bool Valid() const override { return inner_->Valid(); }
  void Next() override { inner_->Next(); }
  absl::string_view key() const override { return inner_->key(); }
  absl::string_view value() const override { return inner_->value(); }
  absl::Status status() const override { return Valid() ? absl::OkStatus() : kDamage; }

 private:
  const std::unique_ptr<env::KvIterator> inner_;
};

class BrokenReader final : public env::KvReader {
 public:
  explicit BrokenReader(std::unique_ptr<env::KvReader> inner) : inner_(std::move(inner)) {}
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    if (key == "damaged") return kDamage;
    return inner_->Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return std::make_unique<BrokenIterator>(inner_->Iterate(lower, upper));
  }

 private:
  const std::unique_ptr<env::KvReader> inner_;
};

class BrokenKv final : public storage::MemoryKv {
 public:
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    if (key == "damaged") return kDamage;
    return MemoryKv::Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return std::make_unique<BrokenIterator>(MemoryKv::Iterate(lower, upper));
  }
  std::unique_ptr<env::KvReader> Snapshot() override {
    return std::make_unique<BrokenReader>(MemoryKv::Snapshot());
  }
};

struct Fixture {
  Fixture() {
    env::KvBatch batch;
    batch.Put("a", "1");
    batch.Put("b", "2");
    EXPECT_TRUE(kv.Write(ShardId(0), LogIndex(1), std::move(batch)).ok());
  }
  BrokenKv engine;
  NotedProcess process;
  KvGuard kv{engine, process};
};

TEST(KvGuardTest, WhatCanBeReadStopsNobody) {
  Fixture f;
  EXPECT_EQ(**f.kv.Get("a"), "1");
  EXPECT_EQ(*f.kv.Get("c"), std::nullopt);
  const std::unique_ptr<env::KvIterator> it = f.kv.Iterate("a", "z");
  EXPECT_EQ(it->key(), "a");
  it->Next();
  EXPECT_EQ(it->value(), "2");
  EXPECT_EQ(**f.kv.Snapshot()->Get("b"), "2");
  EXPECT_TRUE(f.process.halts.empty());
}

TEST(KvGuardTest, EveryReadThatMeetsDamageStopsTheNode) {
  const std::vector<std::function<absl::Status(KvGuard&)>> reads = {
      [](KvGuard& kv) { return kv.Get("damaged").status(); },
      [](KvGuard& kv) { return kv.Snapshot()->Get("damaged").status(); },
      [](KvGuard& kv) { return kv.Iterate("x", "z")->status(); },
      [](KvGuard& kv) { return kv.Snapshot()->Iterate("x", "z")->status(); },
      [](KvGuard& kv) {
        const std::unique_ptr<env::KvIterator> it = kv.Iterate("b", "z");
        it->Next();
        return it->status();
      },
      [](KvGuard& kv) {
        const std::unique_ptr<env::KvIterator> it = kv.Iterate("a", "z");
        it->Seek("x");
        return it->status();
      }};
  for (size_t i = 0; i < reads.size(); ++i) {
    Fixture f;
    EXPECT_EQ(reads[i](f.kv), kDamage) << "read " << i;
    ASSERT_EQ(f.process.halts.size(), 1u) << "read " << i;
    EXPECT_EQ(f.process.halts[0],
              absl::DataLossError("the engine can't be read: engine: Corruption: block checksum "
                                  "mismatch"));
  }
}

}  // namespace
}  // namespace graphdb::cluster
