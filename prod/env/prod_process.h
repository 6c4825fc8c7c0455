// ProdProcess: env::Process for a real process. Halt says why and leaves at
// once, without destructors: nothing unsent may be sent by them.
//
// Core knows no paths, so what it finds damaged is named with the folders here.
//
// Thread-safe, but for the setters, which come before anything that may halt.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/env/env.h"

namespace graphdb::prod {

class ProdProcess : public env::Process {
 public:
  explicit ProdProcess(env::EventLog* log) : log_(log) {}
  [[noreturn]] void Halt(const absl::Status& reason) override;

  // Halt calls it after it has logged the reason. It need not return.
  void SetLastStep(std::function<void(const absl::Status&)> step) { last_step_ = std::move(step); }
  // Is added to the message of damage.
  void SetRepairAdvice(std::string advice) { advice_ = std::move(advice); }
  void SetFolders(absl::string_view engine, absl::string_view log);
  // With the folders where something is damaged; others stay as they are.
  absl::Status WithFolders(const absl::Status& reason) const;

 private:
  env::EventLog* const log_;
  std::string folders_;
  std::string advice_;
  std::function<void(const absl::Status&)> last_step_;
};

}  // namespace graphdb::prod
