#include "sim/oracles/key_text.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/coding.h"
#include "core/graph/codec.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"
#include "sim/env/mixing.h"

namespace graphdb::sim {
namespace {

constexpr size_t kPropertyBytesShown = 40;

constexpr std::pair<storage::Tag, absl::string_view> kRecordNames[] = {
    {storage::Tag::kChangeLog, "a record of the change log"},
    {storage::Tag::kFilterIntent, "a filter intent"},
    {storage::Tag::kJournal, "a record of the journal"},
    {storage::Tag::kRangeIntent, "a range intent"},
    {storage::Tag::kTxnRecord, "a transaction record"},
    {storage::Tag::kSlotMeta, "a record of a slot"},
    {storage::Tag::kNodeLocal, "a local record of the disk"},
};

std::string PropertiesInWords(const graph::PropertyMap& properties) {
  const auto format = [](std::string* out, const auto& property) {
    const std::string value = property.second.ToString();
    absl::StrAppend(out, property.first, ": ", value.substr(0, kPropertyBytesShown),
                    value.size() > kPropertyBytesShown ? "..." : "");
  };
  return absl::StrCat("{", absl::StrJoin(properties, ", ", format), "}");
}

std::string ContentInWords(const storage::LogicalKey& key, absl::string_view value) {
  // Only the out edge of a relationship has its properties.
  if (key.tag == storage::Tag::kEdge && key.outgoing) {
    const auto properties = graph::DecodeRelationshipProperties(value);
    if (!properties.ok()) return "an unreadable value";
    return absl::StrCat("[:", key.type, " ", PropertiesInWords(*properties), "]");
  }
  if (key.tag != storage::Tag::kNode) return "present";
  const auto node = graph::DecodeNode(key.node, value);
  if (!node.ok()) return "an unreadable value";
  std::string text = "(";
  for (const std::string& label : node->labels) absl::StrAppend(&text, ":", label);
  return absl::StrCat(text, node->labels.empty() ? "" : " ", PropertiesInWords(node->properties),
                      ")");
}

std::string LogicalKeyInWords(const storage::LogicalKey& key) {
  if (key.tag == storage::Tag::kNode || key.tag == storage::Tag::kUniqueKey)
    return storage::DescribeKey(key.Encode());
  const std::string name = absl::StrCat("relationship ", key.relationship.value());
  if (key.tag == storage::Tag::kRelationship) return name + " (its lookup by id)";
  return absl::StrCat(name, " (its ", key.outgoing ? "out" : "in", " edge at node ",
                      key.node.value(), ")");
}

// `rest` follows the shard's number, and ends with an element's id and its inverted timestamp.
std::string IndexEntryInWords(storage::Tag tag, absl::string_view rest) {
  constexpr size_t kTailBytes = 2 * sizeof(uint64_t);
  ByteReader in(rest);
  uint16_t length = 0;
  uint32_t number = 0;
  absl::string_view label;
  const bool of_label = tag == storage::Tag::kLabelIndex;
  const bool named = of_label ? in.Big16(&length) && in.Raw(length, &label) : in.Big32(&number);
  if (!named || in.rest().size() < kTailBytes) return "an unreadable index entry";
  const char* const tail = rest.data() + rest.size() - kTailBytes;
  return absl::StrCat(
      "the index entry of element ", LoadBig64(tail), " at timestamp ",
      ~LoadBig64(tail + sizeof(uint64_t)), " in ",
      of_label ? absl::StrCat("the index of :", label) : absl::StrCat("index number ", number));
}

}  // namespace

std::string KeyInWords(absl::string_view key) {
  using storage::Tag;
  if (const auto whole = storage::ParseLogicalKey(key); whole.ok())
    return LogicalKeyInWords(*whole);
  absl::string_view logical;
  Timestamp ts;
  if (storage::SplitVersionedKey(key, &logical, &ts)) {
    if (const auto parsed = storage::ParseLogicalKey(logical); parsed.ok())
      return absl::StrCat(LogicalKeyInWords(*parsed), " at timestamp ", ts.value());
  }
  constexpr size_t kSuffixAt = storage::kKeyHeadBytes + sizeof(uint16_t);
  if (key.size() < kSuffixAt) return "an unreadable key";
  const auto tag = static_cast<Tag>(key[storage::kKeyHeadBytes - 1]);
  const absl::string_view suffix = key.substr(kSuffixAt);
  if (tag == Tag::kLabelIndex || tag == Tag::kPropertyIndex) return IndexEntryInWords(tag, suffix);
  if (tag == Tag::kWriteIntent || tag == Tag::kReadIntent) {
    const std::string wrapped = storage::UnwrapKey(key).value_or(storage::Unwrapped()).logical_key;
    const auto parsed = storage::ParseLogicalKey(wrapped);
    return absl::StrCat("the ", tag == Tag::kWriteIntent ? "write" : "read", " intent on ",
                        parsed.ok() ? LogicalKeyInWords(*parsed) : "an unreadable key");
  }
  if (tag == Tag::kCount && !suffix.empty()) {
    const char* const what = suffix[0] == 'n'   ? "nodes"
                             : suffix[0] == 'r' ? "relationships"
                                                : "terms";
    return absl::StrCat("the count of ", what,
                        suffix.size() == 1 ? "" : absl::StrCat(" `", suffix.substr(1), "`"));
  }
  if (tag == Tag::kShardMeta) {
    const size_t end = suffix.find_first_not_of("abcdefghijklmnopqrstuvwxyz-");
    return absl::StrCat(end == suffix.npos ? "the" : "a", " record `", suffix.substr(0, end), "`");
  }
  for (const auto& [known, name] : kRecordNames) {
    if (known == tag) return std::string(name);
  }
  return "an unreadable key";
}

std::string ValueInWords(absl::string_view key, absl::string_view value) {
  absl::string_view logical;
  Timestamp ts;
  if (storage::SplitVersionedKey(key, &logical, &ts)) {
    if (const auto parsed = storage::ParseLogicalKey(logical); parsed.ok()) {
      const bool deleted = storage::IsTombstone(key, value).value_or(true);
      return absl::StrCat(deleted ? "deleted" : ContentInWords(*parsed, value.substr(1)),
                          " at timestamp ", ts.value());
    }
  }
  if (value.empty()) return "present";
  const bool count = key.size() >= storage::kKeyHeadBytes &&
                     key[storage::kKeyHeadBytes - 1] == static_cast<char>(storage::Tag::kCount);
  if (count && value.size() == sizeof(uint64_t)) return absl::StrCat(LoadFixed64(value.data()));
  return absl::StrFormat("%d bytes with the hash %08x", value.size(),
                         static_cast<uint32_t>(HashBytes(value)));
}

}  // namespace graphdb::sim
