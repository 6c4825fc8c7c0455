#include "core/shard/index/written_values.h"

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/shard/index/entries.h"

namespace graphdb::shard {
namespace {

bool HasLabel(const Labels& labels, const v1::NodeFilter& filter) {
  GRAPHDB_CHECK_SIM(absl::c_is_sorted(labels));
  return !filter.relationships() &&
         (filter.label().empty() || absl::c_binary_search(labels, filter.label()));
}

bool MayMatch(const v1::WrittenValues& values, const v1::IndexState& state,
              const v1::NodeFilter& filter) {
  const auto index = absl::c_find_if(state.indexes(), [&](const v1::ShardIndex& one) {
    return one.entries() == v1::ShardIndex::VALUES && !one.relationships() &&
           one.label() == filter.label() && absl::c_equal(one.properties(), filter.properties());
  });
  if (filter.properties().empty() || index == state.indexes().end()) return true;
  if (index->number() > values.last_number() && !GRAPHDB_MUTANT("rule-X3.values-cover-index")) {
    return true;
  }
  for (ByteReader in(values.keys()); !in.empty();) {
    uint64_t number = 0;
    absl::string_view key;
    if (!in.Varint64(&number) || !in.Bytes(&key)) return true;
    if (number == index->number() && MatchesKey(filter, key)) return true;
  }
  return false;
}

}  // namespace

absl::Status AddIndexKeys(const v1::IndexState& state, absl::string_view record,
                          v1::WrittenValues* values) {
  values->set_last_number(state.last_number());
  return ForEachIndexKey(state.indexes(), record, [values](uint32_t number, absl::string_view key) {
    PutVarint64(values->mutable_keys(), number);
    PutBytes(values->mutable_keys(), key);
  });
}

void AddLabel(const std::string& label, v1::WrittenValues* values) {
  if (absl::c_binary_search(values->labels(), label)) return;
  values->add_labels(label);
  Labels& labels = *values->mutable_labels();
  std::inplace_merge(labels.begin(), labels.end() - 1, labels.end());
}

absl::Status AddLabels(absl::string_view record, v1::WrittenValues* values) {
  ByteReader in(record.substr(std::min<size_t>(record.size(), 1)));
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> labels, graph::DecodeLabels(&in));
  for (const std::string& label : labels) AddLabel(label, values);
  return absl::OkStatus();
}

bool HasLabelOf(const Labels& labels, const NodeFilters& filters) {
  return absl::c_any_of(filters, [&](const v1::NodeFilter& one) { return HasLabel(labels, one); });
}

bool RulesOut(const v1::WrittenValues& values, const Labels& labels, const v1::IndexState& state,
              const NodeFilters& filters) {
  return absl::c_none_of(filters, [&](const v1::NodeFilter& filter) {
    return HasLabel(labels, filter) && MayMatch(values, state, filter);
  });
}

}  // namespace graphdb::shard
