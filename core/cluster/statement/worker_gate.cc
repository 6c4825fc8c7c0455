#include "core/cluster/statement/worker_gate.h"

#include "core/base/check.h"
#include "core/cluster/statement/statement.h"

namespace graphdb::cluster::statement {
namespace {

constexpr size_t kFirstJobsPerThread = 8;

// Statements that differ only in their numbers usually cost about the same.
std::string WithoutDigits(std::string text) {
  std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
  return text;
}

}  // namespace

bool WorkerGate::Expects(const std::string& text) const {
  if (heavy_texts_.empty() && waiting_.empty()) return false;
  const std::string similar = WithoutDigits(text);
  return heavy_texts_.contains(similar) ||
         (!waiting_.empty() && waiting_.rbegin()->second.text == similar);
}

void WorkerGate::Enter(Statement& statement) {
  waiting_.emplace(statement.number(), Waiter{&statement, WithoutDigits(statement.text())});
  if (!statement.stopped().ok()) Open(statement);
  Advance();
}

void WorkerGate::Open(Statement& statement) {
  if (waiting_.erase(statement.number()) == 0) return;
  ++passed_;
  statement.BeginFirstJob();
}

void WorkerGate::Leave() {
  GRAPHDB_CHECK_GT(passed_, 0u);
  --passed_;
  Advance();
}

void WorkerGate::SetHeavyTexts(const std::set<std::string>& texts) {
  heavy_texts_.clear();
  for (const std::string& text : texts) heavy_texts_.insert(WithoutDigits(text));
  Advance();
}

Statement* WorkerGate::Next() const {
  if (waiting_.empty()) return nullptr;
  Statement* const oldest = waiting_.begin()->second.statement;
  if (passed_ >= kFirstJobsPerThread * oldest->workers()->threads()) return nullptr;
  if (heavy_texts_.empty()) return oldest;
  for (auto it = waiting_.rbegin(); it != waiting_.rend(); ++it) {
    if (!heavy_texts_.contains(it->second.text)) return it->second.statement;
  }
  return nullptr;
}

void WorkerGate::Advance() {
  while (Statement* const next = Next()) Open(*next);
}

}  // namespace graphdb::cluster::statement
