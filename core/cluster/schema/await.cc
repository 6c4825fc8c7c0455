#include "core/cluster/schema/await.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cluster/control/schema_store.h"
#include "core/cluster/schema/lookups.h"
#include "core/cypher/value/error.h"

namespace graphdb::cluster::schema {
namespace {

constexpr Duration kPollFirst = Duration::Milliseconds(2);
constexpr Duration kPollMax = Duration::Milliseconds(200);

absl::Status ProcedureError(absl::string_view detail, std::string message) {
  return cypher::RuntimeError("ProcedureError", detail, std::move(message));
}

class IndexWatch {
 public:
  IndexWatch(const control::Context& context, std::optional<std::string> name)
      : context_(context), name_(std::move(name)) {}

  // The name of an awaited index that is not online; empty if there is none.
  Task<absl::StatusOr<std::string>> FindPending() {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context_.MetaState());
    GRAPHDB_CO_ASSIGN_OR_RETURN(std::string pending, PendingIn(meta.schema()));
    const std::vector<graph::IndexDefinition> lookups = LookupsOf(meta.schema());
    const bool of_labels = !lookups.empty() && !lookups[0].relationships && Awaits(lookups[0].name);
    if (!pending.empty() || !of_labels) co_return pending;
    control::ControlReplies replies;
    if (shard::FeaturesOf(meta).indexes) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(replies, co_await Publish(context_, meta.schema()));
    }
    co_return PercentBuilt(replies, "") < 100 ? lookups[0].name : std::string();
  }

 private:
  bool Awaits(const std::string& name) const { return !name_.has_value() || *name_ == name; }

  absl::StatusOr<std::string> PendingIn(const v1::Schema& schema) {
    for (const v1::SchemaRequest& request : schema.requests()) {
      if (request.failure().empty() || !building_.contains(request.revision())) continue;
      return ProcedureError("IndexCreationFailed", request.failure());
    }
    if (name_.has_value() && !FindLookup(schema, *name_).has_value() &&
        FindIndex(schema, *name_) == nullptr) {
      return ProcedureError("IndexNotFound", absl::StrCat("index `", *name_, "` does not exist"));
    }
    std::string pending;
    building_.clear();
    for (const v1::SchemaIndex& index : schema.indexes()) {
      if (index.phase() == v1::INDEX_ONLINE || !Awaits(index.definition().name())) continue;
      building_.insert(index.created());
      pending = index.definition().name();
    }
    return pending;
  }

  const control::Context& context_;
  const std::optional<std::string> name_;
  std::set<uint64_t> building_;  // the revisions that created the indexes that were last pending
};

}  // namespace

Duration LongerPause(Duration pause, Duration most) { return std::min(pause + pause / 8, most); }

double PercentBuilt(const control::ControlReplies& replies, const std::string& name) {
  double sum = 0;
  for (const v1::ShardControlReply& shard : replies) {
    const auto at = std::find(shard.unbuilt().begin(), shard.unbuilt().end(), name);
    const auto place = static_cast<int>(at - shard.unbuilt().begin());
    sum += place < shard.unbuilt_percent_size() ? shard.unbuilt_percent(place) : 100;
  }
  return replies.empty() ? 0 : sum / static_cast<double>(replies.size());
}

Task<absl::Status> AwaitIndexes(const control::Context& context, std::optional<std::string> name,
                                Duration timeout, std::shared_ptr<txn::RunControl> control) {
  const Instant end = context.env.clock.Monotonic() + timeout;
  IndexWatch watch(context, std::move(name));
  for (Duration pause = kPollFirst;; pause = LongerPause(pause, kPollMax)) {
    const absl::StatusOr<std::string> pending = co_await watch.FindPending();
    if (pending.ok() && pending->empty()) co_return absl::OkStatus();
    const Duration left = end - context.env.clock.Monotonic();
    const bool over = left <= Duration();
    // A change of leader does not end the wait.
    if (!pending.ok() && (over || !absl::IsUnavailable(pending.status()))) {
      co_return pending.status();
    }
    if (over) {
      co_return ProcedureError(
          "ProcedureTimedOut",
          absl::StrCat("index `", *pending, "` did not come online within ", timeout.milliseconds(),
                       " ms; SHOW INDEXES shows its progress"));
    }
    if (control != nullptr && !control->stop.ok()) co_return control->stop;
    co_await context.router.Sleep(std::min(pause, left));
  }
}

}  // namespace graphdb::cluster::schema
