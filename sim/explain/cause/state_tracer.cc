// Follows fields of the state records of the shards and of the meta group.
#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/storage/element_keys.h"
#include "sim/explain/cause/inquiry.h"

namespace graphdb::sim::cause {
namespace {

using Paths = std::vector<std::string>;

Paths RolePaths() {
  return {"live.role.mode",      "live.role.epoch", "live.role.stream",
          "live.role.abandoned", "write_fence.",    "import.step"};
}

Paths PhasePaths() {
  return {"migration.phase",     "migration.epoch",           "migration.cluster_is_primary",
          "migration.switches",  "migration.settled",         "migration.problem",
          "migration.diverged",  "migration.paused",          "migration.last_switch.fence",
          "migration.abandoned", "migration.read_mismatches", "copy.phase",
          "copy.through"};
}

Fields FieldsAt(const Past& past, const Write& write, size_t position, const Paths& paths) {
  return Select(StateFields(past, write.db, write.group, position), paths);
}

bool Changes(const Past& past, const Write& write, const Paths& paths) {
  return write.position > 0 && FieldsAt(past, write, write.position - 1, paths) !=
                                   FieldsAt(past, write, write.position, paths);
}

// The last write before `position` that changes one of the fields, or null.
const Write* LastChange(const Past& past, Db db, ShardId group, const Paths& paths,
                        size_t position) {
  const std::vector<const Write*>& writes = past.StateWrites(db, group);
  const auto found = std::find_if(writes.rbegin(), writes.rend(), [&](const Write* write) {
    return write->position < position && Changes(past, *write, paths);
  });
  return found == writes.rend() ? nullptr : *found;
}

Cause ChangeOf(const Inquiry& inquiry, const Write& step, const Paths& paths) {
  const Past& past = inquiry.past;
  const Fields before = FieldsAt(past, step, step.position - 1, paths);
  const Fields after = FieldsAt(past, step, step.position, paths);
  const Write* const earlier = LastChange(past, step.db, step.group, paths, step.position);
  Cause cause{step.group == kMetaGroup
                  ? "the state of the migration"
                  : "the state of " + GroupText(inquiry.journal, step.db, step.group),
              {earlier == nullptr ? 0 : earlier->event, DifferenceText(before, after)},
              inquiry.StepOf(step),
              DifferenceText(after, before)};
  inquiry.NoteProposal(step, &cause);
  return cause;
}

// The key of the write that the message names, or that a follower must not write.
const std::string* OffendingKey(const Inquiry& inquiry, const Write& write) {
  for (const env::KvBatch::Op& op : write.batch.ops()) {
    if (op.kind != env::KvBatch::Kind::kPut) continue;
    const bool logs = storage::TagOfKey(op.key) == storage::Tag::kChangeLog;
    if (inquiry.Says(storage::DescribeKey(op.key)) || (logs && inquiry.Says("logs")))
      return &op.key;
  }
  return nullptr;
}

MaybeCause TraceShardEntry(const Inquiry& inquiry, const Write& write) {
  if (const std::string* key = OffendingKey(inquiry, write)) {
    Cause cause = ChangeOf(inquiry, write, {"live.role.mode", "live.through"});
    cause.subject = absl::StrCat(storage::DescribeKey(*key), " on ",
                                 GroupText(inquiry.journal, write.db, write.group));
    cause.after = "the step has stored it; " + cause.after;
    return cause;
  }
  const Paths paths = inquiry.Says("read floor") ? Paths{"read_floor"} : RolePaths();
  if (!Changes(inquiry.past, write, paths)) return std::nullopt;
  return ChangeOf(inquiry, write, paths);
}

}  // namespace

// The oracles of a live migration judge each entry when it is first applied, so such a run ends
// with the entry that broke the rule.
MaybeCause TraceLastEntry(const Inquiry& inquiry) {
  const Journal& journal = inquiry.journal;
  // With these oracles the last entry only reports a problem that arose earlier.
  const Paths reports = {"liveness", "needless-stop", "read-mismatch", "copy"};
  if (!journal.live() || absl::c_linear_search(reports, inquiry.oracle)) return std::nullopt;
  for (const Write& write : journal.writes()) {
    if (!write.first || write.event < journal.last_event()) continue;
    if (write.group != kMetaGroup) {
      const bool named =
          write.db == inquiry.db && absl::c_linear_search(inquiry.clue.groups, write.group);
      if (MaybeCause cause = named ? TraceShardEntry(inquiry, write) : std::nullopt) return cause;
      continue;
    }
    const Paths paths = inquiry.oracle == "audit" ? Paths{"migration.audit"} : PhasePaths();
    if (!Changes(inquiry.past, write, paths)) continue;
    return ChangeOf(inquiry, write, paths);
  }
  return std::nullopt;
}

// A database that takes over must issue timestamps and ids above those of the other one.
MaybeCause TraceAllocators(const Inquiry& inquiry) {
  const bool ids = inquiry.oracle == "unique-id" || inquiry.Says("chose node id");
  if (!ids && !inquiry.Says("but its copy of the source reaches")) return std::nullopt;
  const Past& past = inquiry.past;
  const Write* const step = LastHandover(inquiry);
  if (step == nullptr) return std::nullopt;
  const auto state_at = [&](size_t position) {
    std::string text;
    for (const Db db : kBothDbs) {
      const v1::MetaStateView meta = past.MetaAt(db, position);
      absl::StrAppend(&text, text.empty() ? "" : ", ", ids ? meta.id_bound() : meta.oracle_bound(),
                      " on ", DbText(db));
    }
    return text;
  };
  Cause cause{ids ? "the bound of the ids in use" : "the bound of the timestamps in use",
              {step->event - 1, state_at(step->position - 1)},
              inquiry.StepOf(*step),
              state_at(step->position)};
  const v1::MetaStateView cluster = past.MetaAt(Db::kCluster, step->position);
  const v1::MetaStateView source = past.MetaAt(Db::kSource, step->position);
  cause.proven = !inquiry.journal.live() && step->kind == Write::Kind::kEntry &&
                 (ids ? cluster.id_bound() < source.id_bound()
                      : cluster.oracle_bound() < cluster.copy().through());
  cause.notes = {"The side that takes over has to continue above the bound of the other side."};
  return cause;
}

MaybeCause DescribeMigration(const Inquiry& inquiry) {
  const Past& past = inquiry.past;
  const Write* last = nullptr;
  Paths last_paths;
  const auto consider = [&](Db db, ShardId group, const Paths& paths) {
    const Write* const write = LastChange(past, db, group, paths, kEnd);
    if (write == nullptr || (last != nullptr && write->position < last->position)) return;
    last = write;
    last_paths = paths;
  };
  Paths shard_paths = RolePaths();
  if (inquiry.oracle == "hold" || inquiry.Says("hold"))
    shard_paths = {"changes.first", "changes.logging", "changes.ended"};
  if (inquiry.clue.groups.empty()) consider(Db::kCluster, kMetaGroup, PhasePaths());
  for (const ShardId group : inquiry.clue.groups) consider(inquiry.db, group, shard_paths);
  for (uint16_t shard = 0; last == nullptr && shard < inquiry.journal.shards(inquiry.db); ++shard) {
    consider(inquiry.db, ShardId(shard), shard_paths);
  }
  // The offline restore has no state record.
  const std::vector<const Write*>& history = past.history(inquiry.db);
  if (!history.empty() && history.back()->kind == Write::Kind::kRestore) {
    return Cause{"the folder that is being restored",
                 {0, "an earlier restore had written to it, or it was empty"},
                 inquiry.StepOf(*history.back()),
                 inquiry.message,
                 {},
                 false};
  }
  if (last == nullptr) return std::nullopt;
  Cause cause = ChangeOf(inquiry, *last, last_paths);
  cause.proven = false;
  return cause;
}

}  // namespace graphdb::sim::cause
