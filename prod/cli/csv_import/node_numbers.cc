#include "prod/cli/csv_import/node_numbers.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/coding.h"
#include "core/base/hash128.h"
#include "core/base/status_macros.h"
#include "prod/cli/csv_import/cell.h"
#include "prod/cli/csv_import/scratch.h"

namespace graphdb::cli::csv {
namespace {

constexpr uint32_t kSeveralNodes = UINT32_MAX;
// An id with more zeros after its point is only text.
constexpr size_t kIdZerosMax = 18;
// A key of the sorter is the hash, the use and the position.
constexpr size_t kIdHashBytes = 12;
constexpr size_t kIdKeyBytes = kIdHashBytes + 1 + sizeof(uint64_t);
// The key of a resolved end is its position, the use, the fault and the node.
constexpr size_t kEndKeyBytes = sizeof(uint64_t) + 2 + sizeof(uint32_t);

// The nodes that one text stands for.
struct Candidates {
  NodeNumbers::Fault fault() const {
    if (joined == kSeveralNodes || (joined.has_value() && exact.has_value())) {
      return NodeNumbers::Fault::kAmbiguous;
    }
    const bool found = joined.has_value() || exact.has_value();
    return found ? NodeNumbers::Fault::kNone : NodeNumbers::Fault::kMissing;
  }
  uint32_t number() const { return exact.value_or(joined.value_or(0)); }

  std::optional<uint32_t> exact;
  std::optional<uint32_t> joined;
};

// Chooses the node of one end among what its spellings have found. The written one comes first.
class EndChoice {
 public:
  void Add(bool written, NodeNumbers::Fault fault, uint32_t number) {
    if (settled_ || fault == NodeNumbers::Fault::kMissing) return;
    settled_ = written;
    fault_ = fault_ == NodeNumbers::Fault::kMissing ? fault : NodeNumbers::Fault::kAmbiguous;
    number_ = number;
  }
  bool settled() const { return settled_; }
  NodeNumbers::Fault fault() const { return fault_; }
  uint32_t number() const { return number_; }

 private:
  bool settled_ = false;  // by the written spelling
  NodeNumbers::Fault fault_ = NodeNumbers::Fault::kMissing;
  uint32_t number_ = 0;
};

// Parsing and printing such a text would not change it.
bool IsPlainNumber(absl::string_view text) {
  return !text.empty() && text[0] != '0' &&
         std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

absl::Status DamagedIds() { return absl::DataLossError("a temporary file of ids is damaged"); }

}  // namespace

void NodeNumbers::DeclareSpace(const std::string& name, bool integers) {
  spaces_.try_emplace(name, Space{spaces_.size(), integers});
}

std::optional<NodeNumbers::Space> NodeNumbers::FindSpace(const std::string& name) const {
  const auto found = spaces_.find(name);
  return found == spaces_.end() ? std::nullopt : std::optional(found->second);
}

NodeNumbers::Entry NodeNumbers::EntryOf(const Space& space, Id id, uint32_t number) {
  Hash128 hash{space.number, 0};
  for (const absl::string_view part : id) {
    if (!space.integers || IsPlainNumber(part)) {
      hash = KeyedHash128(hash, part);
      continue;
    }
    v1::Value value;
    const bool integer = ParseCell(part, Type::kInteger, {}, &value).ok();
    hash = KeyedHash128(hash, integer ? absl::AlphaNum(value.int_value()).Piece() : part);
  }
  return {hash.high, static_cast<uint32_t>(hash.low), number};
}

std::vector<NodeNumbers::Entry> NodeNumbers::Respellings(const Space& space, Id id) const {
  std::vector<Entry> entries;
  if (space.integers) return entries;
  for (const size_t zeros : zeros_) {
    const auto differs = [zeros](absl::string_view part) {
      const std::optional<WholeNumber> whole = SplitWholeNumber(part);
      return whole.has_value() && whole->zeros != zeros;
    };
    if (std::none_of(id.begin(), id.end(), differs)) continue;
    std::vector<std::string> texts;
    for (const absl::string_view part : id) {
      const std::optional<WholeNumber> whole = SplitWholeNumber(part);
      texts.emplace_back(whole.has_value() ? absl::string_view(whole->digits) : part);
      if (whole.has_value() && zeros > 0) texts.back().append(".").append(zeros, '0');
    }
    entries.push_back(
        EntryOf(space, std::vector<absl::string_view>(texts.begin(), texts.end()), 0));
  }
  return entries;
}

NodeNumbers::Fault NodeNumbers::AddNode(const Space& space, Id id, uint32_t number) {
  for (const absl::string_view part : id) {
    const std::optional<WholeNumber> whole = SplitWholeNumber(part);
    if (whole.has_value() && whole->zeros <= kIdZerosMax) zeros_.insert(whole->zeros);
  }
  if (sorter_ == nullptr && ids_.size() + concatenations_.size() >= in_memory_max_) Spill();
  const Entry exact = EntryOf(space, id, number);
  if (sorter_ != nullptr) {
    AddToSorter(exact, Use::kId, number);
  } else if (!ids_.insert(exact).second) {
    return Fault::kTaken;
  }
  if (id.size() == 1) return Fault::kNone;
  const std::string text = absl::StrJoin(id, "");
  const Entry joined = EntryOf(space, {text}, number);
  if (sorter_ != nullptr) {
    AddToSorter(joined, Use::kConcatenation, number);
  } else if (const auto [entry, added] = concatenations_.insert(joined); !added) {
    entry->number = kSeveralNodes;
  }
  return Fault::kNone;
}

NodeNumbers::Fault NodeNumbers::AddEnd(const Space& space, Id id) {
  const Entry wanted = EntryOf(space, id, 0);
  const uint64_t position = ends_++;
  if (sorter_ != nullptr) {
    AddToSorter(wanted, Use::kEnd, position);
    for (const Entry& other : Respellings(space, id)) {
      AddToSorter(other, Use::kRespelledEnd, position);
    }
    return Fault::kNone;
  }
  EndChoice choice;
  const auto offer = [&](bool written, const Entry& entry) {
    const auto find = [&entry](const Table& table) {
      const auto found = table.find(entry);
      return found == table.end() ? std::nullopt : std::optional(found->number);
    };
    const Candidates nodes{find(ids_), find(concatenations_)};
    choice.Add(written, nodes.fault(), nodes.number());
  };
  offer(true, wanted);
  if (!choice.settled()) {
    for (const Entry& other : Respellings(space, id)) offer(false, other);
    ++respelled_ends_;
  }
  AppendEnd(choice.number());
  return choice.fault();
}

void NodeNumbers::Spill() {
  sorter_ = NewScratchSorter();
  for (const Entry& entry : ids_) AddToSorter(entry, Use::kId, entry.number);
  for (const Entry& entry : concatenations_) AddToSorter(entry, Use::kConcatenation, entry.number);
  ids_ = Table();
  concatenations_ = Table();
}

void NodeNumbers::AddToSorter(const Entry& entry, Use use, uint64_t position) {
  if (!status_.ok()) return;
  key_.clear();
  PutBig64(&key_, entry.high);
  PutBig32(&key_, entry.low);
  key_.push_back(static_cast<char>(use));
  PutBig64(&key_, position);
  status_ = sorter_->Add(key_, "");
}

void NodeNumbers::AppendEnd(uint32_t number) {
  PutFixed32(&tail_, number);
  if (tail_.size() < in_memory_max_ * sizeof(number)) return;
  if (status_.ok()) status_ = file_.Append(tail_).status();
  file_bytes_ += tail_.size();
  tail_.clear();
}

absl::StatusOr<NodeNumbers::LateFault> NodeNumbers::Join(env::Sorter* resolved) {
  GRAPHDB_RETURN_IF_ERROR(sorter_->Finish());
  LateFault first;
  std::string hash;
  Candidates nodes;
  while (sorter_->Valid()) {
    const absl::string_view key = sorter_->key();
    if (key.size() != kIdKeyBytes) return DamagedIds();
    if (key.substr(0, kIdHashBytes) != hash) {
      hash.assign(key.data(), kIdHashBytes);
      nodes = {};
    }
    const auto use = static_cast<Use>(key[kIdHashBytes]);
    const uint64_t position = LoadBig64(key.data() + kIdHashBytes + 1);
    if (use == Use::kId) {
      const bool earliest = first.fault == Fault::kNone || position < first.position;
      if (nodes.exact.has_value() && earliest) first = {Fault::kTaken, position};
      nodes.exact = static_cast<uint32_t>(position);
    } else if (use == Use::kConcatenation) {
      nodes.joined = nodes.joined.has_value() ? kSeveralNodes : static_cast<uint32_t>(position);
    } else if (nodes.fault() != Fault::kMissing) {
      key_.clear();
      PutBig64(&key_, position);
      key_.push_back(static_cast<char>(use));
      key_.push_back(static_cast<char>(nodes.fault()));
      PutFixed32(&key_, nodes.number());
      GRAPHDB_RETURN_IF_ERROR(resolved->Add(key_, ""));
    }
    GRAPHDB_RETURN_IF_ERROR(sorter_->Next());
  }
  return first;
}

absl::StatusOr<NodeNumbers::LateFault> NodeNumbers::ChooseEnds(env::Sorter* resolved) {
  GRAPHDB_RETURN_IF_ERROR(resolved->Finish());
  for (uint64_t position = 0; position < ends_; ++position) {
    EndChoice choice;
    while (resolved->Valid()) {
      const absl::string_view key = resolved->key();
      if (key.size() != kEndKeyBytes) return DamagedIds();
      if (LoadBig64(key.data()) != position) break;
      const char* const found = key.data() + sizeof(position);
      choice.Add(static_cast<Use>(found[0]) == Use::kEnd, static_cast<Fault>(found[1]),
                 LoadFixed32(found + 2));
      GRAPHDB_RETURN_IF_ERROR(resolved->Next());
    }
    if (choice.fault() != Fault::kNone) return LateFault{choice.fault(), position};
    if (!choice.settled()) ++respelled_ends_;
    AppendEnd(choice.number());
  }
  GRAPHDB_RETURN_IF_ERROR(status_);
  return LateFault();
}

absl::StatusOr<NodeNumbers::LateFault> NodeNumbers::Finish() {
  ids_ = Table();
  concatenations_ = Table();
  GRAPHDB_RETURN_IF_ERROR(status_);
  if (sorter_ == nullptr) return LateFault();
  const std::unique_ptr<env::Sorter> resolved = NewScratchSorter();
  GRAPHDB_ASSIGN_OR_RETURN(const LateFault first, Join(resolved.get()));
  if (first.fault != Fault::kNone) return first;
  return ChooseEnds(resolved.get());
}

absl::StatusOr<std::vector<uint32_t>> NodeNumbers::Ends(uint64_t first, size_t count) {
  const uint64_t begin = first * sizeof(uint32_t);
  const uint64_t end = begin + count * sizeof(uint32_t);
  std::string bytes;
  if (begin < file_bytes_) {
    GRAPHDB_ASSIGN_OR_RETURN(bytes, file_.Read(begin, std::min(end, file_bytes_) - begin));
  }
  if (end > file_bytes_) {
    const uint64_t from = std::max(begin, file_bytes_);
    bytes.append(tail_, from - file_bytes_, end - from);
  }
  std::vector<uint32_t> numbers(count);
  for (size_t i = 0; i < count; ++i) numbers[i] = LoadFixed32(&bytes[i * sizeof(uint32_t)]);
  return numbers;
}

}  // namespace graphdb::cli::csv
