#include "sim/oracles/admission_watch.h"

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "proto/peer.pb.h"

namespace graphdb::sim {
namespace {

// By the keys of its fields alone, which are numbers or bytes: every message comes by here.
bool HasAdmission(absl::string_view message) {
  ByteReader in(message);
  uint64_t key = 0;
  while (in.Varint64(&key)) {
    if (key >> 3 == v1::PeerMessage::kAdmitFieldNumber) return true;
    uint64_t number = 0;
    absl::string_view bytes;
    if (!((key & 7) == 0 ? in.Varint64(&number) : in.Bytes(&bytes))) return false;
  }
  return false;
}

}  // namespace

AdmissionWatch::AdmissionWatch(World& world) : world_(world), members_(world.options().nodes) {
  world.fabric().SetSendListener([this](NodeId, NodeId to, absl::string_view message) {
    if (HasAdmission(message)) OnSent(to, message);
  });
}

void AdmissionWatch::OnSent(NodeId to, absl::string_view bytes) {
  v1::PeerMessage message;
  const bool sound = message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  if (sound && message.has_admit()) admitted_.emplace(to, StoreId(message.admit().store_id()));
}

MaybeViolation AdmissionWatch::OnMember(NodeId node, StoreId store) {
  const bool founds = node == NodeId(world_.options().founder - 1);
  // Only the founder's first store needs no admission.
  if (founds && !std::exchange(founded_, true)) admitted_.emplace(node, store);
  if (admitted_.count({node, store}) > 0) return std::nullopt;
  return Violation{"admission",
                   absl::StrCat(NodeName(node), " acts as a member with store id ", store.value(),
                                ", which was never admitted"),
                   {.nodes = {node}}};
}

}  // namespace graphdb::sim
