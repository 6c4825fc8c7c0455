#include "core/shard/index/entries.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/shard/node_filter.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {

std::string LabelPrefix(ShardId shard, absl::string_view label) {
  std::string suffix;
  PutBig16(&suffix, static_cast<uint16_t>(label.size()));
  absl::StrAppend(&suffix, label);
  return storage::ShardKey(storage::Tag::kLabelIndex, shard, suffix);
}

std::string PropertyPrefix(ShardId shard, uint32_t number) {
  std::string suffix;
  PutBig32(&suffix, number);
  return storage::ShardKey(storage::Tag::kPropertyIndex, shard, suffix);
}

std::string NodeKeyAt(absl::string_view position) { return storage::NodeKey(NodeAt(position)); }

ElementId NodeAt(absl::string_view position) {
  return ElementId(LoadBig64(position.data() + position.size() - sizeof(uint64_t)));
}

absl::Status ForEachIndexKey(const Indexes& indexes, absl::string_view record,
                             absl::FunctionRef<void(uint32_t, absl::string_view)> take) {
  ByteReader in(record.substr(std::min<size_t>(record.size(), 1)));
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> labels, graph::DecodeLabels(&in));
  std::optional<graph::PropertyMap> properties;
  for (const v1::ShardIndex& index : indexes) {
    if (index.number() == kLabelIndexNumber) {
      for (const std::string& label : labels) take(kLabelIndexNumber, label);
      continue;
    }
    const bool applies = index.label().empty() ||
                         std::find(labels.begin(), labels.end(), index.label()) != labels.end();
    if (!applies) continue;
    if (!properties.has_value()) {
      GRAPHDB_ASSIGN_OR_RETURN(properties, graph::DecodeProperties(&in));
    }
    const std::optional<graph::IndexKey> values =
        graph::IndexKeyOf(*properties, NamesOf(index.properties()));
    if (values.has_value()) take(index.number(), values->bytes);
  }
  return absl::OkStatus();
}

absl::Status ForEachEntry(ShardId shard, const Indexes& indexes, absl::string_view key,
                          absl::string_view value, absl::FunctionRef<void(std::string)> take) {
  GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(key, value));
  if (tombstone) return absl::OkStatus();
  const absl::string_view node_and_timestamp = PositionOfNode(key);
  return ForEachIndexKey(indexes, value.substr(1), [&](uint32_t number, absl::string_view bytes) {
    take(number == kLabelIndexNumber
             ? absl::StrCat(LabelPrefix(shard, bytes), node_and_timestamp)
             : absl::StrCat(PropertyPrefix(shard, number), bytes, node_and_timestamp));
  });
}

}  // namespace graphdb::shard
