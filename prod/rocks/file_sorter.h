// env::Sorter on an ExternalSorter.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "core/env/sorter.h"

namespace graphdb::prod {

// The sorter creates `file` with its first entry and removes the name at once.
std::unique_ptr<env::Sorter> NewFileSorter(std::string file, size_t memory_bytes);

}  // namespace graphdb::prod
