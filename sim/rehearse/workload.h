// Workload: chooses the transaction and the parameters of each request. The seed and the number of
// the request alone determine them.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/rehearse/plan.h"

namespace graphdb::sim::rehearse {

inline constexpr uint32_t kBurstRequests = 4;

using Values = std::map<std::string, v1::Value>;

// A transaction that a client is to run.
struct Job {
  const Statement* statement = nullptr;
  const std::vector<Step>* steps = nullptr;
  Values values = {};  // drawn for it, or left by the transaction that it follows
  // Of a recorded transaction: each round replaces the UUIDs of its parameters with others.
  uint64_t round = 0;
};

// Adds the values of the first row. Without a row, it removes those of the columns.
void PassOn(const v1::QueryRows& rows, Values* values);

class Workload {
 public:
  // `system` outlives it.
  Workload(const System& system, uint64_t seed);

  // The caller fills in the values of their query generators.
  std::vector<Statement>& statements() { return statements_; }
  uint32_t IndexOf(const Job& job) const;

  Job Request(uint32_t number) const;
  // `number` is one that no other request has.
  Job Draw(const Statement& statement, uint64_t number, Values inherited = {}) const;
  // The transaction with `@then` that follows, if there is one and it has the values that it needs.
  std::optional<Job> Following(const Job& job, uint32_t number, Values values) const;
  // Unset if an earlier statement has not returned a value that this one needs.
  std::optional<v1::QueryRequest> QueryOf(const Job& job, size_t step, const Values& values) const;

 private:
  void RenewUuids(uint64_t round, v1::Value* value) const;

  const System& system_;
  const uint64_t seed_;
  std::vector<Statement> statements_;
  std::vector<uint64_t> weight_sums_;  // through each statement
  std::map<uint32_t, size_t> once_;    // statements, by the number of their request
  std::string setup_text_;
  mutable std::map<std::string, bool> is_stored_;  // by UUID: it exists before the load
};

}  // namespace graphdb::sim::rehearse
