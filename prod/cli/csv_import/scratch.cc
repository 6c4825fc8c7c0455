#include "prod/cli/csv_import/scratch.h"

#include "absl/strings/str_cat.h"
#include "prod/env/os_random.h"
#include "prod/files/temp_scratch_file.h"
#include "prod/rocks/file_sorter.h"

namespace graphdb::cli {

std::unique_ptr<env::Sorter> NewScratchSorter() {
  constexpr size_t kSorterBytes = size_t{48} << 20;  // import.sorter_bytes
  return prod::NewFileSorter(absl::StrCat(prod::TempScratchFile().directory(), "/graphdb-sort.",
                                          absl::Hex(prod::Entropy64())),
                             kSorterBytes);
}

absl::Status CheckScratchDirectory() { return prod::TempScratchFile().Append("").status(); }

}  // namespace graphdb::cli
