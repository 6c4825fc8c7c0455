#include "core/cluster/schema/sorted_keys.h"

#include <array>

#include "absl/strings/match.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/key_load.h"

namespace graphdb::cluster::schema {
namespace {

ElementId HolderOfPacked(absl::string_view key) {
  return ElementId(LoadBig64(key.data() + shard::kKeyPositionBytes));
}

}  // namespace

absl::Status SortedKeys::Add(const txn::PartResults& pages) {
  for (const auto& [part, page] : pages) {
    absl::string_view keys = page.packed();
    if (keys.size() % shard::kPackedKeyBytes != 0) {
      return absl::InternalError("a shard has sent a malformed page");
    }
    for (; !keys.empty(); keys.remove_prefix(shard::kPackedKeyBytes)) {
      GRAPHDB_RETURN_IF_ERROR(sorter_->Add(keys.substr(0, shard::kPackedKeyBytes), {}));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<SortedKeys::Piece> SortedKeys::Next(Slot last, const std::string& after,
                                                   size_t keys_max) {
  std::string end;
  PutBig16(&end, last.value() + 1);
  Piece piece;
  std::array<char, shard::kPackedKeyBytes> bytes{};
  const absl::string_view key(bytes.data(), bytes.size());
  const absl::string_view position = key.substr(0, shard::kKeyPositionBytes);
  for (size_t passed = 0; sorter_->Valid() && sorter_->key() < end; ++passed) {
    if (passed == keys_max) return piece;
    sorter_->key().copy(bytes.data(), bytes.size());
    GRAPHDB_RETURN_IF_ERROR(sorter_->Next());
    if (sorter_->Valid() && absl::StartsWith(sorter_->key(), position)) {
      if (GRAPHDB_MUTANT("rule-X5.compares-sorted-keys")) continue;
      piece.duplicates = {HolderOfPacked(key), HolderOfPacked(sorter_->key())};
      return piece;
    }
    if (position > after) piece.keys.append(key.data(), key.size());
  }
  piece.is_last = true;
  return piece;
}

}  // namespace graphdb::cluster::schema
