// What happens to a node's folders as a whole, and crashes during writes of its identity file.
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "sim/world/incarnation.h"
#include "sim/world/world.h"

namespace graphdb::sim {

void World::Wipe(NodeId node) {
  Say(env::LogLevel::kWarning, NodeActor(node), "its disk is wiped");
  Crash(node, /*power=*/true);
  EmptyFolders(node);
  Start(node);
}

World::Folders World::CopyFolders(NodeId node) {
  Say(env::LogLevel::kInfo, NodeActor(node), "its folders are copied");
  Crash(node, /*power=*/true);
  Folders folders;
  Start(node, [&folders](Incarnation& live) {
    const absl::StatusOr<std::vector<std::string>> names = live.disk.List();
    for (const std::string& name : *names) {
      folders.files.emplace_back(name, *live.disk.Read(name, 0, *live.disk.Size(name)));
    }
    for (auto it = live.kv->Iterate("", "\xff"); it->Valid(); it->Next()) {
      folders.engine.Put(std::string(it->key()), std::string(it->value()));
    }
  });
  return folders;
}

void World::PutBack(NodeId node, const Folders& folders) {
  Say(env::LogLevel::kWarning, NodeActor(node), "an older copy of its folders is put back");
  Crash(node, /*power=*/true);
  EmptyFolders(node);
  for (const auto& [name, bytes] : folders.files)
    slots_[node.value()].disk_state.Install(name, bytes);
  Start(node, [&folders](Incarnation& live) {
    GRAPHDB_CHECK_OK(live.kv->Write(kMetaGroup, LogIndex(0), folders.engine));
  });
}

bool World::Corrupt(NodeId node, Corruption corruption) {
  incidents_.NoteTampering();
  if (Up(node)) slots_[node.value()].live->kv->Drain();
  return slots_[node.value()].engine_store->Corrupt(std::move(corruption));
}

void World::EmptyFolders(NodeId node) {
  incidents_.NoteTampering();
  slots_[node.value()].disk_state = SimDiskState();
  slots_[node.value()].engine_store = engines_();
  if (durable_listener_) durable_listener_(node, "", 0, "");
  ListenToDisk(node);
}

void World::Renew(NodeId node) {
  Slot& slot = slots_[node.value()];
  slot.lost = false;
  slot.damage.reset();
  EndDiskFaults(node);
  Wipe(node);
}

std::vector<std::string> World::FileNames(NodeId node) const {
  if (!Up(node)) return {};
  return slots_[node.value()].live->disk.List().value_or(std::vector<std::string>());
}

// A node writes the file at each start, when it is admitted, when the cluster's upgrade changes the
// file's format, and when the members change. One write in three is cut short.
void World::StrikeIdentityWrite(NodeId node) {
  constexpr uint64_t kEventsOfAWrite = 6;
  Slot& slot = slots_[node.value()];
  if (slot.live == nullptr || slot.identity_crashes == options_.identity_crashes) return;
  SimDisk& disk = slot.live->disk;
  const bool writes =
      (slot.writes_identity || disk.naming() || disk.writing()) && disk.Size("identity.tmp").ok();
  if (!std::exchange(slot.writes_identity, writes) && writes && slot.events_to_crash == 0) {
    const uint64_t dice = loop_.Draw(kWorldActor) % (3 * kEventsOfAWrite);
    if (dice < kEventsOfAWrite) slot.events_to_crash = static_cast<uint32_t>(dice + 1);
  }
  if (slot.events_to_crash == 0 || --slot.events_to_crash > 0) return;
  GRAPHDB_COVER("world.crash_during_identity_write");
  ++slot.identity_crashes;
  ++fault_counts_["identity-crash"];
  Record(TraceEvent::Kind::kFault, NodeActor(node), 0, "crash while it writes its identity file");
  Reboot(node, /*power=*/true);
}

}  // namespace graphdb::sim
