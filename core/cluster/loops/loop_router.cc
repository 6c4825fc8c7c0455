#include "core/cluster/loops/loop_router.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/cypher/api/fragment.h"

namespace graphdb::cluster::loops {

template <typename Value, typename Start>
Completion<std::pair<Value, LoopRouter::News>> LoopRouter::Ask(const char* kind,
                                                               Start start) const {
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): Call keeps it alive.
  auto ask = [loop = loop_.id,
              start = std::move(start)](Router& router) mutable -> Task<std::pair<Value, News>> {
    Value value = co_await start(router);
    co_return std::pair(std::move(value), News{router.news(), router.LastStartBeside(loop)});
  };
  return router_.Call(kind, std::move(ask));
}

void LoopRouter::Learn(const NodeView& view) {
  if (view.state.map_epoch != state_.map_epoch) map_ = *view.map;
  state_ = view.state;
}

Readers LoopRouter::readers() const {
  Readers all;
  all.reserve(readers_.size());
  for (const auto& [ts, stop] : readers_) all.emplace_back(ts, !stop->ok());
  return all;
}

void LoopRouter::EndReads(Timestamp ts, const absl::Status* stop) {
  const auto [begin, end] = readers_.equal_range(ts);
  const auto found = std::find_if(begin, end, [stop](auto& one) { return one.second == stop; });
  if (found != end) readers_.erase(found);
}

Task<absl::StatusOr<v1::ShardResponse>> LoopRouter::Send(ShardId shard, v1::ShardRequest request) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(EncodedRequest encoded,
                              Encode(shard, std::move(request), map_, news_.timestamps));
  auto send = [encoded = std::move(encoded)](Router& router) mutable {
    return router.SendEncoded(std::move(encoded));
  };
  const auto answer = co_await Ask<absl::StatusOr<std::string>>("loop.send", std::move(send));
  news_ = answer.second;
  v1::ShardResponse response;
  GRAPHDB_CO_RETURN_IF_ERROR(DecodeResponse(answer.first, &response));
  co_return response;
}

Task<absl::StatusOr<Timestamp>> LoopRouter::GetTimestamp() {
  const auto take = [](Router& router) { return router.GetTimestamp(); };
  auto answer = co_await Ask<absl::StatusOr<Timestamp>>("loop.timestamp", take);
  news_ = answer.second;
  co_return std::move(answer.first);
}

Task<absl::StatusOr<txn::TimestampBlock>> LoopRouter::GetTimestampBlock(uint32_t spares) {
  const auto take = [loop = loop_.id, spares](Router& router) {
    router.NoteStart(loop);
    return router.GetTimestamps(1 + spares);
  };
  const auto answer = co_await Ask<absl::StatusOr<Timestamp>>("loop.timestamp", take);
  news_ = answer.second;
  if (!answer.first.ok()) co_return answer.first.status();
  GRAPHDB_CHECK_GE(news_.timestamps.marked_through, answer.first->value());
  co_return txn::TimestampBlock{*answer.first, spares};
}

Task<absl::StatusOr<txn::IdBlock>> LoopRouter::AllocateIds(uint32_t count) {
  const auto allocate = [count](Router& router) { return router.AllocateIds(count); };
  co_return co_await router_.Call("loop.ids", allocate);
}

uint32_t LoopRouter::ClusterVersion() const {
  return std::max(state_.cluster_version, news_.timestamps.cluster_version);
}

Task<absl::StatusOr<std::shared_ptr<const v1::Schema>>> LoopRouter::Schema() {
  if (schema_->revision() < std::max(state_.schema_revision, news_.timestamps.schema_revision)) {
    const auto fetch = [](Router& router) { return router.Schema(); };
    GRAPHDB_CO_ASSIGN_OR_RETURN(auto schema, co_await router_.Call("loop.schema", fetch));
    GRAPHDB_CHECK_GE(schema->revision(), schema_->revision()) << "answers arrive in their order";
    schema_ = std::move(schema);
  }
  co_return schema_;
}

absl::StatusOr<std::string> LoopRouter::RunProgram(absl::string_view program,
                                                   std::vector<graph::Node> nodes) {
  return cypher::RunFragmentBriefly(program, std::move(nodes));
}

Task<void> LoopRouter::Sleep(Duration duration) {
  Completion<void> woken;
  loop_.env.scheduler.After(duration, "router.sleep", [woken]() mutable { woken.Resolve(); });
  co_await woken;
}

}  // namespace graphdb::cluster::loops
