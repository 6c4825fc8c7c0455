// ObjectStore: the target of a continuous backup, such as a folder or a prefix of an S3 bucket.
//
//   GRAPHDB_CO_ASSIGN_OR_RETURN(auto store, env.object_stores->Open("s3://bucket/graph"));
//   GRAPHDB_CO_RETURN_IF_ERROR(co_await store->Put("a/b", bytes));
//
// Contract:
//   1. An object is whole or absent. After a Put has succeeded, the object is durable, and Get and
//      List show it.
//   2. Every call ends, unless the process ends first. Calls may overlap and end in any order.
//   3. A name consists of letters, digits, '.', '-' and '/'.
//   4. No error contains a credential.
//
// Faults an implementation may show: any error and any delay; a Put or Remove that reports an error
// and takes effect nevertheless, also much later; a full store (kResourceExhausted); objects that
// somebody else has removed, changed or renamed.
//
// Deterministic thread only; the completions are resolved there.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/env/task.h"

namespace graphdb::env {

// Named limit "backup.object_bytes_max", before and after compression.
inline constexpr size_t kObjectBytesMax = size_t{256} << 20;

struct ObjectPage {
  struct Object {
    std::string name;
    uint64_t bytes = 0;
  };
  std::vector<Object> objects;  // in the order of their names
  bool more = false;            // if set, `objects` is not empty
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // Whether objects are encrypted on their way in. Such a store refuses to read any others.
  virtual bool encrypts() const = 0;

  virtual Completion<absl::Status> Put(std::string name, std::string bytes) = 0;
  // kNotFound if there is no such object.
  virtual Completion<absl::StatusOr<std::string>> Get(std::string name) = 0;
  // The first objects whose names are greater than `after`.
  virtual Completion<absl::StatusOr<ObjectPage>> List(std::string after) = 0;
  // Succeeds if there is no such object.
  virtual Completion<absl::Status> Remove(std::string name) = 0;
};

class ObjectStores {
 public:
  virtual ~ObjectStores() = default;

  // Does not reach the target. kInvalidArgument says what is wrong with the URL.
  virtual absl::StatusOr<std::shared_ptr<ObjectStore>> Open(const std::string& url) = 0;
};

// For a program without an event loop: runs `task` to its end. `pump` must resolve at least one of
// the store's pending calls, and may be null if the store ends every call at once.
template <typename T>
T RunBlocking(Task<T> task, const std::function<void()>& pump) {
  std::optional<T> result;
  Spawn(std::move(task), [&result](T value) { result.emplace(std::move(value)); });
  while (!result.has_value()) pump();
  return *std::move(result);
}

}  // namespace graphdb::env
