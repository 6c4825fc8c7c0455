#include "sim/rehearse/shrink_case.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sim/rehearse/timeline.h"

namespace graphdb::sim::rehearse {
namespace {

std::string Signature(const RunResult& result) {
  if (result.oracle != "invariant") return result.oracle;
  return result.message.substr(0, result.message.find('\n'));
}

class CaseShrinker {
 public:
  CaseShrinker(Failure failure, CaseRunner runner) : best_(std::move(failure)), runner_(runner) {}

  Failure Run() {
    for (bool smaller = true; smaller && !out_of_time_;) {
      Case unchanged = best_.run;
      smaller = std::exchange(unchanged.change, Change::kNone) != Change::kNone && Try(unchanged);
      smaller |= Reduce(&Case::faults, Entry::Kind::kFault, kFaultsMax);
      smaller |= Reduce(&Case::requests, Entry::Kind::kRequest, kRequestsMax);
    }
    return std::move(best_);
  }

 private:
  bool Try(const Case& candidate) {
    std::optional<RunResult> result = runner_(candidate);
    out_of_time_ = !result.has_value();
    if (out_of_time_ || Signature(*result) != Signature(best_.result)) return false;
    best_ = {candidate, *std::move(result)};
    return true;
  }

  // A run that died of a failed check has no timeline, so all that was selected counts.
  std::vector<uint32_t> Occurred(Selection Case::* field, Entry::Kind kind, uint32_t most) const {
    std::vector<uint32_t> numbers;
    for (uint32_t number = 1; best_.result.oracle == "check" && number <= most; ++number) {
      if (Selects(best_.run.*field, number)) numbers.push_back(number);
    }
    std::set<uint32_t> seen;  // the transactions of a flow have one number
    for (const Entry& entry : DecodeTimeline(best_.result.attachment)) {
      if (entry.kind == kind && seen.insert(entry.number).second) numbers.push_back(entry.number);
    }
    return numbers;
  }

  // Tries to remove ever shorter runs of consecutive items.
  bool Reduce(Selection Case::* field, Entry::Kind kind, uint32_t most) {
    std::vector<uint32_t> numbers = Occurred(field, kind, most);
    const size_t before = numbers.size();
    for (size_t length = before; length > 0; length = std::min(length / 2, numbers.size())) {
      for (size_t begin = 0; begin < numbers.size() && !out_of_time_;) {
        Case candidate = best_.run;
        std::set<uint32_t>& kept = (candidate.*field).emplace();
        for (size_t i = 0; i < numbers.size(); ++i) {
          if (i < begin || i >= begin + length) kept.insert(numbers[i]);
        }
        if (Try(candidate)) {
          numbers = Occurred(field, kind, most);
        } else {
          begin += length;
        }
      }
    }
    return numbers.size() < before;
  }

  Failure best_;
  const CaseRunner runner_;
  bool out_of_time_ = false;
};

}  // namespace

Failure ShrinkCase(Failure failure, CaseRunner runner) {
  return CaseShrinker(std::move(failure), runner).Run();
}

}  // namespace graphdb::sim::rehearse
