// MemorySorter: the Sorter of the simulator and of tests.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/env/sorter.h"

namespace graphdb::env {

class MemorySorter final : public Sorter {
 public:
  using Fault = std::function<absl::Status()>;

  // `fault` is asked in Add and Finish, and `read_fault` in Next. The call returns their error.
  explicit MemorySorter(Fault fault = absl::OkStatus, Fault read_fault = absl::OkStatus)
      : fault_(std::move(fault)), read_fault_(std::move(read_fault)) {}

  absl::Status Add(absl::string_view key, absl::string_view value) override {
    GRAPHDB_CHECK(!finished_) << "an entry was added to a finished sorter";
    std::string& kept = entries_[std::string(key)];
    if (value > kept) kept = std::string(value);
    return MeetFault();
  }
  absl::Status Finish() override {
    finished_ = true;
    return MeetFault();
  }
  bool Valid() const override { return finished_ && status_.ok() && !entries_.empty(); }
  absl::string_view key() const override { return entries_.begin()->first; }
  absl::string_view value() const override { return entries_.begin()->second; }
  absl::Status Next() override {
    GRAPHDB_CHECK(Valid());
    entries_.erase(entries_.begin());
    status_ = read_fault_();
    return status_;
  }

 private:
  absl::Status MeetFault() {
    status_.Update(fault_());
    return status_;
  }

  const Fault fault_;
  const Fault read_fault_;
  std::map<std::string, std::string> entries_;
  bool finished_ = false;
  absl::Status status_;
};

}  // namespace graphdb::env
