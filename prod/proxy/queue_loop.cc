#include "prod/proxy/queue_loop.h"

#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>

#include <memory>
#include <mutex>
#include <utility>

#include "prod/rpc/queue_tag.h"

namespace graphdb::prod {
namespace {

// Runs a callback from the queue once its time has come, and then destroys itself.
class Event final : public QueueTag {
 public:
  explicit Event(env::Scheduler::Callback callback) : callback_(std::move(callback)) {}

  void Set(grpc::CompletionQueue* queue, gpr_timespec when) {
    const std::lock_guard<std::mutex> lock(setting_);
    alarm_.Set(queue, when, static_cast<QueueTag*>(this));
  }

  void Done(bool) override {
    const std::unique_ptr<Event> self(this);
    // The thread that posted the event may still be inside Set.
    { const std::lock_guard<std::mutex> lock(setting_); }
    callback_();
  }

 private:
  env::Scheduler::Callback callback_;
  std::mutex setting_;
  grpc::Alarm alarm_;
};

}  // namespace

env::TimerId QueueLoop::After(Duration delay, const char*, Callback callback) {
  const env::TimerId id = next_timer_;
  next_timer_ = next_timer_.Next();
  timers_.emplace(id, std::move(callback));
  auto* const event = new Event([this, id] {
    auto timer = timers_.extract(id);
    if (!timer.empty()) timer.mapped()();
  });
  event->Set(queue_, gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                  gpr_time_from_nanos(delay.nanoseconds(), GPR_TIMESPAN)));
  return id;
}

void QueueLoop::Cancel(env::TimerId timer) { timers_.erase(timer); }

void QueueLoop::Post(const char*, Callback callback) {
  (new Event(std::move(callback)))->Set(queue_, gpr_inf_past(GPR_CLOCK_MONOTONIC));
}

void QueueLoop::Run() {
  void* tag = nullptr;
  bool ok = false;
  while (!stopped_ && queue_->Next(&tag, &ok)) static_cast<QueueTag*>(tag)->Done(ok);
}

}  // namespace graphdb::prod
