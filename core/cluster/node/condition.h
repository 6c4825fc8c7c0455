// Condition: what the node's watches find, combined into the answers that the node gives about
// itself.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/cluster/members/gray_watch.h"
#include "core/cluster/members/readiness.h"
#include "core/cluster/node/drain.h"
#include "core/cluster/replica/disk_watch.h"
#include "core/cluster/scrub/scrubber.h"

namespace graphdb::cluster {

struct Condition {
  bool IsFitToLead() const {
    return !gray.fitness().declines_leadership() && !disk.low() && !scrubber.suspect();
  }

  // The gravest complaint, or an empty text.
  std::string Ailment() const {
    if (std::string finding = scrubber.Finding(); !finding.empty()) return finding;
    if (disk.low()) return disk.Text();
    return gray.fitness().declines_leadership() ? gray.fitness().Note() : readiness.Lag();
  }

  // Why clients should prefer another node, or an empty text.
  std::string WhyNotReady(bool meta_has_leader) const {
    if (std::string finding = scrubber.WhyAvoided(); !finding.empty()) return finding;
    if (disk.low()) return disk.Text();
    if (drainer.started()) return "the node is shutting down";
    if (gray.fitness().unfit() && gray.HasFitPeer()) return gray.fitness().Note();
    return readiness.Problem(meta_has_leader);
  }

  const scrub::Scrubber& scrubber;
  const DiskWatch& disk;
  const GrayWatch& gray;
  const Readiness& readiness;
  const Drainer& drainer;
};

}  // namespace graphdb::cluster
