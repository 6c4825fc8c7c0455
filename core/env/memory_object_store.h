// MemoryObjectStore: an ObjectStore without faults whose calls end at once. For tests, and for the
// simulator, which puts faults in front of it.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "core/env/object_store.h"

namespace graphdb::env {

class MemoryObjectStore final : public ObjectStore {
 public:
  std::map<std::string, std::string> objects;
  size_t page_objects = 1000;

  bool encrypts() const override { return false; }

  Completion<absl::Status> Put(std::string name, std::string bytes) override {
    objects[std::move(name)] = std::move(bytes);
    return Resolved(absl::OkStatus());
  }

  Completion<absl::StatusOr<std::string>> Get(std::string name) override {
    const auto found = objects.find(name);
    using Result = absl::StatusOr<std::string>;
    return Resolved(found == objects.end() ? Result(absl::NotFoundError("no such object"))
                                           : Result(found->second));
  }

  Completion<absl::StatusOr<ObjectPage>> List(std::string after) override {
    ObjectPage page;
    auto next = objects.upper_bound(after);
    for (; next != objects.end() && page.objects.size() < page_objects; ++next) {
      page.objects.push_back({next->first, next->second.size()});
    }
    page.more = next != objects.end();
    return Resolved(absl::StatusOr<ObjectPage>(std::move(page)));
  }

  Completion<absl::Status> Remove(std::string name) override {
    objects.erase(name);
    return Resolved(absl::OkStatus());
  }

 private:
  template <typename T>
  static Completion<T> Resolved(T value) {
    Completion<T> completion;
    completion.Resolve(std::move(value));
    return completion;
  }
};

}  // namespace graphdb::env
