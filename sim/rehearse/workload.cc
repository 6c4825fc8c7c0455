#include "sim/rehearse/workload.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "sim/rehearse/value_text.h"

namespace graphdb::sim::rehearse {
namespace {

// The operator begins after 40 requests, and every load has at least twice as many.
constexpr int64_t kFirstOnceRequest = 41;
constexpr int64_t kLastOnceRequest = 80;
// A run may end before a client has sent more transactions than this.
constexpr uint64_t kShortRecording = 50;

}  // namespace

void PassOn(const v1::QueryRows& rows, Values* values) {
  for (int i = 0; i < rows.columns_size(); ++i) {
    values->erase(rows.columns(i));
    if (!rows.rows().empty()) values->emplace(rows.columns(i), rows.rows(0).values(i));
  }
}

Workload::Workload(const System& system, uint64_t seed)
    : system_(system), seed_(seed), statements_(system.statements) {
  Random random(StreamSeed(seed, "rehearse.once", 0));
  auto number = static_cast<uint32_t>(random.Between(kFirstOnceRequest, kLastOnceRequest));
  uint64_t sum = 0;
  for (const Statement& one : statements_) {
    if (one.when == When::kOnce)
      once_[std::exchange(number, number + kBurstRequests)] = weight_sums_.size();
    if (one.when == When::kSetUp) setup_text_ += WordsOf(one.steps);
    weight_sums_.push_back(sum += one.when == When::kDrawn ? one.weight : 0);
  }
}

uint32_t Workload::IndexOf(const Job& job) const {
  return static_cast<uint32_t>(job.statement - statements_.data());
}

Job Workload::Request(uint32_t number) const {
  if (once_.contains(number)) return Draw(statements_[once_.at(number)], number);
  if (system_.recorded.empty()) {
    const uint64_t lot =
        Random(StreamSeed(seed_, "rehearse.choice", number)).Below(weight_sums_.back());
    const auto index = absl::c_upper_bound(weight_sums_, lot) - weight_sums_.begin();
    return Draw(statements_[static_cast<size_t>(index)], number);
  }
  // Each request of a burst belongs to one user, who goes through the recording again and again.
  const uint64_t user = (number - 1) % kBurstRequests;
  const uint64_t length = system_.recorded.size();
  uint64_t place = (number - 1) / kBurstRequests;
  if (length > kShortRecording && user > 0)
    place += StreamSeed(seed_, "rehearse.user", user) % length;
  const RecordedTransaction& recorded = system_.recorded[place % length];
  return {&statements_[recorded.statement],
          &recorded.steps,
          {},
          place / length * kBurstRequests + user};
}

Job Workload::Draw(const Statement& statement, uint64_t number, Values inherited) const {
  Job job{&statement, &statement.steps, std::move(inherited)};
  Random random(StreamSeed(StreamSeed(seed_, "rehearse.values", number), "", IndexOf(job)));
  for (const auto& [name, generator] : statement.parameters) {
    job.values[name] = generator.Draw(random, number);
  }
  return job;
}

std::optional<Job> Workload::Following(const Job& job, uint32_t number, Values values) const {
  const size_t index = IndexOf(job) + 1;
  if (index == statements_.size() || statements_[index].when != When::kThen) return std::nullopt;
  Job next = Draw(statements_[index], number, std::move(values));
  return QueryOf(next, 0, next.values) ? std::optional(std::move(next)) : std::nullopt;
}

std::optional<v1::QueryRequest> Workload::QueryOf(const Job& job, size_t step,
                                                  const Values& values) const {
  v1::QueryRequest query = job.steps->at(step).query;
  for (v1::MapEntry& entry : *query.mutable_parameters()->mutable_entries()) {
    if (job.round != 0) RenewUuids(job.round, entry.mutable_value());
  }
  for (const std::string& name : job.steps->at(step).needs) {
    if (!values.contains(name)) return std::nullopt;
    v1::MapEntry* const entry = query.mutable_parameters()->add_entries();
    entry->set_key(name);
    *entry->mutable_value() = values.at(name);
  }
  return query;
}

// NOLINTNEXTLINE(misc-no-recursion): Bolt limits the depth of a value.
void Workload::RenewUuids(uint64_t round, v1::Value* value) const {
  if (value->has_list_value()) {
    for (v1::Value& item : *value->mutable_list_value()->mutable_items()) RenewUuids(round, &item);
  } else if (value->has_map_value()) {
    for (v1::MapEntry& entry : *value->mutable_map_value()->mutable_entries()) {
      RenewUuids(round, entry.mutable_value());
    }
  }
  const std::string& text = value->string_value();
  if (!IsUuid(text)) return;
  if (!is_stored_.contains(text)) {
    is_stored_[text] = absl::StrContains(setup_text_, text) ||
                       (system_.graph && absl::StrContains(system_.graph->snapshot, text));
  }
  Random random(StreamSeed(seed_, text, round));
  if (!is_stored_[text]) value->set_string_value(DrawUuid(random));
}

}  // namespace graphdb::sim::rehearse
