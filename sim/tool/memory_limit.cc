#include "sim/tool/memory_limit.h"

#include <sys/resource.h>

#include <new>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace graphdb::sim {
namespace {

void (*g_end)() = nullptr;  // LINT-OK(mutable-global): of the process, as the limit is

void SetLimit(rlim_t bytes) {
  rlimit limit{};
  GRAPHDB_CHECK(getrlimit(RLIMIT_DATA, &limit) == 0);
  limit.rlim_cur = bytes < limit.rlim_max ? bytes : limit.rlim_max;
  GRAPHDB_CHECK(setrlimit(RLIMIT_DATA, &limit) == 0);
}

[[maybe_unused]] void OnLimit() {
  std::set_new_handler(nullptr);
  SetLimit(RLIM_INFINITY);  // for the last words
  g_end();
}

}  // namespace

void LimitMemory(uint32_t mb_max, void (*end)()) {
#if !defined(__SANITIZE_ADDRESS__)
  g_end = end;
  std::set_new_handler(&OnLimit);
  SetLimit(rlim_t{mb_max} << 20);
#else
  (void)mb_max;
  (void)end;
#endif
}

std::string MemoryMessage(uint32_t mb_max) {
  return absl::StrCat("the run needs more than ", mb_max, " MB of memory");
}

}  // namespace graphdb::sim
