#include "prod/cli/csv_import/node_numbers.h"

#include <algorithm>
#include <tuple>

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
// A key of the sorter is the hash, the use and the position.
constexpr size_t kIdHashBytes = 12;
constexpr size_t kIdKeyBytes = kIdHashBytes + 1 + sizeof(uint64_t);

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

// Nodes are read before ends.
void KeepFirst(const NodeNumbers::LateFault& found, NodeNumbers::LateFault* first) {
  const auto order = [](const NodeNumbers::LateFault& one) {
    return std::tuple(one.fault == NodeNumbers::Fault::kNone,
                      one.fault != NodeNumbers::Fault::kTaken, one.position);
  };
  if (order(found) < order(*first)) *first = found;
}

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

NodeNumbers::Fault NodeNumbers::AddNode(const Space& space, Id id, uint32_t number) {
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
    return Fault::kNone;
  }
  const auto find = [&wanted](const Table& table) {
    const auto found = table.find(wanted);
    return found == table.end() ? std::nullopt : std::optional(found->number);
  };
  const Candidates nodes{find(ids_), find(concatenations_)};
  AppendEnd(nodes.number());
  return nodes.fault();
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
      if (nodes.exact.has_value()) KeepFirst({Fault::kTaken, position}, &first);
      nodes.exact = static_cast<uint32_t>(position);
    } else if (use == Use::kConcatenation) {
      nodes.joined = nodes.joined.has_value() ? kSeveralNodes : static_cast<uint32_t>(position);
    } else {
      KeepFirst({nodes.fault(), position}, &first);
      key_.clear();
      PutBig64(&key_, position);
      PutFixed32(&key_, nodes.number());
      GRAPHDB_RETURN_IF_ERROR(resolved->Add(key_, ""));
    }
    GRAPHDB_RETURN_IF_ERROR(sorter_->Next());
  }
  return first;
}

absl::StatusOr<NodeNumbers::LateFault> NodeNumbers::Finish() {
  ids_ = Table();
  concatenations_ = Table();
  GRAPHDB_RETURN_IF_ERROR(status_);
  if (sorter_ == nullptr) return LateFault();
  const std::unique_ptr<env::Sorter> resolved = NewScratchSorter();
  GRAPHDB_ASSIGN_OR_RETURN(const LateFault first, Join(resolved.get()));
  if (first.fault != Fault::kNone) return first;
  GRAPHDB_RETURN_IF_ERROR(resolved->Finish());
  for (uint64_t wanted = 0; wanted < ends_; ++wanted) {
    ByteReader entry(resolved->Valid() ? resolved->key() : "");
    uint64_t position = 0;
    uint32_t number = 0;
    if (!entry.Big64(&position) || position != wanted || !entry.Fixed32(&number)) {
      return DamagedIds();
    }
    AppendEnd(number);
    GRAPHDB_RETURN_IF_ERROR(resolved->Next());
  }
  GRAPHDB_RETURN_IF_ERROR(status_);
  return first;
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
