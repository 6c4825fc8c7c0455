// Checklist: the lines of `migrate preflight` and `migrate postflight`, and the measurements that
// both commands make.
//
// Invariant: a line passes only on a complete measurement. If a part is missing, the line fails
// when the rest already breaks the limit, and is otherwise reported as not measured.
//
// Not synchronised.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "prod/cli/command.h"
#include "prod/cli/node_poller.h"

namespace graphdb::cli {

enum class Verdict { kPassed, kFailed, kNotMeasured, kSkipped };

struct Finding {
  Verdict verdict = Verdict::kNotMeasured;
  std::string value;  // if it was not measured, the reason
};

Finding Judge(bool passed, std::string value);
Finding NotMeasured(std::string reason);
Finding NotMeasured(const absl::Status& error);

struct ChecklistLine {
  std::string name;  // for --skip and for scripts
  std::string title;
  std::string limit;
  std::string remedy;
  std::function<Finding()> measure;
};

// The --skip option.
Option SkipOption(std::vector<std::string>* names);

// Measures the lines in order, except those in `skip`, and prints the result. Returns kOk only if
// all of them passed.
ExitCode RunChecklist(const std::vector<ChecklistLine>& lines, const std::vector<std::string>& skip,
                      const Console& console);

// Whether the database has formed and all of its nodes are healthy.
Finding MeasureHealth(client::Client* client);

// Whether no node has logged an error within `window`. With `whole_window`, a node that started
// later cannot tell, because its earlier lines are gone.
Finding MeasureLogs(NodePoller* poller, Duration window, bool whole_window);

// Fails if any node has not answered.
absl::StatusOr<std::vector<NodeReply>> AskAllNodes(NodePoller* poller,
                                                   const v1::OperatorQuestion& question);

}  // namespace graphdb::cli
