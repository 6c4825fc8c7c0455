#include "core/snapshot/verify.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/lookup_map.h"
#include "core/base/status_macros.h"
#include "core/storage/slots.h"

namespace graphdb::snapshot {
namespace {

constexpr uint64_t kPieceBytes = 1u << 20;
constexpr uint64_t kIdsPerWord = 64;
constexpr size_t kParts = 512;
constexpr size_t kChunkBytes = 48u << 10;
// Relationship ids are usually scattered, and in a large table each would miss the processor's
// cache. Dividing them first is faster, because the table of a part is small.
constexpr size_t kFirstRelationshipWordsMax = 4096;

// A set of ids that stops taking new words when it has `words_max` of them.
class IdSet {
 public:
  enum class Added { kYes, kAlready, kNoRoom };

  explicit IdSet(size_t words_max) : words_max_(words_max) {}

  Added Add(uint64_t id) {
    uint64_t* const word =
        words_.size() < words_max_ ? &words_[id / kIdsPerWord] : words_.Find(id / kIdsPerWord);
    if (word == nullptr) return Added::kNoRoom;
    if ((*word & Bit(id)) != 0) return Added::kAlready;
    *word |= Bit(id);
    return Added::kYes;
  }
  bool Contains(uint64_t id) const {
    const uint64_t* const word = words_.Find(id / kIdsPerWord);
    return word != nullptr && (*word & Bit(id)) != 0;
  }
  void Release() { words_ = {}; }

 private:
  static uint64_t Bit(uint64_t id) { return uint64_t{1} << (id % kIdsPerWord); }

  const size_t words_max_;
  LookupMap<uint64_t, uint64_t> words_;
};

// One appearance of an id in the file.
struct IdUse {
  enum class Kind : uint8_t { kNode, kRelationship, kEnd };
  Kind kind = Kind::kNode;
  uint64_t id = 0;
  uint64_t line = 0;
  uint64_t relationship = 0;  // of kEnd
};

void Encode(const IdUse& use, std::string* out) {
  out->push_back(static_cast<char>(use.kind));
  PutFixed64(out, use.id);
  PutVarint64(out, use.line);
  if (use.kind == IdUse::Kind::kEnd) PutFixed64(out, use.relationship);
}

bool Decode(ByteReader* in, IdUse* use) {
  uint8_t kind = 0;
  if (!in->Fixed8(&kind) || !in->Fixed64(&use->id) || !in->Varint64(&use->line)) return false;
  use->kind = static_cast<IdUse::Kind>(kind);
  return use->kind != IdUse::Kind::kEnd || in->Fixed64(&use->relationship);
}

}  // namespace

// Settles each use in memory if it can, and otherwise defers it to the part of its id. A part keeps
// the order of the file, so its nodes come before the ends that refer to them.
class ReferenceCheck::Ids {
 public:
  Ids(env::ScratchFile* scratch, size_t words_max, uint64_t level)
      : scratch_(scratch),
        words_max_(words_max),
        level_(level),
        nodes_(words_max),
        relationships_(level == 0 ? std::min(words_max, kFirstRelationshipWordsMax) : words_max) {}

  absl::Status Add(const IdUse& use) {
    if (use.kind == IdUse::Kind::kNode) {
      if (nodes_.Add(use.id) != IdSet::Added::kNoRoom) return absl::OkStatus();
      nodes_deferred_ = true;
    } else if (use.kind == IdUse::Kind::kEnd) {
      if (nodes_.Contains(use.id)) return absl::OkStatus();
      if (!nodes_deferred_) {
        return Fault(use, absl::StrCat("relationship ", use.relationship, " is attached to node ",
                                       use.id, "; expected a node that the file holds"));
      }
    } else {
      const IdSet::Added added = relationships_.Add(use.id);
      if (added == IdSet::Added::kYes) return absl::OkStatus();
      if (added == IdSet::Added::kAlready) {
        return Fault(
            use, absl::StrCat("relationship ", use.id, " is there twice; expected each id once"));
      }
    }
    return Defer(use);
  }

  // The recursion ends because each level settles at least one word and divides the rest anew.
  absl::Status Finish() {
    nodes_.Release();
    relationships_.Release();
    for (const Part& part : std::exchange(parts_, {})) {
      Ids ids(scratch_, words_max_, level_ + 1);
      for (const auto& [offset, bytes] : part.chunks) {
        GRAPHDB_ASSIGN_OR_RETURN(const std::string chunk, scratch_->Read(offset, bytes));
        GRAPHDB_RETURN_IF_ERROR(ids.AddEncoded(chunk));
      }
      GRAPHDB_RETURN_IF_ERROR(ids.AddEncoded(part.tail));
      GRAPHDB_RETURN_IF_ERROR(ids.Finish());
    }
    return absl::OkStatus();
  }

 private:
  struct Part {
    std::vector<std::pair<uint64_t, uint64_t>> chunks;  // offset and size in the scratch file
    std::string tail;
  };

  // The reader names the line of a record that it is delivering; a deferred use names its own.
  absl::Status Fault(const IdUse& use, const std::string& message) const {
    return absl::DataLossError(level_ == 0 ? message
                                           : absl::StrCat("line ", use.line, ": ", message));
  }

  absl::Status Defer(const IdUse& use) {
    parts_.resize(kParts);
    Part& part = parts_[storage::MixId(storage::MixId(use.id / kIdsPerWord) + level_) % kParts];
    Encode(use, &part.tail);
    if (part.tail.size() + sizeof(IdUse) < kChunkBytes) return absl::OkStatus();
    GRAPHDB_ASSIGN_OR_RETURN(const uint64_t offset, scratch_->Append(part.tail));
    part.chunks.emplace_back(offset, part.tail.size());
    part.tail.clear();
    return absl::OkStatus();
  }

  absl::Status AddEncoded(absl::string_view bytes) {
    for (ByteReader in(bytes); !in.empty();) {
      IdUse use;
      if (!Decode(&in, &use)) return absl::UnavailableError("the scratch file is damaged");
      GRAPHDB_RETURN_IF_ERROR(Add(use));
    }
    return absl::OkStatus();
  }

  env::ScratchFile* const scratch_;
  const size_t words_max_;
  const uint64_t level_;
  IdSet nodes_;
  IdSet relationships_;
  bool nodes_deferred_ = false;
  std::vector<Part> parts_;  // empty until a use is deferred
};

ReferenceCheck::ReferenceCheck(env::ScratchFile* scratch, SnapshotSink* next, size_t id_words_max)
    : next_(next), ids_(std::make_unique<Ids>(scratch, id_words_max, 0)) {
  GRAPHDB_CHECK(id_words_max >= 1);
}

ReferenceCheck::~ReferenceCheck() = default;

absl::Status ReferenceCheck::OnHeader(const SnapshotHeader& header) {
  if (header.delta) ids_.reset();
  return next_ == nullptr ? absl::OkStatus() : next_->OnHeader(header);
}

absl::Status ReferenceCheck::OnRecord(const SnapshotRecord& record) {
  if (ids_ != nullptr) {
    const ElementKey key = SplitElementKey(record.key);
    if (key.is_node) {
      GRAPHDB_RETURN_IF_ERROR(ids_->Add({IdUse::Kind::kNode, key.id, record.line}));
    } else {
      if (std::exchange(last_start_, key.start) != key.start) {
        GRAPHDB_RETURN_IF_ERROR(ids_->Add({IdUse::Kind::kEnd, key.start, record.line, key.id}));
      }
      GRAPHDB_RETURN_IF_ERROR(ids_->Add({IdUse::Kind::kEnd, key.end, record.line, key.id}));
      GRAPHDB_RETURN_IF_ERROR(ids_->Add({IdUse::Kind::kRelationship, key.id, record.line}));
    }
  }
  return next_ == nullptr ? absl::OkStatus() : next_->OnRecord(record);
}

absl::Status ReferenceCheck::OnEnd(const SnapshotSummary& summary) {
  if (ids_ != nullptr) GRAPHDB_RETURN_IF_ERROR(ids_->Finish());
  return next_ == nullptr ? absl::OkStatus() : next_->OnEnd(summary);
}

absl::StatusOr<SnapshotSummary> VerifySnapshot(const ReadPiece& read, size_t id_words_max,
                                               env::ScratchFile* scratch) {
  env::MemoryScratchFile memory;
  ReferenceCheck check(scratch != nullptr ? scratch : &memory, nullptr, id_words_max);
  SnapshotReader reader(&check);
  for (uint64_t offset = 0;;) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string piece, read(offset, kPieceBytes));
    if (piece.empty()) return reader.Finish();
    GRAPHDB_RETURN_IF_ERROR(reader.Feed(piece));
    offset += piece.size();
  }
}

}  // namespace graphdb::snapshot
