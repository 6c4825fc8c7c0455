// SimCsvFiles: the files of LOAD CSV, as rows in memory.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/env/csv_files.h"

namespace graphdb::sim {

class SimCsvFiles final : public env::CsvFiles {
 public:
  using Rows = std::vector<env::CsvFile::Row>;

  // With `damaged`, reading fails after the last row.
  void Put(const std::string& path, Rows rows, bool damaged = false) {
    files_.insert_or_assign(path, File(std::move(rows), damaged));
  }

  absl::StatusOr<std::unique_ptr<env::CsvFile>> Open(const std::string& path, Format) override {
    const auto found = files_.find(path);
    if (found == files_.end()) return absl::NotFoundError(path + ": no such file");
    return std::make_unique<File>(found->second);
  }

  absl::StatusOr<std::string> ReadText(const std::string& path, size_t) override {
    return absl::NotFoundError(path + ": no such file");
  }

 private:
  class File final : public env::CsvFile {
   public:
    File(Rows rows, bool damaged) : rows_(std::move(rows)), damaged_(damaged) {}

    absl::StatusOr<bool> Next(Row* row) override {
      if (next_ == rows_.size() && damaged_) return absl::DataLossError("the file is damaged");
      if (next_ == rows_.size()) return false;
      *row = rows_[next_++];
      return true;
    }
    Position position() const override { return {next_, next_}; }

   private:
    Rows rows_;
    bool damaged_;
    size_t next_ = 0;
  };

  std::map<std::string, File> files_;
};

}  // namespace graphdb::sim
