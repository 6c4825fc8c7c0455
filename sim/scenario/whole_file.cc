#include "sim/scenario/whole_file.h"

#include "absl/strings/str_cat.h"

namespace graphdb::sim {

absl::Status WholeFile::Once(const LineReader& in, absl::string_view what) {
  const auto [first, fresh] = lines_.emplace(std::string(what), in.line());
  if (fresh) return absl::OkStatus();
  return in.Error(absl::StrCat(what, " once: it is in line ", first->second, " already"));
}

absl::Status WholeFile::Check(const RunOptions& options) const {
  for (const Noted& noted : noted_) {
    std::string expected;
    switch (noted.kind) {
      case Kind::kShard:
        if (noted.value < options.shards) continue;
        expected = absl::StrCat("a shard below the number of shards, ", options.shards);
        break;
      case Kind::kFounder:
        if (options.founder <= options.nodes) continue;
        expected = absl::StrCat("at most the number of nodes, ", options.nodes);
        break;
      case Kind::kTime:
        if (noted.value <= static_cast<uint64_t>(options.duration.nanoseconds())) continue;
        expected = absl::StrCat("a time before the end of the run, at most ",
                                DurationText(options.duration));
        break;
    }
    return absl::InvalidArgumentError(absl::StrCat(noted.where, ": expected ", expected));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::sim
