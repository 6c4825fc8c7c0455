#include "sim/oracles/digest_model.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/hash128.h"
#include "core/graph/element_digest.h"
#include "core/storage/keys.h"

namespace graphdb::sim {
namespace {

void Change(absl::string_view key, absl::string_view value, int sign, v1::ShardDigest* digest) {
  std::string bytes;
  PutBytes(&bytes, key);
  absl::StrAppend(&bytes, value);
  const Hash128 hash = KeyedHash128(graph::kDefaultDigestKey, bytes);
  Hash128 sum{digest->high(), digest->low()};
  sign > 0 ? sum.Add(hash) : sum.Subtract(hash);
  digest->set_high(sum.high);
  digest->set_low(sum.low);

  const absl::StatusOr<storage::LogicalKey> parsed = storage::ParseLogicalKey(key);
  if (!parsed.ok()) return;
  const auto step = static_cast<uint64_t>(sign);
  if (parsed->tag == storage::Tag::kNode) digest->set_nodes(digest->nodes() + step);
  if (parsed->outgoing) digest->set_relationships(digest->relationships() + step);
}

}  // namespace

void AddToDigest(absl::string_view key, absl::string_view value, v1::ShardDigest* digest) {
  Change(key, value, 1, digest);
}

void RemoveFromDigest(absl::string_view key, absl::string_view value, v1::ShardDigest* digest) {
  Change(key, value, -1, digest);
}

std::string DigestText(const v1::ShardDigest& digest) {
  return absl::StrCat(Hash128{digest.high(), digest.low()}.ToHex(), " of ", digest.nodes(),
                      " nodes and ", digest.relationships(), " relationships");
}

}  // namespace graphdb::sim
