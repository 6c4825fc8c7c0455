#include "sim/history/history_clients.h"

namespace graphdb::sim {

void HistoryClients::Start() {
  if (caller_.world().options().backup_keep == Duration()) return;
  started_ = true;
  running_ = 3;
  const auto ended = [this](bool) { --running_; };
  Spawn(backup_.Run(), ended);
  Spawn(feed_.Run(), ended);
  Spawn(past_.Run(), ended);
}

MaybeViolation HistoryClients::Judge(const env::KvReader& engine,
                                     const std::map<std::string, std::string>& collected) const {
  if (!started_ || violation()) return violation();
  VersionHistory model;
  model.AddEngine(engine);
  for (const auto& [key, value] : collected) model.Add(key, value);
  if (auto found = backup_.Judge(model)) return found;
  if (auto found = feed_.Judge(model)) return found;
  return past_.Judge(model);
}

}  // namespace graphdb::sim
