#include "core/txn/client/write_buffer.h"

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/storage/element_keys.h"

namespace graphdb::txn {
namespace {

constexpr size_t kOneEntryWriteKeys = 20'000;
constexpr size_t kOneEntryWriteBytes = 8u << 20;

size_t SizeOf(const std::optional<std::string>& value) { return value ? value->size() : 0; }

}  // namespace

absl::Status WriteBuffer::Put(std::string key, std::optional<std::string> value, bool create) {
  GRAPHDB_CHECK(!sealed_) << "a write after the commit, or of a request that only reads";
  const auto [entry, fresh] = entries_.try_emplace(std::move(key));
  Write& write = entry->second;
  if (step_.has_value() && write.number <= step_->last_write_before) {
    step_->replaced.emplace_back(entry, fresh ? std::nullopt : std::optional(write));
    step_->updates += write.create || create ? 0 : 1;
  }
  if (fresh) bytes_ += entry->first.size();
  bytes_ = bytes_ - SizeOf(write.value) + SizeOf(value);
  write.create = write.create || create;
  write.value = std::move(value);
  write.number = ++last_write_;
  if (fresh || !GRAPHDB_MUTANT("rule-X3.own-rewrites")) Report(entry->first);
  if (GRAPHDB_MUTANT("rule-T8.write-limit")) return absl::OkStatus();
  const TransactionLimits& limits = manager_.limits();
  GRAPHDB_RETURN_IF_ERROR(CheckLimit(manager_.client(), "txn.write_keys_max", entries_.size(),
                                     limits.write_keys_max, kOneEntryWriteKeys));
  return CheckLimit(manager_.client(), "txn.write_bytes_max", bytes_, limits.write_bytes_max,
                    kOneEntryWriteBytes);
}

void WriteBuffer::PutDerived(std::string key, Write write) {
  GRAPHDB_CHECK_SIM(storage::IsUniqueKey(key) && !step_.has_value());
  bytes_ += key.size() + sizeof(uint64_t);
  write.number = ++last_write_;
  entries_.insert_or_assign(std::move(key), std::move(write));
}

void WriteBuffer::AppendDerived(std::string key, std::string value) {
  GRAPHDB_CHECK_SIM(storage::IsUniqueKey(key) && !step_.has_value());
  bytes_ += key.size() + sizeof(uint64_t);
  entries_.emplace_hint(entries_.end(), std::move(key),
                        Write{std::move(value), false, ++last_write_});
}

const WriteBuffer::Write* WriteBuffer::Find(const std::string& key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : &found->second;
}

bool WriteBuffer::HasAnyIn(const storage::KeyRange& range) const {
  const auto first = entries_.lower_bound(range.begin);
  return first != entries_.end() && first->first < range.end;
}

void WriteBuffer::ReportTo(OwnElements* own) {
  own_ = own;
  // The edges lie before the nodes.
  const std::string end = storage::NodeRange({Slot(0), Slot(kSlotCount - 1)}).end;
  for (auto it = entries_.begin(); it != entries_.end() && it->first < end; ++it) Report(it->first);
}

void WriteBuffer::Report(absl::string_view key) {
  if (own_ != nullptr && storage::IsElementKey(key)) own_->NoteWrite(key);
}

Task<void> WriteBuffer::UndoStep(Pacer& pacer) {
  GRAPHDB_CHECK(step_.has_value() && !sealed_) << "there is no savepoint";
  Step undone = *std::exchange(step_, std::nullopt);
  if (GRAPHDB_MUTANT("rule-T11.undoes-writes")) co_return;
  for (auto& [entry, before] : undone.replaced) {
    if (before.has_value()) {
      entry->second = *std::move(before);
      Report(entry->first);
    } else {
      entries_.erase(entry);
    }
    if (pacer.StepIsOver()) co_await pacer.Yield();
  }
  last_write_ = undone.last_write_before;
  bytes_ = undone.bytes_before;
  if (!CostlyChecksEnabled()) co_return;
  size_t bytes = 0;
  for (const auto& [key, write] : entries_) {
    GRAPHDB_CHECK_LE(write.number, last_write_) << storage::DescribeKey(key) << " is not undone";
    bytes += key.size() + SizeOf(write.value);
  }
  GRAPHDB_CHECK_EQ(bytes, bytes_) << "the buffer is not as it was at the savepoint";
}

}  // namespace graphdb::txn
