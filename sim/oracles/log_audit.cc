#include "sim/oracles/log_audit.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/raft/log/reader.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {
namespace {

// What a power failure would leave if it lost everything that is not durable. It is read-only.
class DurableFiles final : public env::Disk {
 public:
  explicit DurableFiles(const SimDiskState& state) : state_(state) {}

  absl::StatusOr<std::vector<std::string>> List() override { return state_.DurableNames(); }
  absl::StatusOr<std::string> Read(const std::string& name, uint64_t offset,
                                   uint64_t bytes) override {
    std::string whole = state_.DurableBytes(name);
    return offset == 0 && bytes >= whole.size() ? std::move(whole) : whole.substr(offset, bytes);
  }
  absl::StatusOr<uint64_t> Size(const std::string& name) override {
    return state_.DurableSize(name);
  }

  void Create(const std::string&, uint64_t, OpenDone) override { Refuse(); }
  void Open(const std::string&, OpenDone) override { Refuse(); }
  void Write(env::FileId, uint64_t, std::string, Done) override { Refuse(); }
  void Sync(env::FileId, Done) override { Refuse(); }
  void Close(env::FileId) override { Refuse(); }
  void Rename(const std::string&, const std::string&, Done) override { Refuse(); }
  void Remove(const std::string&, Done) override { Refuse(); }
  void SyncDir(Done) override { Refuse(); }

 private:
  static void Refuse() { GRAPHDB_CHECK(false) << "the reader of the log changes the disk"; }

  const SimDiskState& state_;
};

// Lists each run of entries with the same term by its last index.
std::string Describe(const DurableGroup& group) {
  std::string text = absl::StrCat("term ", group.hard.term.value(), ", vote ",
                                  group.hard.vote.value(), ", start ", group.start.value());
  for (size_t i = 0; i < group.terms.size(); ++i) {
    if (i + 1 < group.terms.size() && group.terms[i + 1] == group.terms[i]) continue;
    absl::StrAppend(&text, ", term ", group.terms[i].value(), " through entry ",
                    group.start.value() + i + 1);
  }
  if (group.installing != LogIndex(0)) {
    absl::StrAppend(&text, ", installing ", group.installing.value());
  }
  return text;
}

DurableGroup Summarize(const raft::LogImage::Group& read) {
  DurableGroup group{.hard = read.log.hard_state,
                     .start = read.log.start_index(),
                     .installing = read.log.installing ? read.log.installing->index : LogIndex(0),
                     .terms = {}};
  for (const raft::Entry& entry : read.entries) group.terms.push_back(entry.term);
  return group;
}

}  // namespace

MaybeViolation AuditLog(NodeId node, const SimDiskState& disk, const DurableLog& expected) {
  const std::string subject = absl::StrCat("the log that ", NodeName(node), " would recover");
  DurableFiles files(disk);
  const absl::StatusOr<raft::LogImage> image = raft::ReadLog(files);
  if (!image.ok()) {
    return Mismatch("durability", subject, "no error", image.status().message(), {.nodes = {node}});
  }
  std::map<ShardId, std::pair<std::string, std::string>> sides;
  for (const auto& [shard, group] : expected.groups()) sides[shard].first = Describe(group);
  for (const auto& [shard, group] : image->groups) sides[shard].second = Describe(Summarize(group));
  const auto shown = [](const std::string& side) { return side.empty() ? "no replica" : side; };
  for (const auto& [shard, both] : sides) {
    if (both.first == both.second) continue;
    return Mismatch("durability", absl::StrCat(subject, " for ", GroupName(shard)),
                    shown(both.first), shown(both.second), {.nodes = {node}, .groups = {shard}});
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
