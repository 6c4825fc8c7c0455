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

  // A web address that has not been put never answers.
  std::unique_ptr<Requested> Request(const std::string& path, uint64_t) override {
    return std::make_unique<Pending>(*this, path);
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

  class Pending final : public Requested {
   public:
    Pending(const SimCsvFiles& owner, std::string path) : owner_(owner), path_(std::move(path)) {}

    bool IsReady() override { return !env::IsWebAddress(path_) || owner_.files_.contains(path_); }
    absl::StatusOr<std::unique_ptr<env::CsvFile>> Open(Format) override {
      const auto found = owner_.files_.find(path_);
      if (found == owner_.files_.end()) return absl::NotFoundError(path_ + ": no such file");
      return std::make_unique<File>(found->second);
    }
    absl::StatusOr<std::string> ReadText(size_t) override {
      return absl::NotFoundError(path_ + ": no such file");
    }

   private:
    const SimCsvFiles& owner_;
    const std::string path_;
  };

  std::map<std::string, File> files_;
};

}  // namespace graphdb::sim
