#include "core/storage/plain_scan.h"

#include <memory>
#include <string>

#include "core/base/coding.h"
#include "core/base/status_macros.h"

namespace graphdb::storage {

absl::StatusOr<ScanPage> ScanPlainly(const env::KvReader& reader, const KeyRange& range,
                                     const ScanOptions& options) {
  constexpr size_t kTimestampBytes = 8;
  ScanPage page;
  std::string current;   // the logical key whose versions are being passed
  bool decided = false;  // its newest version at or below the timestamp has been seen
  size_t versions = 0;
  size_t bytes = 0;
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(range.begin, range.end);
  for (; it->Valid(); it->Next(), ++versions) {
    const absl::string_view key = it->key();
    const absl::string_view value = it->value();
    if (key.size() <= kTimestampBytes || value.empty()) {
      return absl::DataLossError("an entry among the versions is malformed");
    }
    const absl::string_view logical = key.substr(0, key.size() - kTimestampBytes);
    if (logical != current) {
      if (versions >= options.entries_max || (versions > 0 && bytes >= options.bytes_max)) {
        page.next = std::string(logical);
        return page;
      }
      current.assign(logical.data(), logical.size());
      decided = false;
    }
    const Timestamp ts(~LoadBig64(key.data() + logical.size()));
    if (decided || ts > options.ts) continue;
    decided = true;
    if (value[0] == 0) continue;  // a tombstone
    bytes += key.size() + value.size();
    page.entries.push_back({current, ts, std::string(value.substr(1))});
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  return page;
}

}  // namespace graphdb::storage
