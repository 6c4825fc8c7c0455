#include "core/cluster/statement/worker_transaction.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "core/base/threshold.h"

namespace graphdb::cluster::statement {
namespace {

using txn::AsyncOr;

// Freeing more than this is too much work for the loop.
constexpr Threshold kUnwoundOnLoopBytesMax{"inline-unwind-bytes", 4u << 20};

template <typename T>
size_t ElementsOf(const T&) {
  return 0;
}
template <typename T>
size_t ElementsOf(const std::vector<T>& elements) {
  return elements.size();
}
size_t ElementsOf(const txn::ElementPage& page) {
  return page.nodes.size() + page.relationships.size();
}
size_t ElementsOf(const txn::CandidatePage& page) { return page.candidates.size(); }
size_t ElementsOf(const txn::PostingsPage& page) {
  constexpr size_t kBytesPerPosting = 16;
  size_t bytes = 0;
  for (const text::Postings& part : page.parts) bytes += part.packed.size();
  return bytes / kBytesPerPosting;
}
size_t ElementsOf(const txn::ReducedPage& page) {
  constexpr size_t kBytesPerElement = 32;
  size_t bytes = 0;
  for (const std::string& output : page.outputs) bytes += output.size();
  return bytes / kBytesPerElement;
}

// A page of a program that is not the last has had many nodes, however short its output.
template <typename T>
size_t UnseenReads(const T&) {
  return 0;
}
size_t UnseenReads(const txn::ReducedPage& page) {
  constexpr size_t kNodesPerPage = 10'000;
  return page.next.has_value() ? kNodesPerPage : 0;
}

class WorkerTransaction final : public txn::GraphTransaction {
 public:
  WorkerTransaction(Statement& statement, GraphTransaction& inner, size_t large_read, Baton* baton,
                    AfterReads after_reads)
      : statement_(statement),
        inner_(inner),
        large_read_(large_read),
        baton_(baton),
        after_reads_(std::move(after_reads)) {}
  ~WorkerTransaction() override {
    if (baton_ != nullptr) baton_->transaction_bytes() -= held_bytes_;
  }

  AsyncOr<std::vector<std::optional<graph::Node>>> GetNodes(std::vector<ElementId> ids) override {
    return Call</*kPasses=*/true>(&GraphTransaction::GetNodes, std::move(ids));
  }
  AsyncOr<std::vector<std::string>> GetNodeRecords(std::vector<ElementId> ids) override {
    return Call</*kPasses=*/true>(&GraphTransaction::GetNodeRecords, std::move(ids));
  }
  AsyncOr<std::vector<std::optional<graph::Relationship>>> GetRelationships(
      std::vector<RelationshipId> ids) override {
    return Call</*kPasses=*/true>(&GraphTransaction::GetRelationships, std::move(ids));
  }
  AsyncOr<txn::ElementPage> FindElements(txn::ElementSearch search,
                                         std::optional<std::string> cursor) override {
    return Call</*kPasses=*/true>(&GraphTransaction::FindElements, std::move(search),
                                  std::move(cursor));
  }
  AsyncOr<txn::ReducedPage> ReduceNodes(txn::ElementSearch search, std::string program,
                                        std::optional<std::string> cursor) override {
    return Call</*kPasses=*/true>(&GraphTransaction::ReduceNodes, std::move(search),
                                  std::move(program), std::move(cursor));
  }
  AsyncOr<std::optional<graph::IndexDefinition>> FindIndex(std::string name) override {
    return Call(&GraphTransaction::FindIndex, std::move(name));
  }
  AsyncOr<txn::PostingsPage> FindPostings(txn::TermSearch search,
                                          std::optional<std::string> cursor) override {
    return Call</*kPasses=*/true>(&GraphTransaction::FindPostings, std::move(search),
                                  std::move(cursor));
  }
  AsyncOr<txn::CandidatePage> FindCandidates(txn::VectorSearch search,
                                             std::optional<std::string> cursor) override {
    return Call</*kPasses=*/true>(&GraphTransaction::FindCandidates, std::move(search),
                                  std::move(cursor));
  }
  AsyncOr<std::optional<uint64_t>> Count(txn::CountSpec spec) override {
    return Call(&GraphTransaction::Count, std::move(spec));
  }
  AsyncOr<txn::ElementPage> ScanNodes(std::string label,
                                      std::optional<std::string> cursor) override {
    return Call</*kPasses=*/true>(&GraphTransaction::ScanNodes, std::move(label),
                                  std::move(cursor));
  }
  AsyncOr<bool> Expand(txn::ExpandSpec spec, txn::RelationshipSink sink) override {
    txn::RelationshipSink counted = [this, sink = std::move(sink)](size_t i,
                                                                   graph::Relationship found) {
      ++expanded_;
      return statement_.stopped().ok() ? sink(i, std::move(found)) : statement_.stopped();
    };
    return Call(&GraphTransaction::Expand, std::move(spec), std::move(counted));
  }

  AsyncOr<ElementId> CreateNode(graph::Node node) override {
    return Call(&GraphTransaction::CreateNode, std::move(node));
  }
  AsyncOr<RelationshipId> CreateRelationship(graph::Relationship relationship) override {
    return Call(&GraphTransaction::CreateRelationship, std::move(relationship));
  }
  AsyncOr<bool> UpdateNode(graph::Node node) override {
    return Call(&GraphTransaction::UpdateNode, std::move(node));
  }
  AsyncOr<bool> UpdateRelationship(graph::Relationship relationship) override {
    return Call(&GraphTransaction::UpdateRelationship, std::move(relationship));
  }
  AsyncOr<bool> DeleteNode(ElementId id) override {
    return Call(&GraphTransaction::DeleteNode, id);
  }
  AsyncOr<bool> DeleteRelationship(graph::Relationship relationship) override {
    return Call(&GraphTransaction::DeleteRelationship, std::move(relationship));
  }
  AsyncOr<txn::CommitOutcome> Commit() override { return Call(&GraphTransaction::Commit); }

  // Only the calls above change these, so the statement's thread may read them.
  size_t MemoryBytes() const override { return inner_.MemoryBytes(); }
  bool validates_reads() const override { return inner_.validates_reads(); }
  bool has_writes() const override { return inner_.has_writes(); }
  Timestamp start_ts() const override { return inner_.start_ts(); }

 private:
  absl::Status HoldMemory() {
    uint64_t bytes = inner_.MemoryBytes();
    if (baton_ != nullptr) {
      baton_->transaction_bytes() += bytes - std::exchange(held_bytes_, bytes);
      bytes = baton_->transaction_bytes();
    }
    return statement_.memory().Hold(Reservation::Part::kTransaction, bytes);
  }

  // Expand keeps the baton, because its sink is part of an operator.
  template <bool kPasses = false, typename T, typename... Args>
  AsyncOr<T> Call(AsyncOr<T> (GraphTransaction::*method)(Args...), Args... args) {
    co_await statement_.ToLoop();
    absl::Status status = statement_.stopped();
    if (status.ok()) {
      AsyncOr<T> call = (inner_.*method)(std::move(args)...);
      const bool passes = kPasses && baton_ != nullptr;
      if (passes) baton_->Pass();
      absl::StatusOr<T> result = co_await call;
      if (passes) co_await baton_->Take();
      const size_t elements = std::exchange(expanded_, 0) + (result.ok() ? ElementsOf(*result) : 0);
      status = result.ok() ? HoldMemory() : result.status();
      if (status.ok() && after_reads_ != nullptr) {
        const bool ends = co_await after_reads_(1 + elements + UnseenReads(*result));
        if (ends) status = absl::CancelledError("the statement begins again");
      }
      if (status.ok()) {
        if (elements >= large_read_) co_await statement_.ToWorker();
        co_return result;
      }
    }
    if (statement_.memory().bytes() > kUnwoundOnLoopBytesMax()) co_await statement_.ToWorker();
    co_return status;
  }

  Statement& statement_;
  GraphTransaction& inner_;
  const size_t large_read_;
  Baton* const baton_;
  const AfterReads after_reads_;
  uint64_t held_bytes_ = 0;  // its share of the baton's
  size_t expanded_ = 0;      // by the call under way
};

class WorkerSchema final : public cypher::SchemaCommands {
 public:
  WorkerSchema(Statement& statement, SchemaCommands& inner)
      : statement_(statement), inner_(inner) {}

  void NameNextChange(absl::string_view name) override { inner_.NameNextChange(name); }
  AsyncOr<bool> Create(graph::IndexDefinition definition, bool if_not_exists) override {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await BeginChange());
    co_return co_await inner_.Create(std::move(definition), if_not_exists);
  }
  AsyncOr<bool> Drop(std::string name, bool constraint, bool if_exists) override {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await BeginChange());
    co_return co_await inner_.Drop(std::move(name), constraint, if_exists);
  }
  AsyncOr<std::vector<cypher::IndexInfo>> List() override {
    co_await statement_.ToLoop();
    co_return co_await inner_.List();
  }
  Task<absl::Status> Await(std::optional<std::string> name, Duration timeout) override {
    co_await statement_.ToLoop();
    co_return co_await inner_.Await(std::move(name), timeout);
  }

 private:
  Task<absl::Status> BeginChange() {
    co_await statement_.ToLoop();
    if (statement_.stopped().ok()) statement_.NoteSchemaChange();
    co_return statement_.stopped();
  }

  Statement& statement_;
  SchemaCommands& inner_;
};

class WorkerTransactionCommands final : public cypher::TransactionCommands {
 public:
  WorkerTransactionCommands(Statement& statement, TransactionCommands& inner)
      : statement_(statement), inner_(inner) {}

  AsyncOr<std::vector<cypher::StatementInfo>> List() override {
    co_await statement_.ToLoop();
    co_return co_await inner_.List();
  }
  AsyncOr<cypher::Termination> Terminate(std::string id) override {
    co_await statement_.ToLoop();
    co_return co_await inner_.Terminate(std::move(id));
  }
  AsyncOr<cypher::DatumMap> Metadata(std::optional<cypher::DatumMap> replacement) override {
    co_await statement_.ToLoop();
    co_return co_await inner_.Metadata(std::move(replacement));
  }

 private:
  Statement& statement_;
  TransactionCommands& inner_;
};

Task<bool> NoteRead(Statement& statement) {
  statement.NoteProgress();
  co_return false;
}

}  // namespace

AsyncOr<std::unique_ptr<env::Sorter>> WorkerSpillSpace::NewSorter(size_t memory_bytes) {
  co_await statement_.ToLoop();
  const auto make = [memory_bytes](TemporaryFiles& files) { return files.NewSorter(memory_bytes); };
  auto sorter = co_await statement_.files().Call("spill.sorter", make);
  if (sorter.ok()) statement_.NoteSpill();
  co_await statement_.ToWorker();
  co_return sorter;
}

// Ends on a worker even with an error, because removing a large file takes long.
Task<absl::Status> WorkerSpillSpace::CheckDisk(uint64_t bytes) {
  co_await statement_.ToLoop();
  const auto check = [bytes](TemporaryFiles& files) { return files.CheckDisk(bytes); };
  absl::Status status = co_await statement_.files().Call("spill.check", check);
  statement_.NoteProgress();
  co_await statement_.ToWorker();
  co_return status;
}

AfterReads CountAsProgress(Statement& statement) {
  return [&statement](size_t) { return NoteRead(statement); };
}

std::unique_ptr<txn::GraphTransaction> Adapt(Statement& statement, txn::GraphTransaction& inner,
                                             size_t large_read, Baton* baton,
                                             AfterReads after_reads) {
  return std::make_unique<WorkerTransaction>(statement, inner, large_read, baton,
                                             std::move(after_reads));
}

std::unique_ptr<cypher::SchemaCommands> Adapt(Statement& statement, cypher::SchemaCommands* inner) {
  return inner == nullptr ? nullptr : std::make_unique<WorkerSchema>(statement, *inner);
}

std::unique_ptr<cypher::TransactionCommands> Adapt(Statement& statement,
                                                   cypher::TransactionCommands* inner) {
  return inner == nullptr ? nullptr
                          : std::make_unique<WorkerTransactionCommands>(statement, *inner);
}

}  // namespace graphdb::cluster::statement
