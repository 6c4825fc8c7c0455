#include "prod/milestone2/source_element.h"

#include <bit>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"

namespace graphdb::milestone2 {

std::string NameOf(Kind kind, uint64_t id) {
  return absl::StrCat(kind == Kind::kNode ? "node " : "edge ", id);
}

std::string Encode(const SourceElement& element) {
  std::string out;
  for (const uint64_t number :
       {static_cast<uint64_t>(element.kind), element.id, element.from, element.to,
        std::bit_cast<uint64_t>(element.weight), static_cast<uint64_t>(element.created_at),
        static_cast<uint64_t>(element.updated_at), element.born}) {
    PutVarint64(&out, number);
  }
  PutBytes(&out, element.tenant);
  PutBytes(&out, element.type);
  PutVarint64(&out, element.labels.size());
  for (const std::string& label : element.labels) PutBytes(&out, label);
  for (const auto& [key, value] : element.properties) {
    PutBytes(&out, key);
    PutVarint64(&out, value.tag);
    PutBytes(&out, value.data);
  }
  return out;
}

absl::StatusOr<SourceElement> DecodeSourceElement(absl::string_view bytes) {
  ByteReader in(bytes);
  bool ok = true;
  const auto number = [&] {
    uint64_t value = 0;
    ok = ok && in.Varint64(&value);
    return value;
  };
  const auto text = [&] {
    absl::string_view value;
    ok = ok && in.Bytes(&value);
    return std::string(value);
  };
  SourceElement element;
  element.kind = static_cast<Kind>(number());
  element.id = number();
  element.from = number();
  element.to = number();
  element.weight = std::bit_cast<double>(number());
  element.created_at = static_cast<int64_t>(number());
  element.updated_at = static_cast<int64_t>(number());
  element.born = number();
  element.tenant = text();
  element.type = text();
  for (uint64_t left = number(); ok && left > 0; --left) element.labels.push_back(text());
  while (ok && !in.empty()) {
    SourceValue& value = element.properties[text()];
    value.tag = number();
    value.data = text();
  }
  if (!ok) return absl::DataLossError("a record in the temporary folder is damaged");
  return element;
}

}  // namespace graphdb::milestone2
