#include "sim/mutants/mutant_table.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"

namespace graphdb::sim {
namespace {

constexpr char kHead[] = R"(# Results of the mutants

This file shows how quickly the tests find each [mutant](../../sim/mutants/README.md).
`tools/dev campaign mutants` generates it; do not edit it by hand.

## Summary

)";
constexpr char kResultsHead[] = R"(
## Results

| Column | Meaning |
|---|---|
| Oracle | The [oracle](../../sim/oracles/README.md) that reported the first failure |
| Base 1 to 3 | The seeds up to the first failure, and their CPU time without the mutant |
| Faults, Tape, Operations | The size of the first failing run before and after shrinking |
| Shrunk in | The time that shrinking took, at most 60 s by default |

`>25` means that 25 seeds ran without a failure; a number below the tier's limit is not a verdict.
The kinds `count` and `unit` get 100 seeds from the first base. The *tape* lists the chance events
of a run, such as each lost message or torn sector.

To repeat a failure, run `tools/dev sim run --swarm --seed N --mutate=ID`, with `--live` instead of
`--swarm` for the kind `live`. N is the last seed that was run, such as 1,000,017 for `17` under
Base 2. A seed gives the same run only at the same commit, and the rows were measured at different
commits.

)";
constexpr char kReasonsHead[] = R"(
## Mutants that random runs need not find

)";
constexpr absl::string_view kColumnNames[] = {
    "ID",     "Alias",  "Tier", "Kind",       "Oracle",    "Base 1",          "Base 2",
    "Base 3", "Faults", "Tape", "Operations", "Shrunk in", "Property removed"};
constexpr size_t kColumns = std::size(kColumnNames);

// "17 (3 s)", ">25 (4 s)", "-" where none was run.
std::string BaseCell(const BaseResult& base) {
  if (base.tried == 0) return "-";
  return absl::StrFormat("%s%d (%.0f s)", base.found ? "" : ">", base.tried, base.seconds);
}

BaseResult ParseBase(absl::string_view cell) {
  BaseResult base;
  base.found = !absl::ConsumePrefix(&cell, ">");
  const std::vector<absl::string_view> words = absl::StrSplit(cell, ' ');
  if (words.size() != 3 || !absl::SimpleAtoi(words[0], &base.tried) ||
      !absl::SimpleAtod(absl::StripPrefix(words[1], "("), &base.seconds)) {
    return {};
  }
  return base;
}

// In the order of their columns.
constexpr ShrinkResult::Count ShrinkResult::* kCounts[] = {
    &ShrinkResult::faults, &ShrinkResult::tape, &ShrinkResult::operations};

// "61 to 2".
bool ParseCount(absl::string_view cell, ShrinkResult::Count* count) {
  const std::vector<absl::string_view> words = absl::StrSplit(cell, ' ');
  return words.size() == 3 && absl::SimpleAtoi(words[0], &count->before) &&
         absl::SimpleAtoi(words[2], &count->after);
}

// From the column of faults on.
ShrinkResult ParseShrunk(absl::Span<const std::string> cells) {
  ShrinkResult shrunk;
  for (const auto count : kCounts) {
    if (!ParseCount(cells.front(), &(shrunk.*count))) return {};
    cells.remove_prefix(1);
  }
  shrunk.known = absl::SimpleAtod(absl::StripSuffix(cells.front(), " s"), &shrunk.seconds);
  return shrunk.known ? shrunk : ShrinkResult{};
}

double Median(std::vector<double> values) {
  if (values.empty()) return 0;
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

// In percent, over those that had any before.
double MedianGone(const std::vector<ShrinkResult>& shrunk,
                  ShrinkResult::Count ShrinkResult::* what) {
  std::vector<double> gone;
  for (const ShrinkResult& one : shrunk) {
    const auto [before, after] = one.*what;
    if (before == 0) continue;
    gone.push_back(100.0 * (1 - static_cast<double>(after) / static_cast<double>(before)));
  }
  return Median(std::move(gone));
}

std::string Medians(const std::vector<ShrinkResult>& shrunk) {
  if (shrunk.empty()) return "";
  std::vector<double> seconds;
  for (const ShrinkResult& one : shrunk) seconds.push_back(one.seconds);
  return absl::StrFormat(
      "\nFailures shrunk: %d. In the median, shrinking removed %.0f %% of the faults, %.0f %% of "
      "the tape and %.0f %% of the operations, in %.0f s.\n",
      shrunk.size(), MedianGone(shrunk, &ShrinkResult::faults),
      MedianGone(shrunk, &ShrinkResult::tape), MedianGone(shrunk, &ShrinkResult::operations),
      Median(std::move(seconds)));
}

std::string Row(const KnownMutant& mutant, const MutantResult& result) {
  std::vector<std::string> cells = {absl::StrCat("`", mutant.id, "`"), mutant.other_name,
                                    absl::StrCat(mutant.tier), KindName(mutant.kind),
                                    result.oracle};
  for (const BaseResult& base : result.bases) cells.push_back(BaseCell(base));
  const ShrinkResult& s = result.shrunk;
  for (const auto count : kCounts) {
    cells.push_back(s.known ? absl::StrCat((s.*count).before, " to ", (s.*count).after) : "");
  }
  cells.push_back(s.known ? absl::StrFormat("%.0f s", s.seconds) : "");
  cells.push_back(mutant.takes_away);
  return absl::StrCat("| ", absl::StrJoin(cells, " | "), " |\n");
}

}  // namespace

bool MutantResult::found_everywhere() const {
  return std::all_of(bases.begin(), bases.end(), [](const BaseResult& b) { return b.found; });
}

uint64_t MutantResult::seeds() const {
  uint64_t worst = 0;
  for (const BaseResult& base : bases) worst = std::max(worst, base.tried);
  return worst;
}

double MutantResult::seconds() const {
  double worst = 0;
  for (const BaseResult& base : bases) worst = std::max(worst, base.seconds);
  return worst;
}

bool MutantResult::Within(const TierLimit& limit) const {
  return found_everywhere() && seeds() <= limit.seeds && seconds() <= limit.seconds;
}

MutantTable MutantTable::Parse(absl::string_view markdown) {
  MutantTable table;
  for (absl::string_view line : absl::StrSplit(markdown, '\n')) {
    if (!absl::ConsumePrefix(&line, "| `")) continue;
    std::vector<std::string> cells = absl::StrSplit(line, " |");
    for (std::string& cell : cells) cell = std::string(absl::StripAsciiWhitespace(cell));
    if (cells.size() < kColumns) continue;
    MutantResult& result = table.results_[std::string(absl::StripSuffix(cells[0], "`"))];
    result.oracle = cells[4];
    for (size_t b = 0; b < kSeedBases; ++b) result.bases[b] = ParseBase(cells[5 + b]);
    result.shrunk = ParseShrunk(absl::MakeConstSpan(cells).subspan(5 + kSeedBases));
  }
  return table;
}

std::vector<std::string> MutantTable::Missing(const std::vector<KnownMutant>& mutants) const {
  std::vector<std::string> missing;
  for (const KnownMutant& mutant : mutants) {
    const auto result = results_.find(mutant.id);
    if (mutant.kind == KnownMutant::Kind::kLive &&
        (result == results_.end() || !result->second.bases[0].found)) {
      missing.push_back(mutant.id);
    }
    if (mutant.kind != KnownMutant::Kind::kSwarm) continue;
    if (result == results_.end() || !result->second.Within(LimitOf(mutant.tier))) {
      missing.push_back(mutant.id);
    }
  }
  return missing;
}

std::string MutantTable::Markdown(const std::vector<KnownMutant>& mutants) const {
  std::string table = absl::StrCat("| ", absl::StrJoin(kColumnNames, " | "), " |\n|");
  for (size_t i = 0; i < kColumns; ++i) table += "---|";
  table += "\n";
  std::vector<ShrinkResult> shrunk;
  struct Tally {
    const char* name;
    size_t mutants = 0;
    size_t found = 0;
  };
  Tally swarm{"swarm"}, live{"live"}, others{"count and unit"}, total{"Total"};
  size_t from_every_base = 0;
  std::vector<std::string> missing;
  for (const KnownMutant& mutant : mutants) {
    const auto known = results_.find(mutant.id);
    const MutantResult result = known == results_.end() ? MutantResult() : known->second;
    table += Row(mutant, result);
    if (result.shrunk.known) shrunk.push_back(result.shrunk);
    if (mutant.kind == KnownMutant::Kind::kLater) continue;
    Tally* const kind = mutant.kind == KnownMutant::Kind::kSwarm  ? &swarm
                        : mutant.kind == KnownMutant::Kind::kLive ? &live
                                                                  : &others;
    for (Tally* const tally : {kind, &total}) {
      ++tally->mutants;
      tally->found += result.bases[0].found ? 1 : 0;
    }
    if (kind != &others && !result.bases[0].found) missing.push_back(mutant.id);
    if (kind == &swarm && result.Within(LimitOf(mutant.tier))) ++from_every_base;
  }
  std::string text =
      absl::StrCat(kHead, "| Kind | Mutants | Found from the first base |\n|---|--:|--:|\n");
  for (const Tally& tally : {swarm, live, others, total}) {
    absl::StrAppend(&text, "| ", tally.name, " | ", tally.mutants, " | ", tally.found, " |\n");
  }
  absl::StrAppend(&text,
                  "\nMutants of the kind `swarm` that were found in time from all three bases: ",
                  from_every_base, ".\n");
  absl::StrAppend(
      &text, "\nMutants of the kinds `swarm` and `live` that were not found from the first base: ",
      missing.empty() ? "none" : absl::StrCat("`", absl::StrJoin(missing, "`, `"), "`"), ".\n",
      Medians(shrunk), kResultsHead, table, kReasonsHead);
  for (const KnownMutant& mutant : mutants) {
    if (mutant.why.empty()) continue;
    const bool later = mutant.kind == KnownMutant::Kind::kLater;
    absl::StrAppend(&text, "- `", mutant.id, "`: ", later ? "It needs " : "", mutant.why,
                    later ? ".\n" : "\n");
  }
  return text;
}

}  // namespace graphdb::sim
