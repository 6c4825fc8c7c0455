// TckBackend: the database on which a scenario of the TCK runs.
//
// Tests only.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/cypher/api/procedures.h"
#include "core/cypher/testing/run_query.h"
#include "proto/client.pb.h"

namespace graphdb::cypher {

class TckBackend {
 public:
  virtual ~TckBackend() = default;
  // Empties the graph. `procedures` lives until the next call.
  virtual absl::Status Reset(const ProcedureRegistry* procedures) = 0;
  virtual absl::StatusOr<QueryResult> Run(const std::string& text, const DatumMap& parameters) = 0;
  virtual absl::StatusOr<GraphState> State() = 0;
};

class MemoryBackend final : public TckBackend {
 public:
  // With `on_image`, a statement that may use an image does, and runs in tasks.
  explicit MemoryBackend(bool on_image = false) : on_image_(on_image) {}
  absl::Status Reset(const ProcedureRegistry* procedures) override;
  absl::StatusOr<QueryResult> Run(const std::string& text, const DatumMap& parameters) override;
  absl::StatusOr<GraphState> State() override { return graph_.state; }

 private:
  const bool on_image_;
  int tasks_ = 0;
  MemoryGraph graph_;
  Random random_{1};
  RunOptions options_;
};

// A database that is reached through the client API. Give procedures() to its nodes.
class ClientBackend : public TckBackend, private ProcedureRegistry {
 public:
  absl::Status Reset(const ProcedureRegistry* procedures) override;
  absl::StatusOr<QueryResult> Run(const std::string& text, const DatumMap& parameters) override;
  absl::StatusOr<GraphState> State() override;
  const ProcedureRegistry* procedures() const { return this; }

 protected:
  // Returns all responses merged into one.
  virtual v1::ClientResponse Send(const v1::QueryRequest& query) = 0;

 private:
  const Procedure* Find(absl::string_view name) const override;

  const ProcedureRegistry* current_ = nullptr;
  uint64_t scenarios_ = 0;
};

}  // namespace graphdb::cypher
