#include "sim/oracles/dead_span_check.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/label_records.h"
#include "core/storage/element_keys.h"
#include "sim/oracles/key_elements.h"
#include "sim/oracles/key_text.h"
#include "sim/oracles/stored_versions.h"

namespace graphdb::sim {
namespace {

class SpanJudge {
 public:
  SpanJudge(const env::KvReader& engine, uint32_t shards) : engine_(engine) {
    for (uint32_t shard = 0; shard < shards; ++shard) {
      states_.push_back(StoredState(engine, ShardId(static_cast<uint16_t>(shard))));
      // CheckIndexes reports a malformed record.
      shard::LoadAllIndexes(engine, ShardId(static_cast<uint16_t>(shard)), &states_.back())
          .IgnoreError();
      floor_ = std::max(floor_, Timestamp(states_.back().read_floor()));
    }
  }

  // What is wrong with hiding this entry; empty if nothing is.
  std::string Objection(const storage::DeadSpan& span, absl::string_view key,
                        absl::string_view value) const {
    absl::string_view logical;
    Timestamp ts;
    if (span.dead_from == Timestamp() || !storage::SplitVersionedKey(key, &logical, &ts)) {
      return "an entry";
    }
    if (ts > span.dead_from) return "a newer entry";
    // Below the floor, collection may have removed the version that ended an older one.
    const Timestamp from = std::max(span.dead_from, floor_);
    const storage::Tag tag = storage::TagOfKey(key);
    if (tag == storage::Tag::kLabelIndex || tag == storage::Tag::kPropertyIndex) {
      for (const std::string& element : ElementsOf(logical)) {
        if (IsVisible(element, ts, from)) return "the index entry of a visible version";
      }
      return "";
    }
    if (!storage::IsTombstone(key, value).value_or(true)) {
      return IsVisible(logical, ts, from) ? "a visible version" : "";
    }
    const std::string end = storage::PrefixRange(std::string(logical)).end;
    const bool uncovers = span.end < end && engine_.Iterate(span.end, end)->Valid();
    return uncovers ? "a tombstone without the versions below it" : "";
  }

 private:
  bool IsVisible(absl::string_view logical, Timestamp version, Timestamp at) const {
    const std::string wanted = storage::VersionedKey(logical, version);
    const auto it = engine_.Iterate(storage::VersionedKey(logical, at), wanted + '\0');
    return it->Valid() && it->key() == wanted;
  }

  // The keys that the element of an index entry may have.
  std::vector<std::string> ElementsOf(absl::string_view entry) const {
    std::vector<std::string> keys;
    const auto add = [&](bool relationships, absl::string_view label) {
      const size_t bytes = std::min(shard::PositionBytes(relationships, label), entry.size());
      keys.push_back(shard::KeyAt(relationships, entry.substr(entry.size() - bytes)));
    };
    if (storage::TagOfKey(entry) == storage::Tag::kLabelIndex) add(false, "");
    uint16_t group = 0;
    uint32_t number = 0;
    ByteReader in(entry.substr(storage::kKeyHeadBytes));
    if (!keys.empty() || !in.Big16(&group) || !in.Big32(&number) || group >= states_.size()) {
      return keys;
    }
    for (const v1::ShardIndex& index : states_[group].indexes().indexes()) {
      if (index.number() != number) continue;
      add(index.relationships(), index.label());
      for (const std::string& label : index.more_labels()) add(index.relationships(), label);
    }
    return keys;
  }

  const env::KvReader& engine_;
  std::vector<v1::ShardStateRecord> states_;
  Timestamp floor_;
};

}  // namespace

MaybeViolation CheckDeadSpans(const env::KvReader& engine, const storage::DeadSpans& spans,
                              uint32_t shards, int64_t* credit) {
  if (spans.bytes() == 0) return std::nullopt;
  const SpanJudge judge(engine, shards);
  *credit -= shards;
  MaybeViolation violation;
  spans.ForEach([&](const storage::DeadSpan& span) {
    --*credit;
    for (auto it = engine.Iterate(span.begin, span.end); it->Valid() && !violation; it->Next()) {
      --*credit;
      const std::string objection = judge.Objection(span, it->key(), it->value());
      if (objection.empty()) continue;
      violation =
          Mismatch("caches", "the dead span that covers " + KeyInWords(it->key()),
                   absl::StrCat("only entries that are dead at timestamp ", span.dead_from.value()),
                   objection, {.elements = ElementsOfKey(it->key())});
    }
  });
  return violation;
}

}  // namespace graphdb::sim
