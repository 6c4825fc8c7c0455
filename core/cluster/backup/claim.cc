#include "core/cluster/backup/claim.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/notes.h"
#include "core/cluster/backup/piece.h"
#include "core/cluster/control/past.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster::backup {
namespace {

// A claim that takes effect after so many later processes have written is taken for a stranger's.
constexpr int kWritersMax = 32;
constexpr int kFormerAddressesMax = 64;
// In addition to the interval of the flushes.
constexpr Duration kMovedWaitsFor = Duration::Seconds(15);

using control::Context;

absl::Status Displaced(const v1::BackupState& state) {
  return absl::FailedPreconditionError(absl::StrCat(
      "another database with the same history writes to ", state.settings().url(),
      ", so this one does not; one of the two is a copy, or an older copy was put back. Run "
      "`backup stop` here, and `backup start` with another target"));
}

bool IsForeign(const v1::BackupClaim& claim, const v1::BackupState& state) {
  return claim.writer() != 0 && (!absl::c_linear_search(state.writers(), claim.writer()) ||
                                 claim.checkpoints() > state.checkpoints());
}

template <typename Addresses>
bool HasOwnAddress(const Context& context, const Addresses& addresses) {
  return absl::c_any_of(context.options.peers, [&addresses](const PeerSpec& peer) {
    return absl::c_linear_search(addresses, peer.client_address);
  });
}

std::string NameOfClaim(const v1::MetaStateView& meta) {
  return ClaimName(control::HistoryOf(meta).id, meta.backup().token());
}

std::string NameOfCheckpoint(const v1::MetaStateView& meta, uint64_t number) {
  return absl::StrCat(NameOfClaim(meta), "-", absl::Dec(number, absl::kZeroPad20));
}

// Raises the claim's count if the target records a later checkpoint than `meta`. Without the right
// to list, only the writer of the claim is compared.
Task<absl::Status> FindLaterCheckpoint(StoreRef store, v1::MetaStateView meta,
                                       v1::BackupClaim* claim) {
  auto list = store->List(NameOfCheckpoint(meta, meta.backup().checkpoints()));
  const absl::StatusOr<env::ObjectPage> page = co_await list;
  if (absl::IsUnavailable(page.status())) co_return page.status();
  if (!page.ok()) co_return absl::OkStatus();
  for (const auto& object : page->objects) {
    absl::string_view name = object.name;
    uint64_t number = 0;
    if (!absl::ConsumePrefix(&name, NameOfClaim(meta) + "-") || !absl::SimpleAtoi(name, &number)) {
      break;
    }
    claim->set_checkpoints(std::max(claim->checkpoints(), number));
  }
  co_return absl::OkStatus();
}

// A damaged claim counts as none, and is replaced.
Task<absl::StatusOr<v1::BackupClaim>> ReadClaim(StoreRef store, std::string name) {
  auto get = store->Get(std::move(name));
  const absl::StatusOr<std::string> object = co_await get;
  if (!object.ok() && !absl::IsNotFound(object.status()) && !IsDamage(object.status())) {
    co_return object.status();
  }
  const absl::StatusOr<std::string> content = object.ok() ? DecodeObject(*object) : object;
  v1::BackupClaim claim;
  if (!content.ok() || !claim.ParseFromString(*content)) claim.Clear();
  co_return claim;
}

// A database whose addresses the target has never seen is the copy, and has written nothing.
Task<absl::Status> GiveWay(const Context& context, v1::MetaStateView meta, StoreRef store,
                           v1::BackupClaim found) {
  GRAPHDB_COVER("backup.displaced");
  GRAPHDB_CHECK_SIM(IsForeign(found, meta.backup())) << "the database would displace itself";
  const v1::BackupState state = meta.backup();
  if (HasOwnAddress(context, found.addresses()) ||
      HasOwnAddress(context, found.former_addresses())) {
    const v1::BackupNote note = MakeNote(v1::BackupNote::FORKED, control::HistoryOf(meta).id,
                                         Timestamp(state.through().timestamp()));
    auto put = store->Put(NoteNames(note).front(), EncodeObject(""));
    const absl::Status noted = co_await put;
    if (absl::IsUnavailable(noted)) co_return noted;
  }
  const Edit displace = [&state](const v1::MetaStateView&, v1::BackupState* next) {
    if (next->token() == state.token()) next->set_displaced(true);
    return absl::OkStatus();
  };
  GRAPHDB_CO_RETURN_IF_ERROR((co_await Update(context, std::move(meta), displace)).status());
  context.env.log.Log(env::LogLevel::kError, "backup", Displaced(state).message());
  co_return Displaced(state);
}

}  // namespace

bool IsClaimedElsewhere(const Context& context, const v1::BackupClaim& claim) {
  return claim.writer() != 0 && !HasOwnAddress(context, claim.addresses());
}

Task<absl::StatusOr<v1::BackupClaim>> CheckClaim(const Context& context, v1::MetaStateView meta,
                                                 StoreRef store, uint64_t own_writer) {
  if (meta.backup().displaced()) co_return Displaced(meta.backup());
  if (!shard::FeaturesOf(meta).backup_claims) co_return v1::BackupClaim();
  const std::string name = NameOfClaim(meta);
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::BackupClaim found, co_await ReadClaim(store, name));
  if (found.writer() != 0 && found.writer() != own_writer) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await FindLaterCheckpoint(store, meta, &found));
  }
  if (!IsForeign(found, meta.backup()) || GRAPHDB_MUTANT("rule-B12.one-writer")) co_return found;
  // Another leader may have written the claim since `meta` was read.
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await context.MetaState());
  if (NameOfClaim(meta) != name) co_return absl::CancelledError("");
  if (!IsForeign(found, meta.backup())) co_return found;
  co_return co_await GiveWay(context, std::move(meta), store, std::move(found));
}

Claim::Claim(const Context& context)
    : context_(context), writer_(context.env.random.Stream("backup.writer", 0).Next() | 1) {}

absl::Status Claim::AwaitFormerHolder(const v1::BackupState& state, const v1::BackupClaim& found) {
  if (!IsClaimedElsewhere(context_, found) || GRAPHDB_MUTANT("rule-B12.original-goes-first")) {
    waits_since_.reset();
    return absl::OkStatus();
  }
  const Instant now = context_.env.clock.Monotonic();
  if (!waits_since_.has_value()) waits_since_ = now;
  const Duration wait =
      kMovedWaitsFor +
      Duration::Milliseconds(static_cast<int64_t>(state.settings().flush_every_ms()));
  if (now - *waits_since_ >= wait) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("this database has new addresses, so it waits ", wait.milliseconds() / 1000,
                   " s to see whether the one at the old addresses still writes to the target"));
}

Task<absl::StatusOr<StoreRef>> Claim::Open(v1::MetaStateView meta) {
  const std::string token = meta.backup().token();
  GRAPHDB_CO_ASSIGN_OR_RETURN(StoreRef store, OpenStore(context_, meta.backup().settings().url()));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadMarker(store, token));
  if (!shard::FeaturesOf(meta).backup_claims) co_return store;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::BackupClaim found,
                              co_await CheckClaim(context_, meta, store, writer_));
  GRAPHDB_CO_RETURN_IF_ERROR(AwaitFormerHolder(meta.backup(), found));
  found_ = found;
  const Edit enlist = [&](const v1::MetaStateView&, v1::BackupState* state) {
    if (state->token() != token) return absl::CancelledError("");
    auto& writers = *state->mutable_writers();
    if (absl::c_linear_search(writers, writer_)) return absl::OkStatus();
    const bool knew_holder = absl::c_linear_search(writers, found.writer());
    writers.Add(writer_);
    if (writers.size() > kWritersMax) {
      writers.erase(writers.begin() + (writers[0] == found.writer() ? 1 : 0));
    }
    GRAPHDB_CHECK_SIM(!knew_holder || absl::c_linear_search(writers, found.writer()))
        << "the database would take its own claim for a stranger's";
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Update(context_, meta, enlist));
  GRAPHDB_CHECK_SIM(absl::c_linear_search(meta.backup().writers(), writer_))
      << "the process would write before the meta group knows of it";
  if (found.writer() != writer_) co_await Write(store, std::move(meta));
  co_return store;
}

Task<void> Claim::Renew(StoreRef store, v1::MetaStateView meta) {
  const uint64_t number = meta.backup().checkpoints();
  if (number == 0) co_return;
  auto put = store->Put(NameOfCheckpoint(meta, number), EncodeObject(""));
  const absl::Status stored = co_await put;
  if (!stored.ok() || number == 1) co_return;
  auto removed = store->Remove(NameOfCheckpoint(meta, number - 1));
  (void)co_await removed;
}

Task<void> Claim::Write(StoreRef store, v1::MetaStateView meta) {
  if (!absl::c_linear_search(meta.backup().writers(), writer_)) co_return;
  v1::BackupClaim claim;
  claim.set_writer(writer_);
  claim.set_checkpoints(meta.backup().checkpoints());
  for (const NodeId node : AllPeers(context_.options)) {
    claim.add_addresses(context_.options.peers[node.value()].client_address);
  }
  for (const auto* earlier : {&found_.addresses(), &found_.former_addresses()}) {
    for (const std::string& address : *earlier) {
      if (claim.former_addresses_size() < kFormerAddressesMax &&
          !absl::c_linear_search(claim.addresses(), address)) {
        claim.add_former_addresses(address);
      }
    }
  }
  auto put = store->Put(NameOfClaim(meta), EncodeObject(claim.SerializeAsString()));
  (void)co_await put;
}

}  // namespace graphdb::cluster::backup
