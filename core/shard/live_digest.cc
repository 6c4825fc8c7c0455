#include "core/shard/live_digest.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include "core/base/coding.h"
#include "core/base/hash128.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/element_digest.h"
#include "core/shard/import_target.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {

void LiveDigest::Count(absl::string_view key, absl::string_view value, bool add) {
  hashed_.clear();
  PutBytes(&hashed_, key);
  if (!GRAPHDB_MUTANT("rule-M3.digest-covers-values")) hashed_.append(value.data(), value.size());
  const Hash128 hash = KeyedHash128(graph::kDefaultDigestKey, hashed_);
  Hash128 sum{digest_->high(), digest_->low()};
  if (add) {
    sum.Add(hash);
  } else {
    sum.Subtract(hash);
  }
  digest_->set_high(sum.high);
  digest_->set_low(sum.low);
  if (!storage::IsElementKey(key)) return;
  const uint64_t step = add ? 1 : ~uint64_t{0};  // wraps around to subtract one
  if (storage::TagOfKey(key) == storage::Tag::kNode) {
    digest_->set_nodes(digest_->nodes() + step);
  } else {
    digest_->set_relationships(digest_->relationships() + step);
  }
}

absl::Status LiveDigest::NoteWrite(const storage::VersionView& version) {
  const bool counts_all =
      digest_->complete() ||
      (digest_->awaits_scan() && !GRAPHDB_MUTANT("rule-M3.digest-counts-during-scan"));
  if (!counts_all && version.key >= digest_->cursor()) return absl::OkStatus();
  std::optional<storage::Versioned> stored;
  storage::VersionView before{version.key, Timestamp(), true, {}};
  // Most entries list their keys in order.
  const bool is_last = newest_.empty() || newest_.rbegin()->first < version.key;
  const auto written = is_last ? newest_.end() : newest_.find(version.key);
  if (written != newest_.end()) {
    before = written->second;
  } else {
    GRAPHDB_ASSIGN_OR_RETURN(stored, storage::NewestVersion(reader_, version.key));
    if (stored.has_value()) before = {version.key, stored->ts, stored->tombstone, stored->value};
  }
  if (version.ts <= before.ts) return absl::OkStatus();
  if (!before.tombstone) Count(before.key, before.value, false);
  if (!version.tombstone) Count(version.key, version.value, true);
  newest_.insert_or_assign(written, version.key, version);
  return absl::OkStatus();
}

void LiveDigest::NoteOnlyVersion(const storage::VersionView& version) {
  if (!version.tombstone) Count(version.key, version.value, true);
}

absl::Status LiveDigest::Extend(const storage::SlotSet& slots, uint32_t entries_max) {
  if (digest_->complete()) return absl::OkStatus();
  constexpr Threshold kBytesMax{"live-digest-bytes", 1u << 20};
  uint32_t keys = 0;
  size_t bytes = 0;
  for (const storage::KeyRange& range : VersionRanges(slots)) {
    if (range.end <= digest_->cursor()) continue;
    const std::unique_ptr<env::KvIterator> it =
        reader_.Iterate(std::max(range.begin, digest_->cursor()), range.end);
    std::string last;
    while (it->Valid()) {
      absl::string_view key;
      Timestamp ts;
      if (!storage::SplitVersionedKey(it->key(), &key, &ts)) {
        return absl::DataLossError("a key among the versions has no timestamp");
      }
      if (key == last) {
        it->Seek(storage::VersionedKey(last, Timestamp()));  // behind its older versions
        continue;
      }
      if (keys++ >= std::max<uint32_t>(entries_max, 1) || bytes >= kBytesMax()) {
        digest_->set_cursor(std::string(key));
        return absl::OkStatus();
      }
      GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(it->key(), it->value()));
      if (!tombstone) Count(key, it->value().substr(1), true);
      bytes += it->value().size();
      last.assign(key.data(), key.size());
      it->Next();
    }
    GRAPHDB_RETURN_IF_ERROR(it->status());
  }
  digest_->clear_cursor();
  digest_->set_complete(true);
  return absl::OkStatus();
}

v1::ShardDigest DigestDifference(const v1::ShardDigest& whole, const v1::ShardDigest& part) {
  Hash128 sum{whole.high(), whole.low()};
  sum.Subtract({part.high(), part.low()});
  v1::ShardDigest difference;
  difference.set_high(sum.high);
  difference.set_low(sum.low);
  difference.set_nodes(whole.nodes() - part.nodes());
  difference.set_relationships(whole.relationships() - part.relationships());
  return difference;
}

void AddDigest(const v1::ShardDigest& shard, v1::ShardDigest* sum) {
  Hash128 total{sum->high(), sum->low()};
  total.Add({shard.high(), shard.low()});
  sum->set_high(total.high);
  sum->set_low(total.low);
  sum->set_nodes(sum->nodes() + shard.nodes());
  sum->set_relationships(sum->relationships() + shard.relationships());
  sum->set_complete(sum->complete() && shard.complete());
}

}  // namespace graphdb::shard
