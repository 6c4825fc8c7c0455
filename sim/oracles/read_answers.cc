#include "sim/oracles/read_answers.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/shard/index/element_scan.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/search.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"
#include "sim/oracles/key_elements.h"
#include "sim/oracles/stored_versions.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {
namespace {

using storage::VersionView;
using Returned = std::vector<VersionView>;

Returned EntriesOf(const google::protobuf::RepeatedPtrField<v1::ReadEntry>& entries,
                   absl::string_view packed) {
  Returned all;
  for (const v1::ReadEntry& entry : entries) {
    all.push_back({entry.key(), Timestamp(entry.version()), false, entry.value()});
  }
  // What is malformed counts as missing.
  storage::ForEachVersion(packed, [&all](const VersionView& version) {
    all.push_back(version);
    return absl::OkStatus();
  }).IgnoreError();
  return all;
}

storage::KeyRange KeysWithTag(storage::Tag tag) { return KeysOfSlots(tag, 0, kSlotCount - 1); }

// Whether a page from the cursor `search.from()` to `resume` has to list a matching element.
bool BelongsToPage(const v1::SearchNodes& search, const std::string& resume,
                   const VersionView& element) {
  const std::string& from = search.from();
  if (from.empty() && resume.empty()) return true;
  const char mode = (from.empty() ? resume : from)[0];
  std::string position;
  if (mode != shard::kByElement) {
    position = shard::IndexKeyOfRecord(element.key, element.value,
                                       shard::NamesOf(search.filter().properties()))
                   .value_or(std::nullopt)
                   .value_or("");
  }
  absl::StrAppend(&position, shard::PositionOfKey(element.key));
  absl::string_view lower = shard::PositionOfCursor(from);
  absl::string_view upper = shard::PositionOfCursor(resume);
  if (mode == shard::kDownByIndex) std::swap(lower, upper);
  return position >= lower && (upper.empty() || position < upper);
}

bool MayBeLeftOut(const v1::SearchNodes& search, const VersionView& element) {
  const auto property = [&element](const std::string& name) {
    return shard::DecodeProperty(element.key, element.value, name).value_or(graph::Value());
  };
  if (!search.lacking().empty() && !property(search.lacking()).is_null()) return true;
  if (search.substring().empty()) return false;
  const graph::Value text = property(search.filter().properties(0));
  return !text.is_string() || !absl::StrContains(text.string(), search.substring());
}

class AnswerCheck {
 public:
  AnswerCheck(const env::KvReader& engine, ShardId shard, const v1::ReadRequest& request,
              const v1::ReadResponse& response, int64_t* credit)
      : engine_(engine), shard_(shard), request_(request), response_(response), credit_(credit) {
    AddKeysAndRanges(request, response, &data_);
  }

  // Elements are read at `visible`, and unique keys at the request's timestamp.
  MaybeViolation CheckVersions(Timestamp visible) {
    visible_ = visible;
    violation_.reset();
    CheckKeys();
    for (const VersionView& holder : EntriesOf({}, response_.packed_holders())) {
      CheckKey(holder.key, &holder);
    }
    for (size_t i = 0; i < data_.ranges.size(); ++i) {
      const v1::ReadRangeResult& page = response_.ranges(static_cast<int>(i));
      CheckRange(data_.ranges[i], EntriesOf(page.entries(), page.packed()));
    }
    if (request_.has_search()) CheckSearch(request_.search(), response_.search());
    return violation_;
  }

  // Rule T2. It holds even where the transaction later aborts or takes a higher timestamp.
  MaybeViolation CheckIntents() {
    const storage::KeyRange prepared = shard::PreparedRange(shard_);
    if (!engine_.Iterate(prepared.begin, prepared.end)->Valid()) return std::nullopt;
    for (const std::string& key : data_.keys) CheckIntentsIn(storage::PrefixRange(key));
    for (const storage::KeyRange& range : data_.ranges) CheckIntentsIn(range);
    for (const VersionView& holder : EntriesOf({}, response_.packed_holders())) {
      CheckIntentsIn(storage::PrefixRange(std::string(holder.key)));
    }
    return violation_;
  }

 private:
  void Report(absl::string_view key, const std::string& expected, const std::string& observed) {
    if (violation_) return;
    violation_ = Mismatch("read-result",
                          absl::StrCat(GroupName(shard_), " answered a read at timestamp ",
                                       request_.read_ts(), " for ", storage::DescribeKey(key)),
                          expected, observed, {.groups = {shard_}, .elements = ElementsOfKey(key)});
  }

  // Null stands for a key that does not exist.
  void Compare(const VersionView* stored, const VersionView* returned) {
    if (stored == nullptr && returned == nullptr) return;
    const bool same_version =
        stored != nullptr && returned != nullptr && stored->ts == returned->ts;
    if (same_version && stored->value == returned->value) return;
    const auto text = [](const VersionView* version) {
      return version == nullptr ? "no entry" : "the version of " + TimestampText(version->ts);
    };
    Report((stored != nullptr ? stored : returned)->key, text(stored),
           same_version ? "another value" : text(returned));
  }

  // Returns the number of keys that it has passed.
  int64_t ForEachLive(const storage::KeyRange& range, Timestamp ts,
                      absl::FunctionRef<void(const VersionView&)> visit) const {
    int64_t keys = 0;
    std::string last;
    for (const auto it = engine_.Iterate(range.begin, range.end); it->Valid();) {
      VersionView version;
      if (!storage::SplitVersionedKey(it->key(), &version.key, &version.ts)) break;
      if (version.key == last) {
        it->Seek(storage::PrefixRange(last).end);
      } else if (version.ts > ts) {
        it->Seek(storage::VersionedKey(version.key, ts));
      } else {
        ++keys;
        last.assign(version.key.data(), version.key.size());
        if (!storage::IsTombstone(it->key(), it->value()).value_or(true)) {
          version.value = it->value().substr(1);
          visit(version);
        }
        it->Next();
      }
    }
    return keys;
  }

  void CheckKey(absl::string_view key, const VersionView* returned) {
    const bool is_unique = storage::IsUniqueKey(key);
    // A blank only tells the reader to search.
    if (is_unique && returned != nullptr && returned->value.empty()) return;
    const Timestamp ts = is_unique ? Timestamp(request_.read_ts()) : visible_;
    const auto it = engine_.Iterate(storage::VersionedKey(key, ts),
                                    storage::VersionedKey(key, Timestamp()) + '\0');
    VersionView stored;
    const bool live = it->Valid() &&
                      storage::SplitVersionedKey(it->key(), &stored.key, &stored.ts) &&
                      !storage::IsTombstone(it->key(), it->value()).value_or(true);
    if (live) stored.value = it->value().substr(1);
    Compare(live ? &stored : nullptr, returned);
  }

  void CheckKeys() {
    const Returned found = EntriesOf(response_.found(), response_.packed_found());
    auto next = found.begin();
    for (const std::string& key : data_.keys) {
      CheckKey(key, next != found.end() && next->key == key ? &*next++ : nullptr);
    }
    if (next != found.end()) Compare(nullptr, &*next);
  }

  void CheckRange(const storage::KeyRange& range, const Returned& page) {
    *credit_ += std::ssize(page);
    if (*credit_ < 0) {
      for (const VersionView& entry : page) CheckKey(entry.key, &entry);
      return;
    }
    auto next = page.begin();
    *credit_ -= ForEachLive(range, visible_, [&](const VersionView& stored) {
      if (next != page.end() && next->key < stored.key) Compare(nullptr, &*next);
      Compare(&stored, next != page.end() && next->key == stored.key ? &*next++ : nullptr);
    });
    if (next != page.end()) Compare(nullptr, &*next);
  }

  void CheckSearch(const v1::SearchNodes& search, const v1::SearchResult& result) {
    if (search.has_terms() || search.has_vectors() || search.has_constraint()) return;
    if (!search.program().empty() || result.index_missing()) return;
    shard::NodeFilters filters;
    *filters.Add() = search.filter();
    const auto is_in_page = [&](const VersionView& element) {
      return shard::RecordMatches(filters, element.key, element.value).value_or(false) &&
             BelongsToPage(search, result.resume(), element);
    };
    std::vector<absl::string_view> listed;
    for (const VersionView& element : EntriesOf(result.nodes(), "")) {
      CheckKey(element.key, &element);
      if (!is_in_page(element)) Report(element.key, "only matches of this page", "another element");
      listed.push_back(element.key);
    }
    std::ranges::sort(listed);
    const auto twice = std::ranges::adjacent_find(listed);
    if (twice != listed.end()) Report(*twice, "one entry", "two");
    if (*credit_ < 0) return;
    const auto require = [&](const VersionView& stored) {
      if (std::ranges::binary_search(listed, stored.key) || !is_in_page(stored)) return;
      if (!MayBeLeftOut(search, stored)) Compare(&stored, nullptr);
    };
    const storage::Tag tag = shard::TagOfElements(search.filter().relationships());
    const v1::ShardStateRecord state = StoredState(engine_, shard_);
    for (const v1::SlotRange& slots : state.slots()) {
      *credit_ -= ForEachLive(KeysOfSlots(tag, slots.first(), slots.last()), visible_, require);
    }
  }

  void CheckIntentsIn(const storage::KeyRange& keys) {
    const storage::KeyRange intents = storage::WrapRange(storage::Tag::kWriteIntent, keys);
    for (auto it = engine_.Iterate(intents.begin, intents.end); it->Valid(); it->Next()) {
      const Timestamp start(RecordOrEmpty<v1::WriteIntentRecord>(it->value()).start_ts());
      if (start.value() >= request_.read_ts()) continue;
      const auto record = RecordOrEmpty<v1::PreparedRecord>(
          engine_.Get(shard::PreparedKey(shard_, start)).value_or(std::nullopt).value_or(""));
      // Without its last piece it has no timestamp yet. ResultWatch judges a known outcome.
      const v1::PieceProgress& pieces = record.pieces();
      if (pieces.applied() < pieces.total() || pieces.outcome() != v1::TXN_UNSET) continue;
      Report(storage::UnwrapKey(it->key()).value_or(storage::Unwrapped()).logical_key,
             absl::StrCat("a wait for transaction ", start.value(), ", which has prepared a write"),
             "an answer");
      return;
    }
  }

  const env::KvReader& engine_;
  const ShardId shard_;
  const v1::ReadRequest& request_;
  const v1::ReadResponse& response_;
  int64_t* const credit_;
  ReadData data_;
  Timestamp visible_;
  MaybeViolation violation_;
};

}  // namespace

void AddKeysAndRanges(const v1::ReadRequest& request, const v1::ReadResponse& response,
                      ReadData* data) {
  const int keys = std::min(request.keys_size(), static_cast<int>(response.keys_read()));
  data->keys.insert(data->keys.end(), request.keys().begin(), request.keys().begin() + keys);
  for (int i = 0; i < std::min(request.ranges_size(), response.ranges_size()); ++i) {
    const v1::KeyRange& asked = request.ranges(i).range();
    const std::string& resume = response.ranges(i).resume();
    data->ranges.push_back({asked.begin(), resume.empty() ? asked.end() : resume});
  }
}

ReadData DataOfAnswer(const v1::ReadRequest& request, const v1::ReadResponse& response) {
  ReadData data;
  AddKeysAndRanges(request, response, &data);
  for (const VersionView& holder : EntriesOf({}, response.packed_holders())) {
    data.keys.emplace_back(holder.key);
  }
  if (request.has_search()) {
    for (v1::NodeFilter& filter : shard::FiltersOf(request.search())) {
      data.filters.push_back(std::move(filter));
    }
  }
  bool nodes = request.has_image();
  bool edges = request.has_image() || request.search().expands();
  for (const v1::CountElements& count : request.counts()) {
    (count.relationships() ? edges : nodes) = true;
  }
  if (nodes) data.ranges.push_back(KeysWithTag(storage::Tag::kNode));
  if (edges) data.ranges.push_back(KeysWithTag(storage::Tag::kEdge));
  return data;
}

MaybeViolation CheckAnswer(const env::KvReader& engine, ShardId shard,
                           const v1::ReadRequest& request, const v1::ReadResponse& response,
                           int64_t* credit) {
  AnswerCheck check(engine, shard, request, response, credit);
  const bool of_copy = request.copied() || request.import_token() != 0;
  MaybeViolation violation = check.CheckVersions(Timestamp(request.read_ts()));
  if (violation && !of_copy) {
    // Rule M1: the versions of an unfinished import are hidden.
    const v1::ShardImport import = StoredState(engine, shard).import();
    if (import.copying() && import.visible_through() < request.read_ts()) {
      violation = check.CheckVersions(Timestamp(import.visible_through()));
    }
  }
  return violation || of_copy ? violation : check.CheckIntents();
}

}  // namespace graphdb::sim
