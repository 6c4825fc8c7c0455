#include "sim/history/history_clients.h"

namespace graphdb::sim {

void HistoryClients::Start() {
  const RunOptions& options = caller_.world().options();
  const auto start = [this](Task<void> client) {
    ++running_;
    Spawn(std::move(client), [this] { --running_; });
  };
  if (options.knobs.history_seconds > 0 && caller_.dense()) start(times_.Run());
  if (options.backup_keep == Duration()) return;
  started_ = true;
  start(backup_.Run());
  start(feed_.Run());
  start(past_.Run());
  if (options.knobs.hold_budget_bytes > NodeKnobs().hold_budget_bytes) start(files_.Run());
}

MaybeViolation HistoryClients::Judge(const env::KvReader& engine,
                                     const std::map<std::string, std::string>& collected) const {
  if (!started_ || violation()) return violation();
  VersionHistory model;
  model.AddEngine(engine);
  for (const auto& [key, value] : collected) model.Add(key, value);
  if (auto found = backup_.Judge(model)) return found;
  if (auto found = feed_.Judge(model)) return found;
  if (auto found = files_.Judge(model)) return found;
  return past_.Judge(model);
}

}  // namespace graphdb::sim
