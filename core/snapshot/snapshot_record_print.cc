#include <charconv>
#include <cstring>

#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/snapshot/snapshot_lines.h"
#include "core/snapshot/snapshot_record_text.h"

namespace graphdb::snapshot {
namespace {

using Kind = graph::Value::Kind;

constexpr uint64_t kExactInDouble = uint64_t{1} << 53;
constexpr size_t kDigitsMax = 20;
constexpr size_t kLineBytesMax = 16u << 10;

// Prints a record into a fixed buffer. A method returns false for anything unusual: a long line, a
// damaged record or an invalid element.
class RecordPrinter {
 public:
  explicit RecordPrinter(absl::string_view record) : in_(record) {}

  bool Line(const SnapshotRecord& record, Epoch epoch) {
    const ElementKey key = SplitElementKey(record.key);
    uint8_t version = 0;
    if (key.id == 0 || !in_.Fixed8(&version) || version != graph::kRecordVersion) return false;
    Put(key.is_node ? R"({"r":"n","id":)" : R"({"r":"e","id":)");
    Number(key.id, key.id);
    Put(R"(,"v":[)");
    Number(epoch.value(), epoch.value());
    Put(",");
    Number(record.timestamp.value(), record.timestamp.value());
    if (!(key.is_node ? Labels() : Ends(key))) return false;
    Put(R"(,"p":{)");
    if (!Names(/*with_values=*/true)) return false;
    Put("}}\n");
    return in_.empty() && !overflow_;
  }
  absl::string_view text() const { return {buffer_, size_}; }

 private:
  void Put(absl::string_view text) {
    if (text.size() > kLineBytesMax - size_) {
      overflow_ = true;
      return;
    }
    std::memcpy(buffer_ + size_, text.data(), text.size());
    size_ += text.size();
  }

  template <typename T>
  void Number(T value, uint64_t magnitude) {
    if (magnitude > kExactInDouble) Put(R"({"$i":")");
    if (kLineBytesMax - size_ < kDigitsMax) {
      overflow_ = true;
      return;
    }
    const char* const end = std::to_chars(buffer_ + size_, buffer_ + kLineBytesMax, value).ptr;
    size_ = static_cast<size_t>(end - buffer_);
    if (magnitude > kExactInDouble) Put(R"("})");
  }

  bool Text(absl::string_view text) {
    bool ascii = true;
    bool plain = true;
    for (const char c : text) {
      ascii &= static_cast<uint8_t>(c) < 0x80;
      plain &= static_cast<uint8_t>(c) >= 0x20 && c != '"' && c != '\\';
    }
    if (!ascii && !graph::IsValidUtf8(text)) return false;
    if (!plain) return Other(graph::Value::String(std::string(text)));
    Put("\"");
    Put(text);
    Put("\"");
    return true;
  }

  bool Other(const graph::Value& value) {
    std::string text;
    AppendValueText(&text, value);
    Put(text);
    return true;
  }

  bool Name(absl::string_view name) {
    return !name.empty() && name.size() <= graph::kNameBytesMax && Text(name);
  }

  // Accepts a count only in its shortest form, as the decoder does.
  bool Count(uint64_t* count) {
    const absl::string_view before = in_.rest();
    if (!in_.Varint64(count)) return false;
    const size_t used = before.size() - in_.rest().size();
    return used == 1 || before[used - 1] != 0;
  }

  bool ReadText(absl::string_view* text) {
    uint64_t size = 0;
    return Count(&size) && in_.Raw(size, text);
  }

  bool Labels() {
    Put(R"(,0],"l":[)");
    if (!Names(/*with_values=*/false)) return false;
    Put("]");
    return true;
  }

  bool Ends(const ElementKey& key) {
    Put(R"(,0],"y":)");
    if (!Name(key.type) || key.start == 0 || key.end == 0) return false;
    Put(R"(,"s":)");
    Number(key.start, key.start);
    Put(R"(,"d":)");
    Number(key.end, key.end);
    return true;
  }

  // Labels, or property keys with their values.
  bool Names(bool with_values) {
    uint64_t count = 0;
    if (!Count(&count)) return false;
    absl::string_view last;
    for (uint64_t i = 0; i < count; ++i) {
      if (i > 0) Put(",");
      absl::string_view name;
      if (!ReadText(&name) || name <= last || !Name(name)) return false;
      last = name;
      if (!with_values) continue;
      Put(":");
      if (!Value()) return false;
    }
    return true;
  }

  bool Value() {
    ByteReader whole = in_;
    uint8_t kind = 0;
    if (!in_.Fixed8(&kind)) return false;
    if (static_cast<Kind>(kind) == Kind::kString) {
      absl::string_view text;
      return ReadText(&text) && Text(text);
    }
    if (static_cast<Kind>(kind) == Kind::kInteger) {
      uint64_t bits = 0;
      if (!in_.Fixed64(&bits)) return false;
      const auto value = static_cast<int64_t>(bits);
      Number(value, value < 0 ? 0 - bits : bits);
      return true;
    }
    const absl::StatusOr<graph::Value> value = graph::DecodeValue(&whole);
    in_ = whole;
    if (!value.ok() || !graph::IsStorable(*value)) return false;
    if (value->is_list()) {
      for (const graph::Value& item : value->list()) {
        if (item.is_string() && !graph::IsValidUtf8(item.string())) return false;
      }
    }
    return Other(*value);
  }

  ByteReader in_;
  size_t size_ = 0;
  bool overflow_ = false;
  char buffer_[kLineBytesMax];
};

absl::Status AppendDecoded(std::string* out, const SnapshotRecord& record, Epoch epoch) {
  const ElementKey key = SplitElementKey(record.key);
  if (key.is_node) {
    NodeLine line{{ElementId(key.id), {}, {}}, record.timestamp, epoch, record.deleted};
    if (!record.deleted) {
      GRAPHDB_ASSIGN_OR_RETURN(line.node, graph::DecodeNode(line.node.id, record.record));
    }
    GRAPHDB_RETURN_IF_ERROR(graph::ValidateNode(line.node));
    AppendLine(out, line);
    return absl::OkStatus();
  }
  EdgeLine line{
      {RelationshipId(key.id), std::string(key.type), ElementId(key.start), ElementId(key.end), {}},
      record.timestamp,
      epoch,
      record.deleted};
  if (!record.deleted) {
    GRAPHDB_ASSIGN_OR_RETURN(line.relationship.properties,
                             graph::DecodeRelationshipProperties(record.record));
  }
  GRAPHDB_RETURN_IF_ERROR(graph::ValidateRelationship(line.relationship));
  AppendLine(out, line);
  return absl::OkStatus();
}

}  // namespace

absl::Status AppendRecordLine(std::string* out, const SnapshotRecord& record, Epoch epoch) {
  RecordPrinter printer(record.record);
  if (record.deleted || !printer.Line(record, epoch)) return AppendDecoded(out, record, epoch);
  out->append(printer.text().data(), printer.text().size());
  return absl::OkStatus();
}

}  // namespace graphdb::snapshot
