// The memory of large messages and of unread results, which connections hold outside of any running
// request.
//
// A message that gets no memory fails instead of waiting. Bolt does not announce the size of a
// message, so half-received ones could wait for each other.
//
// A MemoryPool may be called on any thread. A MemoryHold is not synchronised.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "absl/status/status.h"

namespace graphdb::bolt {

// What a message may take without a pool's consent, and likewise the unread results of a session.
inline constexpr size_t kSmallMessageBytesMax = 8u << 20;
inline constexpr size_t kSmallMessageValuesMax = 2'000'000;
inline constexpr size_t kFewUnreadBytesMax = 64u << 20;
inline constexpr size_t kFewUnreadResultsMax = 1000;

class MemoryPool {
 public:
  virtual ~MemoryPool() = default;
  // Changes one holder's share. Shrinking always succeeds. Fails with kResourceExhausted if `to` is
  // too much by itself, and with kUnavailable if others have the memory.
  virtual absl::Status Resize(size_t from, size_t to) = 0;
};

class MemoryHold {
 public:
  // The limit of each hold that has no pool.
  static constexpr size_t kUnpooledBytesMax = size_t{1} << 30;

  MemoryHold() = default;
  explicit MemoryHold(std::shared_ptr<MemoryPool> pool) : pool_(std::move(pool)) {}
  MemoryHold(MemoryHold&& other) noexcept
      : pool_(std::move(other.pool_)), bytes_(std::exchange(other.bytes_, 0)) {}
  MemoryHold& operator=(MemoryHold&& other) noexcept;
  ~MemoryHold() { Release(); }

  // Fails as MemoryPool::Resize, and then changes nothing.
  absl::Status Resize(size_t bytes);
  void Release();
  size_t bytes() const { return bytes_; }

 private:
  std::shared_ptr<MemoryPool> pool_;
  size_t bytes_ = 0;
};

}  // namespace graphdb::bolt
