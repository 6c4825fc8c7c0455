// `graphdb-cli import --format=csv`: its flags, its steps and its output.
#pragma once

#include <string>
#include <vector>

#include "prod/cli/command.h"
#include "prod/cli/csv_import/import_method.h"

namespace graphdb::cli {

struct CsvImportFlags {
  std::vector<std::string> nodes;
  std::vector<std::string> relationships;
  std::string id_type;
  std::string delimiter;
  std::string array_delimiter;
  std::string encoding;
  std::string null_text;
  std::string name;
  bool decimal_comma = false;
  bool skip_headers = false;
  bool dry_run = false;

  // The options that set these fields.
  std::vector<Option> Options();
  bool operator==(const CsvImportFlags&) const = default;
};

prod::ExitCode ImportCsv(Invocation& call, const CsvImportFlags& flags, ImportMethod method);
// Removes what an unfinished import has written.
prod::ExitCode AbortCsvImport(Invocation& call, const CsvImportFlags& flags);

}  // namespace graphdb::cli
