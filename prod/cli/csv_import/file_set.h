// FileSet: the CSV files of one import. It reads them twice: Check finds every bad row before
// anything is written, and Read then cuts the rows into batches.
//
// Invariants:
//   1. Equal fingerprints mean equal batches with equal numbers. Resuming depends on this, so a
//      change to the conversion or to the size of batches needs a new kBatchLayoutVersion.
//   2. A batch holds rows of one file, and all nodes precede all relationships.
//   3. Read yields a batch only if the rows up to its end are those that Check has read.
//
// An export of APOC holds nodes and relationships, so each pass reads it once for either kind.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/hash128.h"
#include "prod/cli/csv_import/apoc_header.h"
#include "prod/cli/csv_import/row_converter.h"
#include "prod/files/text_input.h"
#include "prod/terminal/progress.h"

namespace graphdb::cli::csv {

inline constexpr uint64_t kBatchLayoutVersion = 1;
inline constexpr size_t kBatchRowsMax = 2000;
inline constexpr uint64_t kNodesMax = UINT32_MAX;  // import.nodes_max

// One value of --nodes or --relationships. The first file begins with the header.
struct Source {
  Kind kind = Kind::kNodes;
  std::vector<std::string> names;  // labels, or one type
  std::vector<std::string> paths;

  // Parses [NAME[:NAME...]=]FILE[,FILE...]. The name of an existing file is taken as it is.
  static absl::StatusOr<Source> Parse(Kind kind, const std::string& text);
};

struct FileOptions {
  std::string name;  // of the import; part of the fingerprint
  std::string encoding;
  char delimiter = 0;  // 0: detected
  CellOptions cells;
  std::optional<Type> id_type;
  bool skip_headers = false;  // each file after a source's first begins with a line to skip
  size_t ids_in_memory_max = kIdsInMemoryMax;
};

struct Summary {
  Hash128 fingerprint;
  uint64_t nodes = 0;
  uint64_t relationships = 0;
  std::vector<std::string> notes;  // what was assumed about the files
};

struct Batch {
  uint64_t number = 0;
  Kind kind = Kind::kNodes;
  std::string file;
  std::vector<uint64_t> lines;  // of each row
  v1::BatchRequest request;     // one operation for each row; none if the batch is not wanted
};

// The rows of a batch before their conversion, which any thread may do while the FileSet exists.
struct RowBatch {
  // The node with the number N gets the id `first_id` + N.
  absl::Status Convert(size_t row, uint64_t first_id, v1::ElementOp* op) const;

  uint64_t number = 0;
  Kind kind = Kind::kNodes;
  std::string file;
  uint64_t first = 0;  // the number of rows of this kind in earlier batches
  std::vector<Row> rows;
  std::vector<uint32_t> ends;  // the numbers of each relationship's start and end nodes
  const RowConverter* converter = nullptr;
};

class FileSet {
 public:
  // `sources` has the nodes first.
  FileSet(const std::vector<Source>& sources, FileOptions options);

  absl::StatusOr<Summary> Check(terminal::Progress* progress);
  // Passes every batch to `take`, and stops at its first error.
  absl::Status Read(const std::function<absl::Status(RowBatch)>& take);
  // The same with the operations of the batches. Nodes get consecutive ids.
  absl::Status Convert(uint64_t first_id, const std::function<bool(uint64_t number)>& wanted,
                       const std::function<absl::Status(Batch)>& take);

 private:
  struct Group {
    Source source;
    std::vector<std::shared_ptr<prod::TextInput>> files;
    std::optional<RowConverter> converter;
    std::optional<ApocHeader> apoc;
    // Whether an earlier group has read the same files for their nodes.
    bool second_reading = false;
    // Of the header, once this pass has read it.
    std::optional<prod::csv::Layout> layout;
    std::string header;
  };
  // Where a batch ends, as Check has found it.
  struct Cut {
    size_t rows = 0;
    Hash128 fingerprint;
  };
  using RowHandler = std::function<absl::Status(const prod::TextInput& file, const Row& row)>;

  // Calls `handle` for every row below the header, and adds all rows to `fingerprint_`.
  absl::Status ReadGroup(Group* group, const RowHandler& handle);
  absl::Status ReadFile(Group* group, prod::TextInput* file, const RowHandler& handle);
  absl::Status TakeRow(const Group& group, const prod::TextInput& file, const Row& row,
                       const RowHandler& handle);
  absl::Status ReadHeader(const Row& row, const prod::csv::Layout& layout, Group* group);
  // Makes sure that a group reads the relationships in the files of `nodes`.
  void AddSecondReading(const Group& nodes);
  absl::Status CheckGroup(size_t index, terminal::Progress* progress);
  // Reads the files again, up to the row that has the fault.
  absl::Status Explain(const NodeNumbers::LateFault& late);
  void Note(const Group& group, const prod::TextInput& file, absl::string_view text);
  void StartFingerprint();

  const FileOptions options_;
  const bool needs_ids_;
  std::deque<Group> groups_;  // grows while Check holds references into it
  NodeNumbers numbers_;
  Hash128 fingerprint_;  // of what this pass has read
  std::vector<Cut> cuts_;
  Summary summary_;
};

}  // namespace graphdb::cli::csv
