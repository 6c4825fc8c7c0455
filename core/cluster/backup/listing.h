// Lists a target page by page, and says how a reader outlasts a failure of the target.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/env/object_store.h"
#include "core/env/task.h"
#include "core/env/time.h"

namespace graphdb::cluster::backup {

// Waits after so many failures of one call in a row. Returns false to give up.
using Retry = std::function<Task<bool>(int failures, absl::Status error)>;

// It doubles with each failure, up to `longest`.
Duration PauseAfter(int failures, Duration longest);

// For a program without an event loop. It outlasts an outage of about a minute; once it has given
// up, it retries nothing more. `notify` may be null, and is told once of each outage that lasts.
Retry BlockingRetry(std::function<void(Duration)> wait_for,
                    std::function<void(const std::string&)> notify);

// Whether to repeat a call that has ended with `status`. Only kUnavailable is worth that. `retry`
// may be null.
Task<bool> ShouldRepeat(const Retry& retry, int failures, absl::Status status);

using Objects = std::vector<env::ObjectPage::Object>;
using VisitPage = std::function<Task<absl::Status>(const Objects&)>;

// Visits the objects whose names begin with `prefix`, in order. An error of `visit` ends it.
Task<absl::Status> ForEachPage(env::ObjectStore& store, std::string prefix, Retry retry,
                               VisitPage visit);

// For a function that must return a task but need not wait.
Task<absl::Status> Finished(absl::Status status);

}  // namespace graphdb::cluster::backup
