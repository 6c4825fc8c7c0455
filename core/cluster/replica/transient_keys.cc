#include "core/cluster/replica/transient_keys.h"

#include <iterator>
#include <memory>

#include "absl/strings/match.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/storage/element_keys.h"

namespace graphdb::cluster {
namespace {

constexpr Threshold kTransientKeysMax{"transient-keys", TransientKeys::kKeysMax};

// The prefix of the area that contains the key, or an empty string.
absl::string_view AreaOf(absl::string_view key) {
  constexpr size_t kNameOffset = storage::kKeyHeadBytes + 2;  // after the shard
  constexpr absl::string_view kPrepared = "prepared/";
  if (key.size() < kNameOffset) return {};
  switch (storage::TagOfKey(key)) {
    case storage::Tag::kWriteIntent:
    case storage::Tag::kReadIntent:
    case storage::Tag::kRangeIntent:
      return key.substr(0, storage::kKeyHeadBytes);
    case storage::Tag::kShardMeta:
      if (!absl::StartsWith(key.substr(kNameOffset), kPrepared)) return {};
      return key.substr(0, kNameOffset + kPrepared.size());
    default:
      return {};
  }
}

// Whether a range that begins with `prefix` and ends at `upper` has only keys with that prefix.
bool EndsInArea(absl::string_view prefix, absl::string_view upper) {
  return absl::StartsWith(upper, prefix) || upper == storage::PrefixRange(std::string(prefix)).end;
}

}  // namespace

void TransientKeys::Area::Load(const env::KvReader& engine, absl::string_view prefix) {
  const storage::KeyRange range = storage::PrefixRange(std::string(prefix));
  const std::unique_ptr<env::KvIterator> it = engine.Iterate(range.begin, range.end);
  auto& found = keys.emplace();
  for (; it->Valid() && found.size() < kTransientKeysMax(); it->Next()) {
    found.emplace_hint(found.end(), it->key());
  }
  if (it->Valid() || !it->status().ok()) Forget();
}

void TransientKeys::Area::Forget() {
  keys.reset();
  scans_until_load = kRetryAfter;
}

std::optional<storage::KeyRange> TransientKeys::Narrow(const env::KvReader& engine,
                                                       absl::string_view lower,
                                                       absl::string_view upper) {
  const absl::string_view prefix = AreaOf(lower);
  if (prefix.empty() || upper <= lower || !EndsInArea(prefix, upper)) return std::nullopt;
  auto known = areas_.find(prefix);
  if (known == areas_.end()) known = areas_.emplace(prefix, Area()).first;
  Area& area = known->second;
  if (!area.keys.has_value() && area.scans_until_load-- == 0) area.Load(engine, prefix);
  if (!area.keys.has_value()) return std::nullopt;
  const auto first = area.keys->lower_bound(lower);
  const auto end = area.keys->lower_bound(upper);
  if (first == end) return storage::KeyRange();
  return storage::KeyRange{*first, *std::prev(end) + '\0'};
}

void TransientKeys::Note(const env::KvBatch::Op& op) {
  if (op.kind == env::KvBatch::Kind::kDeleteRange) {
    for (auto& [prefix, area] : areas_) {
      if (!area.keys.has_value() || op.value <= op.key) continue;
      area.keys->erase(area.keys->lower_bound(op.key), area.keys->lower_bound(op.value));
    }
    return;
  }
  const absl::string_view prefix = AreaOf(op.key);
  const auto known = prefix.empty() ? areas_.end() : areas_.find(prefix);
  if (known == areas_.end()) return;
  Area& area = known->second;
  if (!area.keys.has_value()) return;
  if (op.kind == env::KvBatch::Kind::kDelete) {
    area.keys->erase(op.key);
  } else if (!GRAPHDB_MUTANT("storage.transient-keys-follow")) {
    area.keys->insert(op.key);
    if (area.keys->size() > kTransientKeysMax()) area.Forget();
  }
}

}  // namespace graphdb::cluster
