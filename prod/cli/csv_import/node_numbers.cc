#include "prod/cli/csv_import/node_numbers.h"

#include "absl/strings/str_cat.h"
#include "core/base/hash128.h"
#include "prod/cli/csv_import/cell.h"

namespace graphdb::cli::csv {

NodeNumbers::Entry NodeNumbers::EntryOf(absl::string_view id, uint32_t number) const {
  v1::Value value;
  const bool integer = integers_ && ParseCell(id, Type::kInteger, {}, &value).ok();
  const Hash128 hash = KeyedHash128({}, integer ? absl::AlphaNum(value.int_value()).Piece() : id);
  return {hash.high, static_cast<uint32_t>(hash.low), number};
}

bool NodeNumbers::Add(absl::string_view id, uint32_t number) {
  return entries_.insert(EntryOf(id, number)).second;
}

std::optional<uint32_t> NodeNumbers::Find(absl::string_view id) const {
  const auto found = entries_.find(EntryOf(id, 0));
  if (found == entries_.end()) return std::nullopt;
  return found->number;
}

}  // namespace graphdb::cli::csv
