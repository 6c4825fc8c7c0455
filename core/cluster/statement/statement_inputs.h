// What a statement is run with.
//
// Plain values.
#pragma once

#include <cstddef>
#include <memory>

#include "core/cluster/api/statement_listener.h"
#include "core/cypher/api/query.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::statement {

class DrivingReads;
class KnownNames;
class MemoryWaits;

// The parts of the gateway that statements use. They outlive every request.
struct Services {
  txn::TransactionManager& transactions;
  DrivingReads& driving_reads;
  MemoryWaits& memory_waits;
  KnownNames& known_names;
  env::CsvFiles* csv_files;  // may be null
};

// All that determines a statement's result, apart from the graph. Every attempt, repetition and
// replay of one request shares it.
struct StatementInputs {
  const Services& services;
  std::shared_ptr<const cypher::Plan> plan;
  StatementStart start;
  Instant began;                                       // the monotonic time at `start.unix_ms`
  std::shared_ptr<const graph::Catalog> catalog = {};  // for the statements of procedures
  cypher::DatumMap parameters = {};
  size_t request_bytes = 0;  // of the text and the parameters, in an open transaction
  // These three are as in cypher::ExecuteOptions.
  bool plan_as_profile = false;
  bool on_system_database = false;
  bool statements_follow = false;
};

using InputsRef = std::shared_ptr<const StatementInputs>;

}  // namespace graphdb::cluster::statement
