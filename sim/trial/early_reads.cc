#include "sim/trial/early_reads.h"

#include <map>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/rehearse/value_text.h"
#include "sim/trial/experiment.h"

namespace graphdb::sim::trial {
namespace {

constexpr size_t kReadsPerWrite = 3;
constexpr size_t kTransactionsSearched = 32;
constexpr size_t kSettingsExamined = 16;
constexpr int kExaminedPerKind = 3;

constexpr char kSameTransactionRemedy[] =
    "If the write depends on that read, do both in one transaction, or let the write check that\n"
    "    the value is still the same. Otherwise a concurrent client's change goes unnoticed.";

// The reads before the write, the last one first. A driver may take any connection from its pool,
// so they count as the same client's until another connection writes.
std::vector<const Observed*> ReadsBefore(const ObservedRun& run, size_t write) {
  std::vector<const Observed*> reads;
  bool is_alone = true;
  for (size_t i = write;
       i-- > 0 && write - i < kTransactionsSearched && reads.size() < kReadsPerWrite;) {
    const ClientTransaction& sent = *run[i].sent;
    const bool is_own = sent.connection == run[write].sent->connection;
    is_alone &= is_own || !sent.writes();
    if (run[i].committed() && !sent.writes() && !sent.paused && (is_own || is_alone))
      reads.push_back(&run[i]);
  }
  return reads;
}

// Runs the write as if a second client had made the same one just before it.
class Race {
 public:
  Race(const Observed& write, const std::vector<const Observed*>& reads, StoredHistory& history)
      : write_(write), reads_(reads), history_(history), alone_(RunWith(Before(), *write.sent)) {
    for (const auto& [ref, change] : write.changes) {
      for (const std::string& key : ChangedProperties(change))
        rival_.push_back({ref, key, PropertyOf(change.after, key)});
    }
  }

  std::optional<Finding> FindOverwrite() {
    const Experiment second = RunWith(Before(), *write_.sent, rival_);
    if (!GoesUnnoticed(second)) return std::nullopt;
    for (const Observed* const read : reads_) {
      const Experiment seen = RunWith(Before(), *read->sent);
      for (const Setting& one : absl::MakeConstSpan(rival_).subspan(0, kSettingsExamined)) {
        if (WrittenValue(second, one.element, one.key).has_value()) continue;
        if (!RowsDiffer(seen, RunWith(Before(), *read->sent, {one}))) continue;
        return Warn(
            "overwrite",
            absl::StrCat("a write overwrites ", SortOf(one.element, write_.changes.at(one.element)),
                         ".", one.key, ", which an earlier transaction of its client has read"),
            *read);
      }
    }
    return std::nullopt;
  }

  // Call it last, because it moves the history forward.
  std::optional<Finding> FindUnrepeatedCheck() {
    const Observed& read = *reads_[0];
    const Experiment seen = RunWith(Before(), *read.sent);
    const bool reads_amount = RowsDiffer(seen, RunWith(Before(), *read.sent, rival_));
    if (!(reads_amount ? IgnoresLimits()
                       : RowsDiffer(seen, RunWith(After(), *read.sent)) && CreatesAgain(read)))
      return std::nullopt;
    return Warn(
        "check-then-write",
        "a write changes what the transaction before it has checked, without checking again", read);
  }

 private:
  ModelGraph& Before() { return history_.Before(write_.sent->ts); }
  ModelGraph& After() { return history_.At(write_.sent->ts); }

  // It writes as much as before, and its client sees no difference until then.
  bool GoesUnnoticed(const Experiment& second) const {
    return alone_.ok() && second.ok() && second->properties_set == alone_->properties_set &&
           !RowsDiffer(alone_, second, alone_->rows.size() - 1);
  }

  // Whether it would move a number further although that is already far beyond any limit.
  bool IgnoresLimits() {
    constexpr int64_t kFar = 1'000'000'000'000;
    std::vector<Setting> far = rival_;
    for (Setting& one : far) {
      const double before = AmountOf(PropertyOf(write_.changes.at(one.element).before, one.key));
      if (one.value.is_number())
        one.value = graph::Value::Integer(AmountOf(one.value) < before ? -kFar : kFar);
    }
    return GoesUnnoticed(RunWith(Before(), *write_.sent, far));
  }

  bool IsUnique(const ElementChange& change) {
    return absl::c_any_of(After().definitions(), [&](const graph::IndexDefinition& one) {
      return one.unique && change.element().HasLabel(one.label);
    });
  }

  // The second client has its own value for one of the parameters that the check does not have.
  bool CreatesAgain(const Observed& read) {
    const auto creates = [this](const ClientTransaction& sent) {
      const Experiment second = RunWith(After(), sent);
      return GoesUnnoticed(second) &&
             absl::c_any_of(second->changes, [](auto& one) { return !one.second.before; }) &&
             absl::c_none_of(second->changes, [this](auto& one) {
               return !one.second.before && IsUnique(one.second);
             });
    };
    ClientTransaction other = *write_.sent;
    size_t tried = 0;
    for (ClientStatement& statement : other.statements) {
      for (v1::MapEntry& entry : *statement.query.mutable_parameters()->mutable_entries()) {
        if (!entry.value().has_string_value() || tried++ >= kSettingsExamined) continue;
        const std::string value = rehearse::ValueText(entry.value());
        if (absl::c_any_of(read.arguments,
                           [&](const std::string& one) { return one.ends_with(value); }))
          continue;
        entry.mutable_value()->mutable_string_value()->push_back('2');
        if (creates(other)) return true;
        entry.mutable_value()->mutable_string_value()->pop_back();
      }
    }
    return creates(other);
  }

  Finding Warn(const std::string& check, const std::string& title, const Observed& read) const {
    return {false, check, OneLine(title), read.Describe("the read") + write_.Describe("the write"),
            kSameTransactionRemedy};
  }

  const Observed& write_;
  const std::vector<const Observed*>& reads_;
  StoredHistory& history_;
  const Experiment alone_;
  std::vector<Setting> rival_;
};

}  // namespace

Findings CheckEarlyReads(const ObservedRun& run, StoredHistory& history) {
  Findings findings;
  std::map<std::string, int> examined;  // by the kinds of the write and of the last read
  std::map<std::string, bool> reported;
  for (const Observed* const write : CommitsOf(run)) {
    const auto index = static_cast<size_t>(write - run.data());
    const std::vector<const Observed*> reads = ReadsBefore(run, index);
    if (reads.empty() || write->sent->paused || reported[write->kind] ||
        examined[write->kind + reads[0]->kind]++ >= kExaminedPerKind) {
      continue;
    }
    Race race(*write, reads, history);
    std::optional<Finding> finding = race.FindOverwrite();
    // The same read before and after a write is usually an assertion of the test.
    const bool is_assertion =
        index + 1 < run.size() && run[index + 1].arguments == reads[0]->arguments;
    if (!finding && reads[0] + 1 == write && !is_assertion) finding = race.FindUnrepeatedCheck();
    reported[write->kind] = finding.has_value();
    if (finding.has_value()) findings.push_back(*finding);
  }
  return findings;
}

}  // namespace graphdb::sim::trial
