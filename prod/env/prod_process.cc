#include "prod/env/prod_process.h"

#include <unistd.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "prod/env/stderr_queue.h"
#include "prod/exit/exit_code.h"

namespace graphdb::prod {

void ProdProcess::Halt(const absl::Status& reason) {
  log_->Log(env::LogLevel::kError, "process",
            absl::StrCat("halted: ", WithFolders(reason).ToString()));
  if (last_step_) last_step_(reason);
  FlushStderr();
  _exit(ExitCodeOf(reason));
}

void ProdProcess::SetFolders(absl::string_view engine, absl::string_view log) {
  folders_ = absl::StrCat(" (log in ", log, ", engine in ", engine, ")");
}

absl::Status ProdProcess::WithFolders(const absl::Status& reason) const {
  if (!absl::IsDataLoss(reason)) return reason;
  const bool advises = !advice_.empty() && !absl::StrContains(reason.message(), advice_);
  return absl::DataLossError(
      absl::StrCat(reason.message(), folders_, advises ? "; " + advice_ : ""));
}

}  // namespace graphdb::prod
