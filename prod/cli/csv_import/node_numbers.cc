#include "prod/cli/csv_import/node_numbers.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/hash128.h"
#include "prod/cli/csv_import/cell.h"

namespace graphdb::cli::csv {

NodeNumbers::Entry NodeNumbers::EntryOf(Id id, uint32_t number) const {
  Hash128 hash;
  for (const absl::string_view part : id) {
    v1::Value value;
    const bool integer = integers_ && ParseCell(part, Type::kInteger, {}, &value).ok();
    hash = KeyedHash128(hash, integer ? absl::AlphaNum(value.int_value()).Piece() : part);
  }
  return {hash.high, static_cast<uint32_t>(hash.low), number};
}

bool NodeNumbers::Add(Id id, uint32_t number) {
  if (!entries_.insert(EntryOf(id, number)).second) return false;
  if (id.size() == 1) return true;
  const std::string text = absl::StrJoin(id, "");
  const auto [entry, added] = concatenations_.insert(EntryOf({text}, number));
  if (!added) entry->number = kAmbiguous;
  return true;
}

std::optional<uint32_t> NodeNumbers::Find(Id id) const {
  const Entry wanted = EntryOf(id, 0);
  const auto exact = entries_.find(wanted);
  const auto joined = concatenations_.find(wanted);
  if (joined != concatenations_.end()) return exact == entries_.end() ? joined->number : kAmbiguous;
  if (exact == entries_.end()) return std::nullopt;
  return exact->number;
}

}  // namespace graphdb::cli::csv
