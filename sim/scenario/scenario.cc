#include "sim/scenario/scenario.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "sim/env/buggify.h"
#include "sim/scenario/combinations.h"
#include "sim/scenario/fault_lines.h"
#include "sim/scenario/line_reader.h"
#include "sim/scenario/option_table.h"
#include "sim/scenario/whole_file.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kClientsMax = 64;
constexpr size_t kChoicesMax = 100'000;
constexpr uint64_t kOperationsMax = 1'000'000;  // of a client

// Of MakeWorkload.
constexpr absl::string_view kWorkloads =
    "append bank bolt bulk contention counters cypher duplicates edges elements examples hubs "
    "identities indexes keys keys-rewrites leaves operator pace pace-handover phantoms plans "
    "protocol queries register reports rewrites ring search search-edges search-edges-rewrites "
    "search-rewrites skew ties transactions turns unique visits webs";

absl::Status TakeOption(LineReader& in, const Option& option, absl::string_view key,
                        RunOptions* options) {
  uint64_t raw = 0;
  switch (option.unit) {
    case Option::Unit::kCount: {
      GRAPHDB_ASSIGN_OR_RETURN(raw, in.TakeNumberOf(key, option.low, option.high));
      break;
    }
    case Option::Unit::kTime: {
      const Duration low = Duration::Nanoseconds(static_cast<int64_t>(option.low));
      GRAPHDB_ASSIGN_OR_RETURN(const Duration time, in.TakeDurationOf(key, low));
      raw = static_cast<uint64_t>(time.nanoseconds());
      break;
    }
    case Option::Unit::kRate: {
      GRAPHDB_ASSIGN_OR_RETURN(raw, in.TakeRateOf(key));
      break;
    }
    case Option::Unit::kPartsPerBillion: {
      GRAPHDB_ASSIGN_OR_RETURN(raw, in.TakePartsPerBillionOf(key, option.high));
      break;
    }
    case Option::Unit::kWord: {
      GRAPHDB_ASSIGN_OR_RETURN(raw, in.TakeWordOf(key, option.words, option.high + 1));
      break;
    }
  }
  option.set(*options, raw);
  return absl::OkStatus();
}

// What a line of the file may begin with.
std::string Directives() {
  std::string text;
  absl::string_view last;
  for (const Option& option : OptionTable()) {
    if (Directive(option) == last) continue;
    last = Directive(option);
    absl::StrAppend(&text, last, ", ");
  }
  return absl::StrCat(
      text,
      "workload, slow-link, buggify, operations, choices, choice, migration, mutant, "
      "at, "
      "when, forming or expect");
}

class Parser {
 public:
  Parser(absl::string_view text, absl::string_view file, std::string* warning)
      : text_(text), file_(file), warning_(warning) {}

  absl::StatusOr<Scenario> Parse() {
    if (text_.size() > kScenarioBytesMax) {
      return absl::InvalidArgumentError(
          absl::StrCat(file_, ": ", text_.size(), " bytes: expected at most ", kScenarioBytesMax));
    }
    scenario_.options.name = "";
    size_t number = 0;
    const char line_end = absl::StrContains(text_, '\n') ? '\n' : '\r';
    for (const absl::string_view raw : absl::StrSplit(text_, line_end)) {
      const absl::string_view line = absl::StripSuffix(raw, "\r");
      GRAPHDB_RETURN_IF_ERROR(Line(++number, line));
    }
    GRAPHDB_RETURN_IF_ERROR(CheckWhole(number));
    SortPlan(&scenario_.options.plan);
    return std::move(scenario_);
  }

 private:
  absl::Status Line(size_t number, absl::string_view line) {
    if (absl::StartsWith(line, "#")) return Header(number, line);
    LineReader in(file_, number, line);
    if (in.done()) return absl::OkStatus();
    places_.emplace(in.Peek() == "when" ? "at" : in.Peek(), in.Where());
    if (in.TakeIf("at")) {
      GRAPHDB_RETURN_IF_ERROR(At(in, &scenario_.options.plan));
    } else if (in.TakeIf("when")) {
      GRAPHDB_RETURN_IF_ERROR(When(in, &scenario_.options.plan));
    } else if (in.TakeIf("forming")) {
      if (!in.TakeIf("at")) return in.Error("at");
      GRAPHDB_RETURN_IF_ERROR(At(in, &scenario_.options.forming_plan));
    } else {
      GRAPHDB_RETURN_IF_ERROR(Setting(in));
    }
    return in.AtEnd();
  }

  absl::Status Header(size_t number, absl::string_view line) {
    absl::string_view rest = absl::StripAsciiWhitespace(line.substr(1));
    for (const absl::string_view key :
         {"name:", "about:", "found:", "oracle:", "mutant:", "seed:"}) {
      if (!absl::StartsWith(rest, key)) continue;
      const LineReader in(file_, number, line);
      GRAPHDB_RETURN_IF_ERROR(whole_.Once(in, absl::StrCat("# ", key)));
    }
    if (absl::ConsumePrefix(&rest, "name:")) {
      scenario_.options.name = std::string(absl::StripAsciiWhitespace(rest));
    } else if (absl::ConsumePrefix(&rest, "about:")) {
      scenario_.about = std::string(absl::StripAsciiWhitespace(rest));
    } else if (absl::ConsumePrefix(&rest, "found:")) {
      scenario_.found = std::string(absl::StripAsciiWhitespace(rest));
    } else if (absl::ConsumePrefix(&rest, "oracle:")) {
      scenario_.oracle = std::string(absl::StripAsciiWhitespace(rest));
    } else if (absl::ConsumePrefix(&rest, "mutant:")) {
      scenario_.mutant = std::string(absl::StripAsciiWhitespace(rest));
    } else if (absl::ConsumePrefix(&rest, "seed:")) {
      const absl::string_view value = absl::StripAsciiWhitespace(rest);
      uint64_t seed = 0;
      if (!absl::SimpleAtoi(value, &seed)) {
        return absl::InvalidArgumentError(
            absl::StrCat(file_, ":", number, ":", line.size() - value.size() + 1, ": '", value,
                         "': expected a seed, a number from 0 to 2^64-1"));
      }
      scenario_.options.seed = seed;
    }
    return absl::OkStatus();
  }

  absl::Status Setting(LineReader& in) {
    if (in.TakeIf("workload")) return Workload(in);
    if (in.TakeIf("slow-link")) return AlwaysSlow(in);
    if (in.TakeIf("buggify")) return Sites(in);
    if (in.TakeIf("operations")) return Operations(in);
    for (const absl::string_view word : {"choices", "mutant", "expect"}) {
      if (in.Peek() != word) continue;
      GRAPHDB_RETURN_IF_ERROR(whole_.Once(in, word));
    }
    if (in.TakeIf("choices")) return OnlyListed(in);
    if (in.TakeIf("choice")) return ListedChoice(in);
    if (in.TakeIf("migration")) return Migration(in);
    if (in.TakeIf("mutant")) {
      if (in.done()) return in.Error("the id of a mutant (sim/mutants/README.md)");
      scenario_.options.mutant = std::string(in.Take());
      return absl::OkStatus();
    }
    if (in.TakeIf("expect")) {
      if (in.Peek() != "ok" && in.Peek() != "violation") return in.Error("ok or violation");
      scenario_.expect = in.Take() == "ok" ? Scenario::Expect::kOk : Scenario::Expect::kViolation;
      return absl::OkStatus();
    }
    return OptionLine(in);
  }

  // "think 300ms", "network drop=2% delay=1ms"
  absl::Status OptionLine(LineReader& in) {
    std::vector<const Option*> rows;
    for (const Option& option : OptionTable()) {
      if (in.Peek() == Directive(option)) rows.push_back(&option);
    }
    if (rows.empty()) return in.Error(Directives());
    const bool alone = rows.front()->group == Option::Group::kRun;
    if (alone) GRAPHDB_RETURN_IF_ERROR(whole_.Once(in, in.Peek()));
    const absl::string_view directive = in.Take();
    if (directive == "nodes") faults_.NoteNodesKnown();
    if (directive == "founder") whole_.NoteFounder(in.Where());
    if (alone) {
      return TakeOption(in, *rows.front(), "", &scenario_.options);
    }
    do {
      const auto row = std::find_if(rows.begin(), rows.end(), [&in](const Option* option) {
        return absl::StartsWith(in.Peek(), absl::StrCat(option->key, "="));
      });
      if (row == rows.end()) {
        return in.Error(absl::StrJoin(rows, " or ", [](std::string* out, const Option* option) {
          absl::StrAppend(out, option->key, "=");
        }));
      }
      GRAPHDB_RETURN_IF_ERROR(whole_.Once(in, absl::StrCat(directive, " ", (*row)->key, "=")));
      GRAPHDB_RETURN_IF_ERROR(TakeOption(in, **row, (*row)->key, &scenario_.options));
    } while (!in.done());
    return absl::OkStatus();
  }

  absl::Status Workload(LineReader& in) {
    const std::vector<absl::string_view> names = absl::StrSplit(kWorkloads, ' ');
    if (std::find(names.begin(), names.end(), in.Peek()) == names.end()) {
      return in.Error(absl::StrJoin(names, " or "));
    }
    WorkloadSpec spec;
    spec.name = std::string(in.Take());
    GRAPHDB_ASSIGN_OR_RETURN(const uint64_t clients, in.TakeNumberOf("clients", 1, kClientsMax));
    spec.clients = static_cast<uint32_t>(clients);
    scenario_.options.workloads.push_back(spec);
    return absl::OkStatus();
  }

  // "raft.short_append"
  static absl::StatusOr<std::string> Site(LineReader& in) {
    if (!IsBuggifySite(in.Peek())) {
      return in.Error("a site (sim/env/buggify.cc) such as raft.short_append");
    }
    return std::string(in.Take());
  }

  // "buggify raft.short_append txn.busy"
  absl::Status Sites(LineReader& in) {
    do {
      GRAPHDB_ASSIGN_OR_RETURN(std::string site, Site(in));
      scenario_.options.buggify.push_back(std::move(site));
    } while (!in.done());
    return absl::OkStatus();
  }

  // "operations client2 3 7..9", "operations client0 none"
  absl::Status Operations(LineReader& in) {
    GRAPHDB_RETURN_IF_ERROR(whole_.Once(in, absl::StrCat("operations ", in.Peek())));
    GRAPHDB_ASSIGN_OR_RETURN(const ActorId actor, TakeActor(in));
    if (actor == kWorldActor || IsNodeActor(actor)) return in.Error("clientN before it");
    ClientOperations only;
    only.client = actor.value() - ClientActor(0).value();
    if (in.TakeIf("none")) {
      scenario_.options.operations.push_back(std::move(only));
      return absl::OkStatus();
    }
    do {
      const std::vector<absl::string_view> ends = absl::StrSplit(in.Peek(), "..");
      uint64_t first = 0, last = 0;
      const bool good = !in.done() && ends.size() <= 2 && absl::SimpleAtoi(ends.front(), &first) &&
                        absl::SimpleAtoi(ends.back(), &last) && first <= last &&
                        last < kOperationsMax &&
                        (only.numbers.empty() || first > only.numbers.back());
      if (!good) return in.Error("rising numbers such as 3 or 7..9, or none");
      for (uint64_t number = first; number <= last; ++number) only.numbers.push_back(number);
      in.Take();
    } while (!in.done());
    scenario_.options.operations.push_back(std::move(only));
    return absl::OkStatus();
  }

  // "migration ids=9 restore_crashes=700": the seed is the file's.
  absl::Status Migration(LineReader& in) {
    std::string fields;
    for (; !in.done(); in.Take()) {
      const absl::string_view field = in.Peek();
      const absl::Status status = ParsePlan(field).status();
      if (!status.ok() || absl::StartsWith(field, "seed=")) {
        return in.Error(absl::StrCat("a field of a migration (sim/scenario/migration_plan.h)",
                                     status.ok() ? " but its seed" : ""));
      }
      absl::StrAppend(&fields, field, " ");
    }
    GRAPHDB_ASSIGN_OR_RETURN(scenario_.options.migration, ParsePlan(fields));
    return absl::OkStatus();
  }

  absl::Status OnlyListed(LineReader& in) {
    if (!in.TakeIf("listed")) return in.Error("listed");
    if (!scenario_.options.tape) scenario_.options.tape.emplace();
    return absl::OkStatus();
  }

  // "choice drop node1 -> node2 1234"
  absl::Status ListedChoice(LineReader& in) {
    std::optional<Tape>& tape = scenario_.options.tape;
    if (!tape) return in.Error("a line `choices listed` before it");
    if (tape->size() == kChoicesMax)
      return in.Error(absl::StrCat("at most ", kChoicesMax, " choices"));
    Choice choice;
    bool known = false;
    for (int kind = 0; kind < kChoiceKindCount && !known; ++kind) {
      choice.kind = static_cast<ChoiceKind>(kind);
      known = in.TakeIf(ChoiceKindName(choice.kind));
    }
    if (!known) return in.Error("a kind of choice (sim/env/choices.h) such as drop or stall");
    if (choice.kind == ChoiceKind::kTie) {
      GRAPHDB_ASSIGN_OR_RETURN(const Duration instant, in.TakeDuration());
      choice.number = static_cast<uint64_t>(instant.nanoseconds());
    } else {
      GRAPHDB_ASSIGN_OR_RETURN(choice.who, TakeActor(in));
      if (in.TakeIf("->")) {
        GRAPHDB_ASSIGN_OR_RETURN(choice.to, TakeActor(in));
      }
      std::string site;
      if (choice.kind == ChoiceKind::kBuggify) {
        GRAPHDB_ASSIGN_OR_RETURN(site, Site(in));
      }
      constexpr uint64_t kMost = std::numeric_limits<uint64_t>::max();
      GRAPHDB_ASSIGN_OR_RETURN(choice.number, in.TakeNumber(0, kMost));
      if (!site.empty()) {
        choice.number = BuggifyNumber(site, static_cast<uint32_t>(choice.number));
      }
    }
    tape->push_back(choice);
    return absl::OkStatus();
  }

  // "node1", "client0"
  absl::StatusOr<ActorId> TakeActor(LineReader& in) {
    absl::string_view text = in.Peek();
    uint32_t number = 0;
    if (absl::ConsumePrefix(&text, "client") && absl::SimpleAtoi(text, &number) &&
        number < kClientsMax * kClientsMax) {
      in.Take();
      return ClientActor(number);
    }
    if (!absl::StartsWith(text, "node")) return in.Error("nodeN or clientN");
    GRAPHDB_ASSIGN_OR_RETURN(const NodeId node, faults_.Node(in));
    return NodeActor(node);
  }

  absl::Status AlwaysSlow(LineReader& in) {
    if (!faults_.nodes_known()) return in.Error("a line `nodes N` before it");
    FaultAction link;
    GRAPHDB_RETURN_IF_ERROR(faults_.Link(in, &link));
    GRAPHDB_ASSIGN_OR_RETURN(const Duration mean, in.TakeDuration());
    scenario_.options.slow_links.push_back({*link.from, *link.to, mean});
    return absl::OkStatus();
  }

  // "at 5s crash node2", of the load or, after `forming`, of the first start.
  absl::Status At(LineReader& in, FaultPlan* plan) {
    FaultAction action;
    std::string where = in.Where();
    GRAPHDB_ASSIGN_OR_RETURN(action.at, in.TakeDuration());
    if (plan == &scenario_.options.plan) whole_.NoteTime(std::move(where), action.at);
    return faults_.Action(in, std::move(action), plan);
  }

  // "when leader shard=2 appends 5 after 20ms crash node2"
  absl::Status When(LineReader& in, FaultPlan* plan) {
    Trigger trigger;
    const bool leader = in.TakeIf("leader");
    GRAPHDB_ASSIGN_OR_RETURN(trigger.group, faults_.Group(in));
    trigger.kind = leader                  ? Trigger::Kind::kAppends
                   : in.Peek() == "elects" ? Trigger::Kind::kElects
                                           : Trigger::Kind::kCommits;
    if (!in.TakeIf(TriggerKindName(trigger.kind))) {
      return in.Error(leader ? "appends" : "commits or elects");
    }
    GRAPHDB_ASSIGN_OR_RETURN(trigger.count, in.TakeNumber(1, 1'000'000'000));
    FaultAction action;
    action.when = trigger;
    if (in.TakeIf("after")) {
      GRAPHDB_ASSIGN_OR_RETURN(action.at, in.TakeDuration());
    }
    return faults_.Action(in, std::move(action), plan);
  }

  absl::Status CheckWhole(size_t lines) {
    const auto missing = [&](absl::string_view what) {
      return absl::InvalidArgumentError(
          absl::StrCat(file_, ":", lines, ":1: the end of the file: expected ", what));
    };
    if (scenario_.options.name.empty()) return missing("a line `# name: NAME`");
    if (!faults_.nodes_known()) return missing("a line `nodes N`");
    if (const absl::Status status = CheckCombination(scenario_.options); !status.ok()) {
      return absl::InvalidArgumentError(absl::StrCat(file_, ":", lines, ":1: ", status.message()));
    }
    GRAPHDB_RETURN_IF_ERROR(whole_.Check(scenario_.options));
    const std::optional<IgnoredOption> ignored = FindIgnoredOption(scenario_.options);
    if (!ignored) return absl::OkStatus();
    const std::string message =
        absl::StrCat(places_[ignored->directive], " would have no effect: ", ignored->reason);
    if (warning_ == nullptr) return absl::InvalidArgumentError(message);
    *warning_ = message;
    scenario_.options = WithoutIgnoredOptions(std::move(scenario_.options));
    return absl::OkStatus();
  }

  const absl::string_view text_;
  const absl::string_view file_;
  std::string* const warning_;
  Scenario scenario_;
  WholeFile whole_;
  std::map<absl::string_view, std::string> places_;  // of the first line of each directive
  FaultLines faults_{scenario_.options, whole_};
};

}  // namespace

absl::StatusOr<Scenario> ParseScenario(absl::string_view text, absl::string_view file,
                                       std::string* warning) {
  return Parser(text, file, warning).Parse();
}

}  // namespace graphdb::sim
