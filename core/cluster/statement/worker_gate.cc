#include "core/cluster/statement/worker_gate.h"

#include <utility>

#include "core/base/check.h"
#include "core/cluster/statement/statement.h"

namespace graphdb::cluster::statement {
namespace {

constexpr size_t kFirstJobsPerThread = 8;

}  // namespace

bool WorkerGate::Expects(const std::string& text) const {
  return heavy_texts_.contains(text) ||
         (!waiting_.empty() && waiting_.rbegin()->second->text() == text);
}

void WorkerGate::Enter(Statement& statement) {
  waiting_.emplace(statement.number(), &statement);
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

void WorkerGate::SetHeavyTexts(std::set<std::string> texts) {
  heavy_texts_ = std::move(texts);
  Advance();
}

Statement* WorkerGate::Next() const {
  if (waiting_.empty()) return nullptr;
  Statement* const oldest = waiting_.begin()->second;
  if (passed_ >= kFirstJobsPerThread * oldest->workers()->threads()) return nullptr;
  if (heavy_texts_.empty()) return oldest;
  for (auto it = waiting_.rbegin(); it != waiting_.rend(); ++it) {
    if (!heavy_texts_.contains(it->second->text())) return it->second;
  }
  return nullptr;
}

void WorkerGate::Advance() {
  while (Statement* const next = Next()) Open(*next);
}

}  // namespace graphdb::cluster::statement
