#include "core/cluster/peer/peer_survey.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace graphdb::cluster {

std::string EmptyFoldersAdvice(absl::string_view node) {
  return absl::StrCat("delete the contents of raft.data_dir and storage.data_dir on ", node,
                      ", set raft.bootstrap to false there");
}

void PeerSurvey::Record(NodeId from, const v1::Identity& theirs) {
  heard_[from] = {theirs, clock_.Monotonic()};
}

const v1::Identity* PeerSurvey::Find(NodeId node) const {
  const auto found = heard_.find(node);
  if (found == heard_.end() || clock_.Monotonic() - found->second.at > kForgetAfter) return nullptr;
  return &found->second.identity;
}

const v1::Identity* PeerSurvey::FindMember() const {
  for (const auto& [node, heard] : heard_) {
    if (Find(node) != nullptr && !heard.identity.cluster_id().empty()) return &heard.identity;
  }
  return nullptr;
}

std::string PeerSurvey::WhyWaiting(const v1::Identity& ours) const {
  if (const v1::Identity* member = FindMember()) {
    const std::string belongs = absl::StrCat(member->node(), " belongs to cluster ",
                                             absl::BytesToHexString(member->cluster_id()));
    if (!ours.restored()) {
      return absl::StrCat(belongs, "; waiting for its raft leader to admit ", ours.node(),
                          ", which needs a majority of its members to be running");
    }
    return absl::StrCat(ours.node(), " holds a restored snapshot, but ", belongs,
                        "; the snapshot is used only after all nodes of that cluster have stopped");
  }
  if (ours.bootstrap()) return "raft.bootstrap is true; looking for an existing cluster first";
  std::string silent;
  for (uint32_t i = 0; i < options_.peers.size(); ++i) {
    if (NodeId(i) == options_.self) continue;
    const v1::Identity* peer = Find(NodeId(i));
    if (peer == nullptr) {
      absl::StrAppend(&silent, silent.empty() ? "" : ", ", options_.peers[i].name);
    } else if (peer->bootstrap()) {
      return absl::StrCat("waiting for ", peer->node(),
                          ", which has raft.bootstrap: true, to found the cluster");
    }
  }
  if (silent.empty()) {
    return "raft.bootstrap is false on every node, so none founds the cluster; set it to true on "
           "exactly one node and restart that node";
  }
  return absl::StrCat("raft.bootstrap is false on ", ours.node(),
                      " and on every node that answers (no answer from ", silent,
                      "); start the node that has raft.bootstrap: true, "
                      "or set it on one node if none has it");
}

}  // namespace graphdb::cluster
