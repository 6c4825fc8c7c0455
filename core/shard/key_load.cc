#include "core/shard/key_load.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/applier.h"
#include "core/shard/cluster_version.h"
#include "core/shard/garbage_queue.h"
#include "core/shard/import_target.h"
#include "core/shard/live_side.h"
#include "core/shard/stored_key_sets.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {
namespace {

// A staged piece is the timestamp, the keys, and the checksum of both.
constexpr size_t kKeyPieceFrameBytes = sizeof(uint64_t) + sizeof(uint32_t);
constexpr size_t kKeysBetweenPauses = 256;

std::string KeyPieceKey(ShardId shard, uint64_t generation, uint32_t piece) {
  std::string key = storage::ShardKey(storage::Tag::kShardMeta, shard, "keys/");
  PutBig64(&key, generation);
  PutBig32(&key, piece);
  return key;
}

// The key and the value of a version in the engine, in buffers that serve one key after another.
class KeyVersion {
 public:
  KeyVersion(uint64_t generation, Timestamp ts)
      : key_(storage::VersionedKey(storage::UniqueKey(Hash128(), generation), ts)),
        value_(storage::VersionValue(EncodeHolder(ElementId()))) {}

  // Takes the first key off `packed`.
  void Take(absl::string_view* packed) {
    packed->copy(&key_[storage::kKeyHeadBytes], kKeyPositionBytes);
    packed->copy(&value_[1], sizeof(uint64_t), kKeyPositionBytes);
    packed->remove_prefix(kPackedKeyBytes);
  }
  const std::string& key() const { return key_; }
  const std::string& value() const { return value_; }

 private:
  std::string key_;
  std::string value_;
};

bool AreWellFormed(const v1::AddKeys& add, const storage::SlotSet& slots) {
  if (add.keys().size() % kPackedKeyBytes != 0 || add.timestamp() == 0) return false;
  absl::string_view last = add.after();
  for (size_t at = 0; at < add.keys().size(); at += kPackedKeyBytes) {
    const absl::string_view position(add.keys().data() + at, kKeyPositionBytes);
    ByteReader in(position);
    uint16_t slot = 0;
    uint64_t hash = 0;
    if (!in.Big16(&slot) || !in.Big64(&hash) || storage::SlotOfRaw(hash) != Slot(slot) ||
        !slots.Contains(Slot(slot)) || position <= std::exchange(last, position)) {
      return false;
    }
  }
  return true;
}

bool TakesKeys(const v1::ShardStateRecord& state, uint64_t generation) {
  return FeaturesOf(state).whole_builds && ServesClients(state) && !BlocksWrites(state.import()) &&
         !state.write_fence().enabled() &&
         absl::c_linear_search(state.indexes().key_generations(), generation);
}

void OpenIfSealed(v1::KeyLoad* load) {
  if (!load->sealed() || load->open_end() > load->first_piece()) return;
  load->set_open_end(load->next_piece());
  load->clear_sealed();
}

void DeletePieces(ShardId shard, uint32_t end, v1::KeyLoad* load, env::KvBatch* batch) {
  for (uint32_t piece = load->first_piece(); piece < end; ++piece) {
    batch->Delete(KeyPieceKey(shard, load->generation(), piece));
  }
  load->set_first_piece(end);
}

bool HasOpenRun(const v1::KeyLoad& load) { return load.open_end() > load.first_piece(); }

}  // namespace

void AppendPackedKey(const Hash128& hash, ElementId holder, std::string* packed) {
  char bytes[kPackedKeyBytes];
  char* at = StoreBig(bytes, storage::SlotOfRaw(hash.high).value());
  for (const uint64_t number : {hash.high, hash.low, holder.value()}) at = StoreBig(at, number);
  packed->append(bytes, sizeof(bytes));
}

const v1::KeyLoad* FindKeyLoad(const KeyLoads& loads, uint64_t generation) {
  const auto found = absl::c_find_if(
      loads, [&](const v1::KeyLoad& one) { return one.generation() == generation; });
  return found == loads.end() ? nullptr : &*found;
}

const v1::KeyLoad* FindOpenKeyRun(const v1::IndexState& state) {
  const auto found = absl::c_find_if(state.key_loads(), HasOpenRun);
  return found == state.key_loads().end() ? nullptr : &*found;
}

absl::Status BeginKeyLoads(const env::KvReader& reader, ShardId shard,
                           v1::ShardStateRecord* state) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto sets, StoredKeySets::Load(reader, shard, *state));
  if (sets.AnyIsBeingBuilt() && !GRAPHDB_MUTANT("rule-X7.walks-after-two-builds")) {
    ScheduleWalk(/*elements=*/false, state);
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> ApplyAddKeys(const env::KvReader& reader, ShardId shard,
                                  const v1::AddKeys& add, v1::ShardStateRecord* state,
                                  env::KvBatch* batch) {
  if (!TakesKeys(*state, add.generation()) || !AreWellFormed(add, SlotsOf(*state))) return false;
  KeyLoads& loads = *state->mutable_indexes()->mutable_key_loads();
  auto load = absl::c_find_if(
      loads, [&](const v1::KeyLoad& one) { return one.generation() == add.generation(); });
  if (load == loads.end()) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto sets, StoredKeySets::Load(reader, shard, *state));
    if (!sets.IsBeingBuilt(add.generation()) || !add.after().empty()) return false;
    loads.Add()->set_generation(add.generation());
    load = std::prev(loads.end());
  }
  if (load->ended() || load->last() != add.after()) {
    GRAPHDB_COVER("shard.keys_came_late");
    return false;
  }
  absl::string_view keys = add.keys();
  if (!keys.empty()) load->set_last(&keys[keys.size() - kPackedKeyBytes], kKeyPositionBytes);
  if (add.direct()) {
    for (KeyVersion version(add.generation(), Timestamp(add.timestamp())); !keys.empty();) {
      version.Take(&keys);
      batch->Put(version.key(), version.value());
    }
  } else if (!keys.empty()) {
    std::string piece;
    piece.reserve(keys.size() + kKeyPieceFrameBytes);
    PutFixed64(&piece, add.timestamp());
    absl::StrAppend(&piece, keys);
    PutFixed32(&piece, Crc32c(piece));
    batch->Put(KeyPieceKey(shard, add.generation(), load->next_piece()), std::move(piece));
    load->set_next_piece(load->next_piece() + 1);
  }
  load->set_ended(add.ends_set());
  load->set_sealed(load->sealed() || add.ends_run() || add.ends_set());
  OpenIfSealed(&*load);
  return true;
}

void EndKeyRun(ShardId shard, v1::IndexState* state, env::KvBatch* batch) {
  GRAPHDB_COVER("shard.key_run_ingested");
  KeyLoads& loads = *state->mutable_key_loads();
  const auto load = absl::c_find_if(loads, HasOpenRun);
  GRAPHDB_CHECK(load != loads.end() && load->open_end() <= load->next_piece());
  DeletePieces(shard, load->open_end(), &*load, batch);
  OpenIfSealed(&*load);
}

void DropEndedKeyLoads(ShardId shard, const v1::Schema* schema, v1::ShardStateRecord* record,
                       env::KvBatch* batch) {
  if (record->indexes().key_loads().empty()) return;
  v1::IndexState* const state = record->mutable_indexes();
  KeyLoads kept;
  for (v1::KeyLoad& load : *state->mutable_key_loads()) {
    const auto is_being_built = [&load](const v1::KeySet& set) {
      return set.generation() == load.generation() && set.complete_from() == 0;
    };
    if (absl::c_linear_search(state->key_generations(), load.generation()) &&
        (schema == nullptr || absl::c_any_of(schema->key_sets(), is_being_built))) {
      kept.Add(std::move(load));
    } else if (!GRAPHDB_MUTANT("rule-X7.drops-staged-keys")) {
      DeletePieces(shard, load.next_piece(), &load, batch);
    }
  }
  state->mutable_key_loads()->Swap(&kept);
}

KeyRunWriter::KeyRunWriter(ShardId shard, v1::KeyLoad load, std::unique_ptr<env::KvReader> snapshot,
                           std::unique_ptr<env::SortedLoad> out)
    : shard_(shard),
      load_(std::move(load)),
      snapshot_(std::move(snapshot)),
      out_(std::move(out)),
      next_piece_(load_.first_piece()) {}

absl::Status KeyRunWriter::ReadPiece() {
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<std::string> stored,
                           snapshot_->Get(KeyPieceKey(shard_, load_.generation(), next_piece_++)));
  piece_ = std::move(stored).value_or("");
  const absl::string_view checked(piece_.data(),
                                  piece_.size() - std::min(piece_.size(), sizeof(uint32_t)));
  if (piece_.size() % kPackedKeyBytes != kKeyPieceFrameBytes ||
      Crc32c(checked) != LoadFixed32(checked.data() + checked.size())) {
    return absl::DataLossError(
        "storage.data_dir: a staged piece of unique keys is missing or fails its checksum");
  }
  ts_ = Timestamp(LoadFixed64(piece_.data()));
  unwritten_ = checked.substr(sizeof(uint64_t));
  return absl::OkStatus();
}

absl::StatusOr<bool> KeyRunWriter::Continue(absl::FunctionRef<bool()> should_pause) {
  do {
    if (unwritten_.empty() && next_piece_ == load_.open_end()) {
      GRAPHDB_RETURN_IF_ERROR(out_->EndRun());
      return true;
    }
    if (unwritten_.empty()) GRAPHDB_RETURN_IF_ERROR(ReadPiece());
    KeyVersion version(load_.generation(), ts_);
    for (size_t left = kKeysBetweenPauses; left > 0 && !unwritten_.empty(); --left) {
      version.Take(&unwritten_);
      GRAPHDB_RETURN_IF_ERROR(out_->Add(version.key(), version.value()));
    }
  } while (!should_pause());
  return false;
}

}  // namespace graphdb::shard
