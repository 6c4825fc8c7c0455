#include "sim/history/file_client.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/snapshot/snapshot_reader.h"

namespace graphdb::sim {
namespace {

constexpr size_t kDeltasWithHolds = 30;  // below holds.deltas_max
constexpr size_t kLatestDeltas = 6;
constexpr size_t kChainFiles = 44;
constexpr size_t kOtherFiles = 16;

struct CommitSink final : snapshot::SnapshotSink {
  absl::Status OnRecord(const snapshot::SnapshotRecord& record) override {
    VersionHistory::Version version{record.timestamp, std::nullopt};
    if (!record.deleted) version.record.emplace(record.record);
    const bool first = commits[record.timestamp].emplace(record.key, version).second;
    return first ? absl::OkStatus() : absl::DataLossError("a version is there twice");
  }

  std::map<Timestamp, VersionHistory::State> commits;
};

}  // namespace

bool FileClient::HasOwnHold(const File& file) const {
  return file.held && (!file.header.delta || deltas_ < kDeltasWithHolds ||
                       deltas_ - file.deltas < kLatestDeltas);
}

Task<bool> FileClient::Take(v1::SnapshotRequest request, Timestamp base, bool must_succeed) {
  v1::ClientRequest whole;
  *whole.mutable_admin()->mutable_snapshot() = request;
  auto call = caller_.Call(whole);
  const CallResult result = co_await call;
  if (!must_succeed && result.response.error().code() != 0) co_return false;
  if (!caller_.Accept(result, "delta")) co_return false;
  CommitSink sink;
  snapshot::SnapshotReader reader(&sink);
  const v1::SnapshotChunk& chunk = result.response.admin().snapshot();
  const absl::Status fed = reader.Feed(chunk.data());
  const auto summary = fed.ok() ? reader.Finish() : fed;
  if (!summary.ok()) {
    caller_.Fail(Violation{"delta", "a file is invalid: " + summary.status().ToString()});
    co_return false;
  }
  const snapshot::SnapshotHeader& header = summary->header;
  // The default base is the oldest snapshot with a hold, which the operator may not have received.
  const bool named = request.base_timestamp() != 0 || !request.base_id().empty();
  if (header.delta != request.incremental() ||
      (named ? header.from_seq != base : header.from_seq > base)) {
    caller_.Fail(Mismatch("delta", "the base of a file", base.value(), header.from_seq.value()));
  }
  files_.push_back({header, std::move(sink.commits), chunk.warning().empty(), false, deltas_});
  co_return true;
}

Task<bool> FileClient::TakeDelta() {
  Random& rng = caller_.rng();
  const File& base = rng.Chance(1, 2) ? files_.back() : files_[rng.Below(files_.size())];
  Timestamp from = base.header.to_seq;
  v1::SnapshotRequest request;
  request.set_incremental(true);
  ++deltas_;
  const uint64_t dice = rng.Below(6);
  if (dice == 0) {
    const auto oldest =
        absl::c_find_if(files_, [](const File& file) { return file.held && !file.header.delta; });
    const bool sure =
        absl::c_all_of(files_, [](const File& one) { return one.held || one.released; });
    const bool any = oldest != files_.end();
    return Take(request, any ? oldest->header.to_seq : kMaxTimestamp, any && sure);
  }
  if (dice < 4) request.set_base_id(base.header.snapshot_id);
  if (dice < 3) return Take(request, from, HasOwnHold(base));
  if (dice == 5) from = Timestamp(std::max<uint64_t>(from.value() - rng.Below(2), 1));
  request.set_base_timestamp(from.value());
  return Take(request, from, absl::c_any_of(files_, [&](const File& file) {
                return HasOwnHold(file) && file.header.to_seq <= from;
              }));
}

Task<bool> FileClient::AskForHolds(bool releases) {
  File& chosen = files_[caller_.rng().Below(files_.size())];
  v1::ClientRequest request;
  request.mutable_admin()->mutable_hold()->set_list(true);
  if (releases) request.mutable_admin()->mutable_hold()->set_release(chosen.header.snapshot_id);
  chosen.held = chosen.held && !releases;
  auto call = caller_.Call(request);
  const CallResult result = co_await call;
  if (!caller_.Accept(result, "delta")) co_return false;
  chosen.released = chosen.released || releases;
  for (const File& file : files_) {
    const auto& holds = result.response.admin().holds().holds();
    const auto hold = absl::c_find_if(
        holds, [&file](const v1::HoldInfo& one) { return one.id() == file.header.snapshot_id; });
    const bool listed = hold != holds.end();
    const bool right = listed && hold->timestamp() == file.header.to_seq.value() &&
                       hold->kind() == (file.header.delta ? v1::HOLD_DELTA : v1::HOLD_SNAPSHOT) &&
                       hold->keeps_changes() && !hold->keeps_versions() && hold->lost().empty();
    if (HasOwnHold(file) ? right : !(file.released && listed)) continue;
    caller_.Fail(Mismatch("delta", "the hold of file " + file.header.snapshot_id,
                          file.released ? "none" : "that of a complete file",
                          listed ? hold->ShortDebugString() : "none"));
  }
  co_return true;
}

Task<void> FileClient::Run() {
  Random& rng = caller_.rng();
  const bool chain = rng.Chance(1, 6);
  while (!caller_.finishing && files_.size() < (chain ? kChainFiles : kOtherFiles)) {
    co_await caller_.Pause(Duration::Milliseconds(chain ? 20 : 800));
    const uint64_t dice = rng.Below(chain ? 30 : 8);
    auto step = files_.empty() || dice == 0 ? Take({}, Timestamp(), true)
                : dice < 3                  ? AskForHolds(rng.Chance(2, 3))
                                            : TakeDelta();
    (void)co_await std::move(step);
  }
  if (deltas_ > kDeltasWithHolds) GRAPHDB_COVER("run.many_deltas");
}

MaybeViolation FileClient::Judge(const VersionHistory& model) const {
  for (const File& file : files_) {
    const snapshot::SnapshotHeader& header = file.header;
    std::map<Timestamp, VersionHistory::State> expected;
    if (header.delta) {
      expected = model.Commits(header.from_seq, header.to_seq);
    } else {
      for (const auto& [key, version] : model.At(header.to_seq))
        expected[version.at][key] = version;
    }
    auto found = file.commits;
    for (const auto& [at, versions] : expected) found.try_emplace(at);
    const std::string what =
        absl::StrCat("the file from ", header.from_seq.value(), " to ", header.to_seq.value());
    for (const auto& [at, versions] : found) {
      if (auto violation = CompareStates("delta", what, versions, expected[at])) return violation;
    }
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
