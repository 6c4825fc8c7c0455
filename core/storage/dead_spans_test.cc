// Scans with dead spans against ScanPlainly, which has none, and the work that the spans save.
#include "core/storage/dead_spans.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/threshold.h"
#include "core/env/random.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"
#include "core/storage/plain_scan.h"

namespace graphdb::storage {
namespace {

using SeenKeys = std::vector<std::pair<std::string, uint64_t>>;

// A state with its dead spans. Like RocksDB, its iterators pay for the deleted keys that they pass.
class AgedState final : public env::KvReader {
 public:
  AgedState(const env::KvReader& engine, DeadSpans* spans) : engine_(engine), spans_(spans) {}
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    return engine_.Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return std::make_unique<Paying>(*this, lower, upper);
  }
  DeadSpans* dead_spans() const override { return spans_; }

  std::set<std::string> deleted;
  mutable uint64_t work = 0;

 private:
  class Paying final : public env::KvIterator {
   public:
    Paying(const AgedState& state, absl::string_view lower, absl::string_view upper)
        : state_(state), it_(state.engine_.Iterate(lower, upper)), upper_(upper) {
      Pay(std::string(lower));
    }
    void Seek(absl::string_view key) override {
      it_->Seek(key);
      Pay(std::string(key));
    }
    void Next() override {
      const std::string from(key());
      it_->Next();
      Pay(from);
    }
    bool Valid() const override { return it_->Valid(); }
    absl::string_view key() const override { return it_->key(); }
    absl::string_view value() const override { return it_->value(); }
    absl::Status status() const override { return it_->status(); }
    uint64_t passed_deletions() const override { return passed_; }

   private:
    void Pay(const std::string& from) {
      const absl::string_view to = Valid() ? key() : upper_;
      passed_ = 0;
      for (auto at = state_.deleted.lower_bound(from); at != state_.deleted.end() && *at < to; ++at)
        ++passed_;
      state_.work += 1 + passed_;
    }
    const AgedState& state_;
    const std::unique_ptr<env::KvIterator> it_;
    const std::string upper_;
    uint64_t passed_ = 0;
  };

  const env::KvReader& engine_;
  DeadSpans* const spans_;
};

class DeadSpansTest : public testing::Test, private ThresholdOverride {
 protected:
  ~DeadSpansTest() override { threshold_override = nullptr; }
  void UseTinyThresholds(size_t bytes) {
    bytes_ = bytes;
    threshold_override = this;
  }
  static KeyRange AllNodes() { return NodeRange({Slot(0), Slot(kSlotCount - 1)}); }
  void Apply(env::KvBatch batch) {
    spans_.OnBatch(batch);
    ASSERT_TRUE(kv_.Write(ShardId(0), LogIndex(1), std::move(batch)).ok());
  }
  void Store(uint64_t node, uint64_t ts, bool live) {
    env::KvBatch batch;
    if (live) PutVersion(&batch, NodeKey(ElementId(node)), Timestamp(ts), "v");
    if (!live) PutTombstone(&batch, NodeKey(ElementId(node)), Timestamp(ts));
    Apply(std::move(batch));
  }
  void Remove(const std::string& key, bool rolls_back) {
    env::KvBatch batch;
    if (rolls_back) batch.AllowRollBack();
    batch.Delete(key);
    state_.deleted.insert(key);
    Apply(std::move(batch));
  }
  static SeenKeys Visible(const env::KvReader& reader, uint64_t ts, decltype(&ScanAt) scan,
                          size_t page_entries = 1000) {
    SeenKeys seen;
    for (KeyRange rest = AllNodes();;) {
      const ScanPage page =
          scan(reader, rest, {.ts = Timestamp(ts), .entries_max = page_entries, .skips_dead = true})
              .value();
      for (const ScanEntry& entry : page.entries)
        seen.emplace_back(entry.logical_key, entry.ts.value());
      if (!page.next.has_value()) return seen;
      rest.begin = *page.next;
    }
  }
  uint64_t WorkOfScan(uint64_t ts) {
    state_.work = 0;
    EXPECT_EQ(Visible(state_, ts, ScanAt), Visible(kv_, ts, ScanPlainly));
    return state_.work;
  }
  // A page as validation reads it must be the same on a replica without spans.
  void ExpectSameValidation(Timestamp ts) {
    const ScanOptions options{.ts = kMaxTimestamp, .entries_max = 9, .visits_max = 9};
    const ScanPage with = ScanAt(state_, AllNodes(), options).value();
    const ScanPage without = ScanAt(kv_, AllNodes(), options).value();
    EXPECT_EQ(with.next, without.next);
    EXPECT_EQ(with.newest, without.newest);
    EXPECT_EQ(AnyVersionAfter(state_, AllNodes(), ts), AnyVersionAfter(kv_, AllNodes(), ts));
  }

  MemoryKv kv_;
  DeadSpans spans_;
  AgedState state_{kv_, &spans_};

 private:
  size_t ValueOf(const char* name, size_t standard) override {
    const std::string text = name;
    if (text == "dead-span-bytes") return bytes_;
    if (text == "dead-run-steps" || text == "dead-piece-steps") return 1;
    if (text == "loan-puts") return 8;
    return text == "chunk-spans" || text == "dead-span-lag" || text == "dead-page-keys" ? 4
                                                                                        : standard;
  }
  size_t bytes_ = 0;
};

// Versions are written in any order, as a copy does, and reads are at any timestamp.
TEST_F(DeadSpansTest, ScansSeeWhatThePlainScanSees) {
  Random random(1);
  for (uint64_t now = 1; now <= 600 && !HasFailure(); ++now) {
    const size_t bytes = now < 400 ? DeadSpans::kBytesMax : 1500;
    if (now == 400) spans_.Clear();
    UseTinyThresholds(bytes);
    const auto some_time = [&] { return now - random.Below(random.Below(4) == 0 ? now : 1); };
    const uint64_t ts = some_time();
    const std::unique_ptr<env::KvReader> snapshot = kv_.Snapshot();
    const std::unique_ptr<DeadSpans> lent = spans_.Lend();
    for (uint64_t i = random.Below(3); i > 0; --i) {
      const uint64_t node = 1 + random.Below(24);
      const uint64_t at = some_time();
      Store(node, at, (node * 7 + at) % 5 == 0);
    }
    while (kv_.map().size() > 150) {
      for (int i = 0; i < 30; ++i) {
        Remove(std::next(kv_.map().begin(), random.Below(kv_.map().size()))->first, true);
      }
      state_.deleted.clear();
    }
    EXPECT_EQ(Visible(AgedState(*snapshot, lent.get()), ts, ScanAt),
              Visible(*snapshot, ts, ScanPlainly));
    spans_.TakeBack(*lent);
    const uint64_t other = some_time();
    EXPECT_EQ(Visible(state_, other, ScanAt, 1 + random.Below(3)), Visible(kv_, other, ScanPlainly))
        << "at " << now;
    ExpectSameValidation(Timestamp(some_time()));
    EXPECT_LE(spans_.bytes(), bytes);
  }
}

TEST_F(DeadSpansTest, AQueueCostsTheSameHoweverManyHavePassed) {
  uint64_t now = 0;
  for (uint64_t node = 1; node <= 3000; ++node) {
    Store(node, ++now, true);
    if (node > 3) Store(node - 3, ++now, false);
    if (node == 2000) {
      EXPECT_GT(WorkOfScan(now), 3000u);
    } else if (node > 2000 && node % 10 == 0) {
      ASSERT_LT(WorkOfScan(now), 400u) << node;
    }
  }
}

TEST_F(DeadSpansTest, AReadThatLagsBehindTheOthersHasItsOwnSpans) {
  uint64_t now = 0;
  for (uint64_t node = 1; node <= 2050; ++node) {
    Store(node, ++now, true);
    Store(node, ++now, false);
    if (node < 2000) continue;
    WorkOfScan(now);
    const uint64_t work = WorkOfScan(now - 40);
    if (node > 2000) ASSERT_LT(work, 1500u) << node;
  }
}

TEST_F(DeadSpansTest, DeletedKeysArePassedOnceAlsoByValidation) {
  for (uint64_t ts = 1; ts <= 2000; ++ts) Store(1, ts, true);
  for (uint64_t ts = 1; ts < 2000; ++ts) {
    Remove(VersionedKey(NodeKey(ElementId(1)), Timestamp(ts)), false);
  }
  ExpectSameValidation(Timestamp(2000));
  EXPECT_GT(std::exchange(state_.work, 0), 1999u);
  Store(1, 2001, true);
  ExpectSameValidation(Timestamp(2001));
  EXPECT_LT(state_.work, 20u);
  EXPECT_LT(WorkOfScan(2001), 20u);
}

TEST_F(DeadSpansTest, AnIngestionForgetsAlsoWhatAWorkerLearnsMeanwhile) {
  for (uint64_t node = 1; node <= 100; ++node) Store(node, 1, false);
  const std::unique_ptr<DeadSpans> lent = spans_.Lend();
  Visible(AgedState(kv_, lent.get()), 1, ScanAt);
  WorkOfScan(1);
  EXPECT_GT(spans_.bytes(), 0u);
  spans_.BeginIngestion();
  WorkOfScan(1);
  spans_.EndIngestion();
  spans_.TakeBack(*lent);
  EXPECT_EQ(spans_.bytes(), 0u);
}

}  // namespace
}  // namespace graphdb::storage
