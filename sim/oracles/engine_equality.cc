#include "sim/oracles/engine_equality.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/storage/keys.h"
#include "sim/env/mixing.h"
#include "sim/oracles/former_keys.h"
#include "sim/oracles/key_elements.h"
#include "sim/oracles/key_text.h"

namespace graphdb::sim {
namespace {

void SkipUnreplicated(const FormerKeys& former, env::KvIterator& it) {
  const auto node_keyed = [](absl::string_view key) {
    return key.size() > 2 && key[2] == static_cast<char>(storage::Tag::kNodeLocal);
  };
  while (it.Valid() && (node_keyed(it.key()) || former.Includes(it.key()))) it.Next();
}

std::string Show(const env::KvIterator& it) {
  return it.Valid() ? absl::StrCat(KeyInWords(it.key()), ": ", ValueInWords(it.key(), it.value()))
                    : "no more keys";
}

}  // namespace

MaybeViolation CompareEngines(const World& world, NodeId node_a, NodeId node_b) {
  const auto a = world.engine(node_a)->Iterate("", "\xff");
  const auto b = world.engine(node_b)->Iterate("", "\xff");
  const FormerKeys former(*world.engine(node_a));
  for (;; a->Next(), b->Next()) {
    SkipUnreplicated(former, *a);
    SkipUnreplicated(former, *b);
    if (!a->Valid() && !b->Valid()) return std::nullopt;
    if (a->Valid() && b->Valid() && a->key() == b->key() && a->value() == b->value()) continue;
    const env::KvIterator& first = !b->Valid() || (a->Valid() && a->key() < b->key()) ? *a : *b;
    return Violation{
        "state-equality",
        absl::StrCat(NodeName(node_a), " and ", NodeName(node_b),
                     " hold different data at the end of the run\n    ", NodeName(node_a), " has ",
                     Show(*a), "\n    ", NodeName(node_b), " has ", Show(*b)),
        WithValues(Show(*a), Show(*b),
                   {.nodes = {node_a, node_b}, .elements = ElementsOfKey(first.key())})};
  }
}

uint64_t DigestOf(const env::KvReader& engine) {
  uint64_t digest = 0;
  for (auto it = engine.Iterate("", "\xff"); it->Valid(); it->Next()) {
    digest = Mix(digest, HashBytes(it->key()), HashBytes(it->value()));
  }
  return digest;
}

}  // namespace graphdb::sim
