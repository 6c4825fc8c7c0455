#include "sim/check/rewrite_log.h"

namespace graphdb::sim {

std::shared_ptr<RewriteLog> RewriteLog::OfRun() {
  static std::weak_ptr<RewriteLog> current;  // LINT-OK(mutable-global): of the present run
  std::shared_ptr<RewriteLog> log = current.lock();
  if (log == nullptr) current = log = std::make_shared<RewriteLog>();
  return log;
}

}  // namespace graphdb::sim
