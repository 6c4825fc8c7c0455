#include "core/cluster/admin/delta_keys.h"

#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/control/shard_control.h"
#include "core/shard/cluster_version.h"
#include "core/storage/keys.h"

namespace graphdb::cluster::admin {
namespace {

// Passes the changes of keys from the shards of the nodes to the shards of the keys.
class KeyCarrier {
 public:
  KeyCarrier(const control::Context& context, const v1::CopyState& copy)
      : context_(context), timestamp_(copy.floor()) {
    page_.set_token(copy.token());
    page_.set_entries_max(context.options.tuning.collect_entries_max);
  }

  void Keep(const v1::KeySet& set) {
    *page_.add_sets() = set;
    kept_.insert(set.generation());
  }
  const std::set<uint64_t>& kept() const { return kept_; }

  // Carries the keys that the nodes have taken, or those that they have given up.
  Task<absl::Status> Carry(bool taken) {
    page_.set_taken(taken);
    control::ShardControls open;
    for (uint16_t shard = 0; shard < context_.options.num_shards; ++shard) {
      *open.emplace_back(ShardId(shard), v1::ShardControl()).second.mutable_list_key_changes() =
          page_;
    }
    size_t finished = 0;  // shards
    while (!open.empty() && !ended_ && !kept_.empty()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies pages,
                                  co_await control::Control(context_, open));
      Note(pages);
      if (ended_) break;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies written,
                                  co_await control::Control(context_, WritesOf(pages)));
      Note(written);
      control::ShardControls rest;
      for (size_t i = 0; i < pages.size(); ++i) {
        if (pages[i].key_changes_next().empty()) continue;
        open[i].second.mutable_list_key_changes()->set_from(pages[i].key_changes_next());
        rest.push_back(std::move(open[i]));
      }
      open = std::move(rest);
      finished +=
          static_cast<size_t>(absl::c_count_if(pages, [](const v1::ShardControlReply& page) {
            return page.key_changes_next().empty();
          }));
      GRAPHDB_CHECK_SIM(finished + open.size() == context_.options.num_shards)
          << "the keys of a shard are not carried to their end";
    }
    co_return absl::OkStatus();
  }

 private:
  control::ShardControls WritesOf(const control::ControlReplies& pages) const {
    control::ShardControls writes;
    std::map<ShardId, size_t> filling;  // positions in `writes`
    for (const v1::ShardControlReply& page : pages) {
      for (const v1::KeyChange& change : page.key_changes()) {
        GRAPHDB_COVER("cluster.import_changes_keys");
        const ShardId shard = context_.router.map().ShardOf(storage::SlotOfKey(change.key()));
        const size_t at = filling.try_emplace(shard, writes.size()).first->second;
        if (at == writes.size()) writes.emplace_back(shard, v1::ShardControl());
        v1::ImportKeys* const keys = writes[at].second.mutable_import_keys();
        keys->set_token(page_.token());
        keys->set_timestamp(timestamp_);
        keys->set_taken(page_.taken());
        *keys->add_changes() = change;
        if (static_cast<uint32_t>(keys->changes_size()) >= page_.entries_max())
          filling.erase(shard);
      }
    }
    if (CostlyChecksEnabled()) {
      int unwritten = 0;
      for (const v1::ShardControlReply& page : pages) unwritten += page.key_changes_size();
      for (const auto& write : writes) unwritten -= write.second.import_keys().changes_size();
      GRAPHDB_CHECK_EQ(unwritten, 0) << "changes of keys are left out";
    }
    return writes;
  }

  // A shard refuses if the import has copied nothing, or if another request has ended it. That
  // request has then written all keys.
  void Note(const control::ControlReplies& replies) {
    for (const v1::ShardControlReply& reply : replies) {
      for (const uint64_t set : reply.duplicate_key_sets()) kept_.erase(set);
      if (!reply.refused()) continue;
      ended_ = true;
      if (reply.import().copying() && reply.import().token() <= page_.token()) kept_.clear();
    }
  }

  const control::Context& context_;
  const uint64_t timestamp_;
  v1::ListKeyChanges page_;
  std::set<uint64_t> kept_;
  bool ended_ = false;
};

}  // namespace

Task<absl::StatusOr<std::set<uint64_t>>> UpdateUniqueKeys(const control::Context& context,
                                                          v1::CopyState copy) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  if (!shard::FeaturesOf(meta).delta_counts || meta.schema().key_sets().empty()) {
    co_return std::set<uint64_t>();
  }
  if (context.router.map().empty()) {
    co_return absl::UnavailableError("this node does not know the shard map yet");
  }
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                              co_await control::ControlAll(context, nothing));
  KeyCarrier carrier(context, copy);
  for (const v1::KeySet& set : meta.schema().key_sets()) {
    // A shard that still vouches has listed every node of the import.
    const auto vouches = [&set](const v1::ShardControlReply& shard) {
      return shard::FeaturesOf(shard).delta_counts &&
             absl::c_linear_search(shard.key_generations(), set.generation());
    };
    if (!set.retired() && set.complete_from() != 0 && absl::c_all_of(shards, vouches)) {
      carrier.Keep(set);
    }
  }
  if (!copy.aborted() && !GRAPHDB_MUTANT("rule-X12.carries-keys")) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await carrier.Carry(/*taken=*/false));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await carrier.Carry(/*taken=*/true));
  }
  co_return carrier.kept();
}

}  // namespace graphdb::cluster::admin
