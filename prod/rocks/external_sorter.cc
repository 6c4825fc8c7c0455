#include "prod/rocks/external_sorter.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <span>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "prod/rocks/entry_sort.h"

namespace graphdb::prod {
namespace {

using sorting::EntryBytes;
using sorting::EntryRef;
using sorting::KeyOf;
using sorting::kHeadBytes;
using sorting::ValueOf;

constexpr size_t kWriteBytes = size_t{256} << 10;
constexpr size_t kRunsPerDoubling = 8;
constexpr size_t kSpareEntriesDivisor = 8;
// A buffer is far larger than the processor's cache, so the loops over it fetch ahead.
constexpr ptrdiff_t kPrefetchBytes = 2048;
constexpr size_t kPrefetchEntries = 16;
constexpr ptrdiff_t kUsualEntryBytes = 56;

constexpr auto kIsLater = [](const auto* a, const auto* b) { return b->IsBefore(*a); };

// Restores a heap whose first element has changed. Unlike std::pop_heap with std::push_heap, it
// stops at once if that element is still the first, as it is while one run supplies many keys.
template <typename T, typename Less>
void SiftDown(std::vector<T>& heap, const Less& less) {
  for (size_t at = 0, child = 1; child < heap.size(); at = child, child = 2 * at + 1) {
    if (child + 1 < heap.size() && less(heap[child], heap[child + 1])) ++child;
    if (!less(heap[at], heap[child])) return;
    std::swap(heap[at], heap[child]);
  }
}

absl::Status IoError(absl::string_view action, const std::string& file, int error) {
  const std::string text =
      absl::StrCat("cannot ", action, " ", file, ": ", std::generic_category().message(error));
  const bool full = error == ENOSPC || error == EDQUOT;
  return full ? absl::ResourceExhaustedError(text) : absl::UnavailableError(text);
}

}  // namespace

struct ExternalSorter::Buffer {
  // Forgets the entries.
  void Reserve(size_t bytes) {
    size = count = 0;
    if (bytes <= capacity) return;
    entries.reset();
    entries = std::make_unique_for_overwrite<char[]>(bytes);
    capacity = bytes;
  }

  std::unique_ptr<char[]> entries;
  size_t capacity = 0;
  size_t size = 0;
  size_t count = 0;
};

// What the second thread needs to write a run.
struct ExternalSorter::Workspace {
  std::vector<EntryRef> order;
  std::vector<EntryRef> scratch;
  std::string out = std::string(kWriteBytes, '\0');
};

// Reads the entries of one run from an offset on.
class ExternalSorter::RunReader {
 public:
  RunReader(const ExternalSorter& sorter, uint64_t begin, uint64_t end)
      : sorter_(sorter), offset_(begin), end_(end) {}

  // Moves to the first or next entry. False at the end of the run or after an error.
  bool Next() {
    if (current_.entry != nullptr) at_ += EntryBytes(current_.entry);
    if (at_ == buffer_.size() && offset_ == end_) return false;
    if (!Need(kHeadBytes) || !Need(EntryBytes(buffer_.data() + at_))) return false;
    current_ = EntryRef::Of(buffer_.data() + at_);
    further_ = EntryRef::Of(current_.entry, sorting::kPrefixBytes);
    return true;
  }
  // Index entries begin alike, so the first 32 bytes of the keys are compared as numbers.
  bool IsBefore(const RunReader& other) const {
    if (current_.high != other.current_.high) return current_.high < other.current_.high;
    if (current_.low != other.current_.low) return current_.low < other.current_.low;
    return further_ < other.further_;
  }
  const EntryRef& current() const { return current_; }
  const absl::Status& status() const { return status_; }

 private:
  bool Need(size_t bytes) { return buffer_.size() - at_ >= bytes || Fill(bytes); }

  bool Fill(size_t bytes) {
    buffer_.erase(0, std::exchange(at_, 0));
    const size_t kept = buffer_.size();
    GRAPHDB_CHECK(bytes - kept <= end_ - offset_) << "an entry reaches beyond its run";
    const uint64_t until = std::min(end_, sorter_.written_.RoundUp(offset_ + bytes - kept));
    buffer_.resize(kept + (until - offset_));
    const absl::Status read = sorter_.written_.Read(
        sorter_.descriptor_, std::exchange(offset_, until), std::span(buffer_).subspan(kept));
    if (read.ok()) return true;
    status_ = {read.code(), absl::StrCat("cannot read ", sorter_.file_, ": ", read.message())};
    return false;
  }

  const ExternalSorter& sorter_;
  uint64_t offset_;
  const uint64_t end_;
  std::string buffer_;
  size_t at_ = 0;
  EntryRef current_;
  EntryRef further_;
  absl::Status status_;
};

absl::StatusOr<std::unique_ptr<ExternalSorter>> ExternalSorter::Create(const std::string& file,
                                                                       const Limits& limits) {
  const int descriptor = open(file.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (descriptor < 0) return IoError("create", file, errno);
  std::unique_ptr<ExternalSorter> sorter(new ExternalSorter(file, descriptor, limits));
  if (unlink(file.c_str()) != 0) return IoError("unlink", file, errno);
  return sorter;
}

ExternalSorter::ExternalSorter(std::string file, int descriptor, const Limits& limits)
    : file_(std::move(file)),
      descriptor_(descriptor),
      limits_(limits),
      run_bytes_(limits.first_run_bytes),
      filling_(std::make_unique<Buffer>()),
      writing_(std::make_unique<Buffer>()),
      workspace_(std::make_unique<Workspace>()),
      written_(limits.read_buffer_bytes) {}

ExternalSorter::~ExternalSorter() {
  AwaitRun().IgnoreError();
  close(descriptor_);
}

absl::Status ExternalSorter::Add(absl::string_view key, absl::string_view value) {
  const size_t bytes = kHeadBytes + key.size() + value.size();
  if (filling_->size + bytes > filling_->capacity) {
    GRAPHDB_RETURN_IF_ERROR(StartRun());
    filling_->Reserve(std::max(run_bytes_, bytes));
  }
  char* const entry = filling_->entries.get() + filling_->size;
  StoreFixed64(entry, uint64_t{value.size()} << 32 | key.size());
  std::ranges::copy(value, std::ranges::copy(key, entry + kHeadBytes).out);
  filling_->size += bytes;
  ++filling_->count;
  return absl::OkStatus();
}

absl::Status ExternalSorter::StartRun() {
  GRAPHDB_RETURN_IF_ERROR(AwaitRun());
  if (filling_->size == 0) return absl::OkStatus();
  if ((runs_.size() + 1) % kRunsPerDoubling == 0) {
    run_bytes_ = std::min(2 * run_bytes_, limits_.run_bytes_max);
  }
  std::swap(filling_, writing_);
  filling_->Reserve(0);
  writer_ = std::async(std::launch::async, [this] { return WriteRun(writing_.get()); });
  return absl::OkStatus();
}

absl::Status ExternalSorter::AwaitRun() {
  return writer_.valid() ? writer_.get() : absl::OkStatus();
}

absl::Status ExternalSorter::Finish() {
  GRAPHDB_RETURN_IF_ERROR(StartRun());
  GRAPHDB_RETURN_IF_ERROR(AwaitRun());
  filling_.reset();
  writing_.reset();
  workspace_.reset();
  return absl::OkStatus();
}

absl::Status ExternalSorter::WriteRun(Buffer* buffer) {
  std::vector<EntryRef>& order = workspace_->order;
  if (order.capacity() < buffer->count) {
    // With some room, because the next run of the same size may have a few more entries.
    for (std::vector<EntryRef>* const refs : {&order, &workspace_->scratch}) {
      *refs = std::vector<EntryRef>();
      refs->reserve(buffer->count + buffer->count / kSpareEntriesDivisor);
    }
  }
  order.clear();
  const char* const end = buffer->entries.get() + buffer->size;
  for (const char* entry = buffer->entries.get(); entry < end; entry += EntryBytes(entry)) {
    __builtin_prefetch(entry + std::min(kPrefetchBytes, end - entry));
    order.push_back(EntryRef::Of(entry));
  }
  workspace_->scratch.resize(order.size());
  sorting::SortEntries(order, workspace_->scratch);
  Run run;
  char* const out = workspace_->out.data();
  size_t used = 0;  // of `out`
  for (size_t i = 0; i < order.size(); ++i) {
    const char* const ahead = order[std::min(i + kPrefetchEntries, order.size() - 1)].entry;
    __builtin_prefetch(ahead);
    __builtin_prefetch(ahead + std::min(kUsualEntryBytes, end - ahead));
    const EntryRef& ref = order[i];
    const uint64_t offset = written_.size() + used;
    if (run.index.empty() || offset - run.index.back().offset >= limits_.index_step_bytes) {
      run.index.push_back({std::string(KeyOf(ref.entry)), offset});
    }
    const size_t bytes = EntryBytes(ref.entry);
    if (used + bytes > kWriteBytes) GRAPHDB_RETURN_IF_ERROR(Append({out, std::exchange(used, 0)}));
    if (bytes > kWriteBytes) {
      GRAPHDB_RETURN_IF_ERROR(Append({ref.entry, bytes}));
    } else {
      std::memcpy(out + std::exchange(used, used + bytes), ref.entry, bytes);
    }
  }
  GRAPHDB_RETURN_IF_ERROR(Append({out, used}));
  run.end = written_.size();
  runs_.push_back(std::move(run));
  return absl::OkStatus();
}

absl::Status ExternalSorter::Append(absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = write(descriptor_, bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return IoError("write", file_, errno);
    written_.Add(bytes.substr(0, static_cast<size_t>(n)));
    bytes.remove_prefix(static_cast<size_t>(n));
  }
  return absl::OkStatus();
}

std::vector<std::string> ExternalSorter::SplitKeys(size_t parts) const {
  std::vector<absl::string_view> sample;
  for (const Run& run : runs_) {
    for (const IndexEntry& entry : run.index) sample.emplace_back(entry.key);
  }
  std::sort(sample.begin(), sample.end());
  std::vector<std::string> keys;
  for (size_t part = 1; part < parts && !sample.empty(); ++part) {
    const absl::string_view key = sample[part * sample.size() / parts];
    if (key != (keys.empty() ? sample.front() : keys.back())) keys.emplace_back(key);
  }
  return keys;
}

absl::Status ExternalSorter::Merge(absl::string_view lower, const std::optional<std::string>& upper,
                                   Visit visit) const {
  Cursor cursor(*this);
  GRAPHDB_RETURN_IF_ERROR(cursor.Begin(lower));
  while (cursor.Valid() && (!upper.has_value() || cursor.key() < *upper)) {
    GRAPHDB_RETURN_IF_ERROR(visit(cursor.key(), cursor.value()));
    GRAPHDB_RETURN_IF_ERROR(cursor.Next());
  }
  return absl::OkStatus();
}

ExternalSorter::Cursor::Cursor(const ExternalSorter& sorter) : sorter_(sorter) {}

ExternalSorter::Cursor::~Cursor() = default;

absl::Status ExternalSorter::Cursor::Begin(absl::string_view lower) {
  readers_.reserve(sorter_.runs_.size());
  for (const Run& run : sorter_.runs_) {
    auto from = std::partition_point(run.index.begin(), run.index.end(),
                                     [lower](const IndexEntry& e) { return e.key < lower; });
    if (from != run.index.begin()) --from;
    RunReader& reader = readers_.emplace_back(sorter_, from->offset, run.end);
    bool more = reader.Next();
    while (more && KeyOf(reader.current().entry) < lower) more = reader.Next();
    GRAPHDB_RETURN_IF_ERROR(reader.status());
    if (more) heap_.push_back(&reader);
  }
  std::make_heap(heap_.begin(), heap_.end(), kIsLater);
  return absl::OkStatus();
}

absl::string_view ExternalSorter::Cursor::key() const {
  return KeyOf(heap_.front()->current().entry);
}

absl::string_view ExternalSorter::Cursor::value() const {
  return ValueOf(heap_.front()->current().entry);
}

absl::Status ExternalSorter::Cursor::Next() {
  last_key_.assign(key().data(), key().size());
  while (Valid() && key() == last_key_) {
    if (!heap_.front()->Next()) {
      GRAPHDB_RETURN_IF_ERROR(heap_.front()->status());
      heap_.front() = heap_.back();
      heap_.pop_back();
    }
    SiftDown(heap_, kIsLater);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::prod
