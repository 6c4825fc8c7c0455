#include "core/cluster/backup/period.h"

#include <algorithm>
#include <string>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/mutant.h"

namespace graphdb::cluster::backup {
namespace {

uint64_t LastFullAt(const v1::BackupState& state) {
  return state.fulls().empty() ? 0 : state.fulls().rbegin()->moment().timestamp();
}

// Requires that there is one.
const v1::Moment& FirstFullFrom(const v1::BackupState& state, uint64_t from) {
  const auto is_it = [from](const v1::FullBackup& one) { return one.moment().timestamp() >= from; };
  return absl::c_find_if(state.fulls(), is_it)->moment();
}

// Where the chain of the last full snapshot begins. Earlier releases did not record that, so their
// period begins with the last snapshot that the log has reached.
uint64_t LastChainFrom(const v1::BackupState& state) {
  if (HasBase(state)) return state.hold().begin();
  uint64_t from = state.fulls().rbegin()->chain();
  if (from != 0) return from;
  for (const v1::FullBackup& full : state.fulls()) {
    if (full.moment().timestamp() <= state.newest().timestamp()) from = full.moment().timestamp();
  }
  return from;
}

// Unset if nothing of the range is left.
std::optional<v1::BackupRange> ClipRange(v1::BackupRange range, const v1::Moment& first,
                                         const v1::Moment& last) {
  if (first.timestamp() > range.first().timestamp()) *range.mutable_first() = first;
  if (last.timestamp() < range.last().timestamp()) *range.mutable_last() = last;
  if (range.first().timestamp() > range.last().timestamp()) return std::nullopt;
  return range;
}

// Every moment of a period can be restored only if all of it lies in one chain.
void CheckPeriod(const v1::BackupRange& period, const v1::BackupState& state) {
  const uint64_t first = period.first().timestamp();
  GRAPHDB_CHECK_GE(first, state.usable_from());
  GRAPHDB_CHECK_GE(first, state.fulls().rbegin()->chain()) << "the period spans a gap";
  GRAPHDB_CHECK_LE(period.last().timestamp(), std::max(state.through().timestamp(), first))
      << "the period ends beyond the log";
  GRAPHDB_CHECK(!state.has_hold() || first >= state.hold().begin() ||
                period.last().timestamp() <= state.hold().begin())
      << "the period reaches into a chain without a full snapshot";
}

}  // namespace

bool HasUsableFull(const v1::BackupState& state) {
  return !state.fulls().empty() && LastFullAt(state) >= state.usable_from();
}

bool HasBase(const v1::BackupState& state) {
  return state.has_hold() && HasUsableFull(state) && LastFullAt(state) >= state.hold().begin();
}

void UpdateNewest(v1::BackupState* state) {
  if (!HasBase(*state)) return;
  // A later snapshot that is ahead of the log does not count, or there would be moments before the
  // newest one that cannot be restored yet.
  const v1::Moment& full =
      FirstFullFrom(*state, std::max(state->hold().begin(), state->usable_from()));
  *state->mutable_newest() =
      full.timestamp() > state->through().timestamp() ? full : state->through();
}

const v1::FullBackup* HorizonOf(const v1::MetaStateView& meta) {
  const v1::FullBackup* horizon = nullptr;
  for (const v1::FullBackup& full : meta.backup().fulls()) {
    if (full.clock_ms() + meta.backup().settings().keep_ms() <= meta.past().clock_ms() ||
        GRAPHDB_MUTANT("rule-B3.keeps-period")) {
      horizon = &full;
    }
  }
  return horizon;
}

std::optional<v1::BackupRange> PeriodOf(const v1::MetaStateView& meta) {
  const v1::BackupState& state = meta.backup();
  const v1::FullBackup* const horizon = state.running() ? HorizonOf(meta) : nullptr;
  const v1::Moment kept = horizon == nullptr ? v1::Moment() : horizon->moment();
  if (!HasUsableFull(state)) {
    if (!state.has_remains()) return std::nullopt;
    return ClipRange(state.remains(), kept, state.remains().last());
  }
  const uint64_t chain = GRAPHDB_MUTANT("rule-B9.period-has-no-gap") ? 0 : LastChainFrom(state);
  const uint64_t from = std::max({chain, state.usable_from(), kept.timestamp()});
  const v1::Moment& first = FirstFullFrom(state, std::min(from, LastFullAt(state)));
  v1::BackupRange period;
  period.set_history(state.fulls().rbegin()->history());
  *period.mutable_first() = first;
  *period.mutable_last() = first.timestamp() > state.newest().timestamp() ? first : state.newest();
  if (CostlyChecksEnabled()) CheckPeriod(period, state);
  return period;
}

void RecordLoss(const Loss& loss, int64_t now_unix_ms, v1::BackupState* state) {
  const std::string before = state->SerializeAsString();
  const bool had_usable = HasUsableFull(*state);
  if (absl::c_linear_search(loss.fulls, LastFullAt(*state))) {
    state->set_full_wanted(std::max(state->full_wanted(), LastFullAt(*state) + 1));
  }
  auto& fulls = *state->mutable_fulls();
  for (int i = fulls.size() - 1; i >= 0; --i) {
    if (absl::c_linear_search(loss.fulls, fulls[i].moment().timestamp()))
      fulls.DeleteSubrange(i, 1);
  }
  state->set_usable_from(std::max(state->usable_from(), loss.usable_from));
  if (!HasUsableFull(*state) && (had_usable || loss.usable_from != 0)) {
    std::optional<v1::BackupRange> remains = loss.remains;
    if (!had_usable && remains.has_value()) {
      remains = ClipRange(*remains, state->remains().first(), state->remains().last());
    }
    state->clear_remains();
    if (remains.has_value()) *state->mutable_remains() = *remains;
  }
  if (state->SerializeAsString() == before) return;
  state->set_losses(state->losses() + 1);
  state->set_last_loss(loss.what);
  state->set_last_loss_unix_ms(now_unix_ms);
  UpdateNewest(state);
}

}  // namespace graphdb::cluster::backup
