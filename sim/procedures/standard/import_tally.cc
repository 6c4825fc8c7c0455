#include "sim/procedures/standard/import_tally.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "core/storage/element_keys.h"
#include "core/storage/packed_versions.h"

namespace graphdb::sim {
namespace {

template <typename Map>
uint64_t CountMissing(const Map& earlier, const Map& later) {
  return static_cast<uint64_t>(std::count_if(
      earlier.begin(), earlier.end(), [&](const auto& one) { return !later.contains(one.first); }));
}

}  // namespace

void ImportTally::Add(const v1::ImportRequest& request, const v1::ImportProgress& answer) {
  if (request.has_begin() || request.has_begin_with_indexes()) {
    through = answer.through();
    stored = resumed_at = answer.records_done();
  }
  if (!request.has_batch()) return;
  stored = std::max(stored, request.batch().records_done());
  removed += answer.removed();
  for (const v1::StoredElement& element : request.batch().elements()) {
    ++sent;
    if (element.timestamp() > through) ++(element.deleted() ? deleted : written);
  }
  for (const std::string& page : request.batch().pages()) {
    const auto count = [this](const storage::VersionView& version) {
      if (!storage::IsElementKey(version.key)) return absl::OkStatus();
      ++sent;
      if (version.ts.value() > through) ++written;
      return absl::OkStatus();
    };
    // A malformed page leaves the numbers too low, which WhyReportIsWrong reports.
    storage::ForEachVersion(page, count).IgnoreError();
  }
}

std::string ImportTally::WhyReportIsWrong(const migrate::ImportReport& report,
                                          const MigrationFile& file,
                                          const MigrationFile& earlier) const {
  if (!report.begun || !report.finished || report.unneeded || report.followed || report.repaired) {
    return "it does not say that the import began and finished";
  }
  uint64_t gone = deleted;
  if (!file.delta) {
    // A repeated batch finds that its elements have already been removed.
    gone = repeated ? removed
                    : CountMissing(earlier.graph.nodes, file.graph.nodes) +
                          CountMissing(earlier.graph.relationships, file.graph.relationships);
  }
  const std::tuple<const char*, uint64_t, uint64_t> numbers[] = {
      {"the earlier copy's timestamp", through, earlier.to.value()},
      {"through", report.through, file.to.value()},
      {"records", report.records, file.versions.size()},
      {"skipped", report.skipped, resumed_at},
      {"the number of records sent", sent, file.versions.size() - resumed_at},
      {"written", report.written, written},
      {"removed", report.removed, gone}};
  for (const auto& [name, found, expected] : numbers) {
    if (found != expected) return absl::StrCat(name, " is ", found, "; expected ", expected);
  }
  return "";
}

}  // namespace graphdb::sim
