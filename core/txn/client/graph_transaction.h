// GraphTransaction: what a query or a batch of element operations sees of the
// graph: one snapshot at start_ts with its own writes on top, and a buffer of
// writes that commits as a whole or not at all.
//
// The distributed implementation is DistributedTransaction (this package); the
// query engine is tested against an in-memory one.
//
// Invariants:
//   1. Every read sees the snapshot plus this transaction's earlier writes.
//   2. What a read touched is remembered: commit validates it (rule T1).
//   3. After an error of kAborted (conflict) the transaction has no effect and
//      the caller runs it again from the start.
//
// Errors of every call: kAborted (serialization conflict), kUnavailable (no
// leader in time, no effect), kDeadlineExceeded, kResourceExhausted (a named
// limit), kFailedPrecondition (a graph constraint, see Commit).
//
// Deterministic thread only. A call may suspend the coroutine that makes it;
// one call at a time.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/task.h"
#include "core/graph/element.h"
#include "core/graph/index_key.h"
#include "core/graph/schema.h"
#include "core/graph/text/postings.h"
#include "core/graph/vector.h"

namespace graphdb::txn {

template <typename T>
using AsyncOr = Task<absl::StatusOr<T>>;

// A page of a scan: elements in a fixed order and where to go on.
struct ElementPage {
  std::vector<graph::Node> nodes;
  std::optional<std::string> next;                      // unset: the scan is complete
  std::vector<graph::Relationship> relationships = {};  // instead of nodes
};
// The elements as indexes and constraints see them: a relationship has its type as its label.
graph::Node AsElement(graph::Relationship relationship);
std::vector<graph::Node> TakeElements(ElementPage* page);

// The nodes that have a label and whose values of `properties` lie in one of `ranges`. The result
// may hold further nodes if a value is long (core/graph/index_key.h), so the caller tests again. A
// shard uses the index on exactly this label and these properties, or scans if it has none.
struct ElementSearch {
  std::string label;                      // empty: every node
  std::vector<std::string> properties;    // a node that lacks one of them is never found
  std::vector<graph::IndexRange> ranges;  // in any order; ignored without properties
  // Ascending by the properties, as ORDER BY sorts, except that long values with one prefix are in
  // order only within a page. If the index is gone: kNotFound at the first page, else kUnavailable.
  bool ordered = false;
  size_t enough = SIZE_MAX;  // a hint for the size of a page
  // Set by SetValues if the search is for these values only, which is validated exactly and may
  // use unique keys.
  std::shared_ptr<const std::vector<graph::ExactValue>> values = nullptr;
  // For ReduceNodes: the program also reads relationships of the nodes. Requires
  // !validates_reads().
  bool expands = false;
  bool relationships = false;  // it finds those of the type `label`; not with `ordered`
  // Elements may be left out if their only property of `properties` does not contain it.
  std::string substring = {};
  // Reverses the order of `ordered`. kNotFound at the first page if the shards cannot do that.
  bool descending = false;
  std::string lacking = {};      // nodes that have this property may be left out
  size_t page_bytes = SIZE_MAX;  // a hint for the memory that a page of all shards may take
};
// How many times as much memory as its bytes an output of ReduceNodes may take once it is decoded.
inline constexpr size_t kDecodedBytesPerByte = 8;
// Sets `values` and `ranges`. Repeated values are dropped.
void SetValues(std::vector<graph::ExactValue> values, ElementSearch* search);

// What the shards' program made of their pages of a search.
struct ReducedPage {
  std::vector<std::string> outputs;
  std::optional<std::string> next;  // unset: the search is complete
};

struct TermSearch {
  graph::IndexDefinition index;
  std::vector<text::TermPattern> patterns;
  // If it is set, only so many best matches of the query are needed.
  struct Ranking {
    std::string query;
    std::string analyzer;
    uint32_t analyzer_version = 0;
    uint32_t best = 0;
  };
  std::optional<Ranking> ranking = {};
};

struct PostingsPage {
  std::vector<text::Postings> parts;
  std::optional<std::string> next;                  // unset: the search is complete
  std::optional<std::vector<text::Hit>> best = {};  // in order; it takes the place of all postings
};

struct VectorSearch {
  graph::IndexDefinition index;
  graph::Vector query;      // indexable
  uint32_t candidates = 1;  // for each part of the search
};

// An element of the page that has a vector is either listed with a bound that its score does not
// exceed, or its score does not exceed `others_bound`. Other elements may be listed too.
struct CandidatePage {
  struct Candidate {
    uint64_t id = 0;
    graph::Similarity bound = 0;
  };
  std::vector<Candidate> candidates;
  graph::Similarity others_bound = -1;
  std::optional<std::string> next;  // unset: the search is complete
};

struct CountSpec {
  bool relationships = false;
  std::string name;  // a label or a type; empty: all
};

// The position of an Expand that is read in several calls, each with the same spec.
struct ExpandCursor {
  bool more = false;              // set by each call
  std::vector<std::string> rest;  // private to the transaction
  size_t given = 0;               // private to a reader that counts instead
};

struct ExpandSpec {
  std::vector<ElementId> from;
  graph::Direction direction = graph::Direction::kBoth;
  std::vector<std::string> types;  // empty: every type
  size_t enough = SIZE_MAX;        // Expand reads no further once it has given as many
  bool properties = true;          // false: they may be left out, which saves reads
  // If set, a call gives the next pages only, and `enough` is a hint for the size of a page.
  std::shared_ptr<ExpandCursor> cursor = nullptr;
  // If not empty, the relationships of from[i] that do not lead to to[i] may be left out.
  std::vector<ElementId> to = {};
};

// Takes one relationship of spec.from[i]; an error ends the call with it.
using RelationshipSink = std::function<absl::Status(size_t i, graph::Relationship relationship)>;

// What a statement has read from an image of the graph instead of the shards (rule R3). An element
// may be listed several times.
struct Visited {
  // The relationships of each first node, or only those that lead to the second if its id is not 0.
  struct Lists {
    graph::Direction direction = graph::Direction::kBoth;
    std::vector<std::string> types;  // empty: every type
    std::vector<std::pair<ElementId, ElementId>> ends = {};
  };

  std::vector<ElementId> nodes;
  std::vector<Lists> lists;
  std::vector<graph::Relationship> relationships;  // incoming ones whose properties were read
};

// Takes a logical key and its record, which is null if the key is deleted.
using WriteVisitor = absl::FunctionRef<void(absl::string_view key, const std::string* record)>;

struct CommitOutcome {
  Timestamp commit_ts;  // of a read-only transaction: its start_ts
};

class GraphTransaction {
 public:
  virtual ~GraphTransaction() = default;

  // One per id, unset where there is no such node.
  virtual AsyncOr<std::vector<std::optional<graph::Node>>> GetNodes(std::vector<ElementId> ids) = 0;
  // As GetNodes, but encoded (core/graph/codec.h); empty where there is no such node.
  virtual AsyncOr<std::vector<std::string>> GetNodeRecords(std::vector<ElementId> ids);
  virtual AsyncOr<std::vector<std::optional<graph::Relationship>>> GetRelationships(
      std::vector<RelationshipId> ids) = 0;
  // `cursor` is unset at first. A page may be empty without being the last.
  virtual AsyncOr<ElementPage> FindElements(ElementSearch search,
                                            std::optional<std::string> cursor) = 0;
  // As FindElements, but each shard runs `program` over its page (core/graph/node_program.h) and
  // returns only the output. Requires !has_writes() and an unordered search.
  virtual AsyncOr<ReducedPage> ReduceNodes(ElementSearch search, std::string program,
                                           std::optional<std::string> cursor) = 0;
  // The definition as of start_ts or later. kUnimplemented if the graph has no schema.
  virtual AsyncOr<std::optional<graph::IndexDefinition>> FindIndex(std::string name);
  // These two work whether or not the index is built. By default, the first analyzes all elements
  // of the index, and the second rules none out.
  virtual AsyncOr<PostingsPage> FindPostings(TermSearch search, std::optional<std::string> cursor);
  virtual AsyncOr<CandidatePage> FindCandidates(VectorSearch search,
                                                std::optional<std::string> cursor);
  // Unset if the count is not available without a scan, as in a transaction that may write.
  virtual AsyncOr<std::optional<uint64_t>> Count(CountSpec spec) = 0;
  // All nodes, or those with `label` (empty: all). `cursor` is unset at first.
  virtual AsyncOr<ElementPage> ScanNodes(std::string label, std::optional<std::string> cursor) = 0;
  // Gives `sink` the relationships of every element of `from`, properties
  // included, page by page as they are read: what they may take in memory is for
  // the sink to say. A loop (start == end) comes once, also for kBoth. The sink
  // is not called after Expand has returned.
  virtual AsyncOr<bool> Expand(ExpandSpec spec, RelationshipSink sink) = 0;

  // Writes are buffered. New ids come from the cluster, or are the caller's.
  virtual AsyncOr<ElementId> CreateNode(graph::Node node) = 0;  // node.id 0: choose one
  virtual AsyncOr<RelationshipId> CreateRelationship(graph::Relationship relationship) = 0;
  // Replace labels and properties (type and ends of a relationship are fixed).
  // The element must have been read or created by this transaction.
  virtual AsyncOr<bool> UpdateNode(graph::Node node) = 0;
  virtual AsyncOr<bool> UpdateRelationship(graph::Relationship relationship) = 0;
  // kFailedPrecondition at commit where relationships remain; Cypher deletes
  // relationships and node in any order within one statement.
  virtual AsyncOr<bool> DeleteNode(ElementId id) = 0;
  virtual AsyncOr<bool> DeleteRelationship(graph::Relationship relationship) = 0;

  // For a statement that reads an image. The first lets the commit validate what the statement has
  // visited. The second returns false, and lists nothing, if there are more than `most` writes.
  virtual Task<absl::Status> NoteVisited(Visited visited);
  virtual bool ListWrites(size_t most, WriteVisitor visit) const { return false; }

  // An estimate of the memory that its buffered writes and remembered reads take.
  virtual size_t MemoryBytes() const { return 0; }
  // Whether a change of what it reads can make it conflict.
  virtual bool validates_reads() const { return false; }
  // Whether a client has chosen its timestamp, which may lie far back.
  virtual bool reads_the_past() const { return false; }
  virtual bool has_writes() const = 0;
  virtual AsyncOr<CommitOutcome> Commit() = 0;
  virtual Timestamp start_ts() const = 0;
};

}  // namespace graphdb::txn
