// CachingTransaction: while it lives, a statement reads and writes through it. It keeps the
// complete answers to searches by values, to reads of nodes by id, and to expansions. It answers a
// later read itself if those cover it, so one read for many rows can serve each of the rows.
//
// Invariants:
//   1. Every write passes through it, so it answers what the transaction would (rule Q3).
//   2. The transaction has read everything that it answers, and so validates it.
//   3. It holds about ExecutionContext::buffer_bytes, which are charged to the statement. A lack of
//      memory makes it forget, and is no error.
//
// One thread at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cypher/operators/known_reads.h"
#include "core/cypher/runtime/execution.h"

namespace graphdb::cypher {

class CachingTransaction final : public txn::GraphTransaction {
 public:
  explicit CachingTransaction(ExecutionContext& context);
  ~CachingTransaction() override;
  CachingTransaction(const CachingTransaction&) = delete;
  CachingTransaction& operator=(const CachingTransaction&) = delete;

  txn::AsyncOr<std::vector<std::optional<graph::Node>>> GetNodes(
      std::vector<ElementId> ids) override;
  txn::AsyncOr<txn::ElementPage> FindElements(txn::ElementSearch search,
                                              std::optional<std::string> cursor) override;
  txn::AsyncOr<bool> Expand(txn::ExpandSpec spec, txn::RelationshipSink sink) override;

  txn::AsyncOr<ElementId> CreateNode(graph::Node node) override;
  txn::AsyncOr<RelationshipId> CreateRelationship(graph::Relationship relationship) override;
  txn::AsyncOr<bool> UpdateNode(graph::Node node) override;
  txn::AsyncOr<bool> UpdateRelationship(graph::Relationship relationship) override;
  txn::AsyncOr<bool> DeleteNode(ElementId id) override;
  txn::AsyncOr<bool> DeleteRelationship(graph::Relationship relationship) override;

  txn::AsyncOr<std::vector<std::string>> GetNodeRecords(std::vector<ElementId> ids) override {
    return inner_.GetNodeRecords(std::move(ids));
  }
  txn::AsyncOr<std::vector<std::optional<graph::Relationship>>> GetRelationships(
      std::vector<RelationshipId> ids) override {
    return inner_.GetRelationships(std::move(ids));
  }
  txn::AsyncOr<txn::ReducedPage> ReduceNodes(txn::ElementSearch search, std::string program,
                                             std::optional<std::string> cursor) override {
    return inner_.ReduceNodes(std::move(search), std::move(program), std::move(cursor));
  }
  txn::AsyncOr<std::optional<graph::IndexDefinition>> FindIndex(std::string name) override {
    return inner_.FindIndex(std::move(name));
  }
  txn::AsyncOr<txn::PostingsPage> FindPostings(txn::TermSearch search,
                                               std::optional<std::string> cursor) override {
    return inner_.FindPostings(std::move(search), std::move(cursor));
  }
  txn::AsyncOr<txn::CandidatePage> FindCandidates(txn::VectorSearch search,
                                                  std::optional<std::string> cursor) override {
    return inner_.FindCandidates(std::move(search), std::move(cursor));
  }
  txn::AsyncOr<std::optional<uint64_t>> Count(txn::CountSpec spec) override {
    return inner_.Count(std::move(spec));
  }
  txn::AsyncOr<txn::ElementPage> ScanNodes(std::string label,
                                           std::optional<std::string> cursor) override {
    return inner_.ScanNodes(std::move(label), std::move(cursor));
  }
  size_t MemoryBytes() const override { return inner_.MemoryBytes(); }
  bool validates_reads() const override { return inner_.validates_reads(); }
  bool reads_the_past() const override { return inner_.reads_the_past(); }
  bool has_writes() const override { return inner_.has_writes(); }
  txn::AsyncOr<txn::CommitOutcome> Commit() override { return inner_.Commit(); }
  Timestamp start_ts() const override { return inner_.start_ts(); }

 private:
  // The pages so far of the last read, if it has further ones.
  struct OpenRead {
    std::shared_ptr<const void> identity;  // the values of a search, or the cursor of an Expand
    std::optional<std::string> next = {};  // the cursor of a search
    std::vector<graph::Node> nodes = {};
    std::vector<std::pair<size_t, graph::Relationship>> relationships = {};
    size_t bytes = 0;
  };

  size_t bytes() const;
  bool HasRoomFor(size_t more) const { return bytes() + more <= context_.buffer_bytes(); }
  // Charges what it holds, or forgets everything.
  void Account();
  void Forget();
  // Returns whether the write has succeeded. One that failed may have been applied in part.
  bool AfterWrite(const absl::Status& status);
  txn::AsyncOr<bool> ExpandAndKeep(txn::ExpandSpec spec, txn::RelationshipSink sink);

  ExecutionContext& context_;
  txn::GraphTransaction& inner_;
  txn::GraphTransaction* const replaced_;  // ExecutionContext::snapshot
  MemoryCharge charge_;
  KnownNodes nodes_;
  KnownRelationships relationships_;
  std::optional<OpenRead> open_;
  bool has_expanded_ = false;  // until then, the empty lists of new nodes are not worth keeping
};

}  // namespace graphdb::cypher
