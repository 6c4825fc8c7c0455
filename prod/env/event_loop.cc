#include "prod/env/event_loop.h"

#include <algorithm>
#include <chrono>

namespace graphdb::prod {
namespace {

// A long queue of posted events delays the timers, and with them the heartbeats, by about this
// much.
constexpr Duration kTimersWaitMax = Duration::Milliseconds(10);
// How long a callback of AtEndOfTurn waits while events keep arriving.
constexpr Duration kTurnMax = Duration::Milliseconds(4);
// Waking a thread costs as much as several small events, so those of this time share one call.
constexpr Duration kWakeDelayMax = Duration::Microseconds(200);

// Null while the thread polls, where it may post and then go on waiting.
EventLoop*& LoopOfRunningEvent() {
  thread_local EventLoop* loop = nullptr;
  return loop;
}

}  // namespace

env::TimerId EventLoop::After(Duration delay, const char* kind, Callback callback) {
  const env::TimerId id = next_timer_;
  next_timer_ = next_timer_.Next();
  const Instant at = clock_->Monotonic() + std::max(delay, Duration());
  timers_.emplace(TimerKey(at, id), Event{kind, std::move(callback)});
  due_.emplace(id, at);
  return id;
}

void EventLoop::Cancel(env::TimerId timer) {
  const auto found = due_.find(timer);
  if (found == due_.end()) return;
  timers_.erase(TimerKey(found->second, timer));
  due_.erase(found);
}

void EventLoop::Add(std::vector<Event>* queue, Event event) {
  EventLoop* const sender = LoopOfRunningEvent();
  const bool wakes_later = sender != nullptr && sender != this;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (dropped_) return;  // the callback dies with the parameter, outside the lock's scope
    queue->push_back(std::move(event));
    if (queue == &urgent_) has_urgent_.store(true);
    if (!waiting_) return;
    waiting_ = wakes_later;
  }
  if (!wakes_later) return Wake();
  if (std::ranges::count(sender->to_wake_, this) == 0) sender->to_wake_.push_back(this);
}

void EventLoop::WakeOthers() {
  for (EventLoop* const other : to_wake_) {
    std::unique_lock<std::mutex> lock(other->mutex_);
    if (!std::exchange(other->waiting_, false)) continue;
    lock.unlock();
    other->Wake();
  }
  to_wake_.clear();
}

void EventLoop::Post(const char* kind, Callback callback) {
  Add(&posted_, {kind, std::move(callback)});
}

void EventLoop::PostUrgent(const char* kind, Callback callback) {
  Add(&urgent_, {kind, std::move(callback)});
}

void EventLoop::AtEndOfTurn(Callback callback) { at_end_of_turn_.push_back(std::move(callback)); }

void EventLoop::Stop() {
  {
    // Under the lock, or the wake-up could fall between test and wait.
    const std::lock_guard<std::mutex> lock(mutex_);
    stop_.store(true);
    if (!std::exchange(waiting_, false)) return;
  }
  Wake();
}

void EventLoop::RunOne(Event event) {
  const Instant begin = clock_->Monotonic();
  LoopOfRunningEvent() = this;
  event.callback();
  LoopOfRunningEvent() = nullptr;
  const Duration took = clock_->Monotonic() - begin;
  busy_ = busy_ + took;
  const int64_t us = took.nanoseconds() / 1'000;
  if (us > longest_us_.load(std::memory_order_relaxed)) longest_us_.store(us);
  events_.fetch_add(1, std::memory_order_relaxed);
}

void EventLoop::RunUrgent() {
  if (!has_urgent_.load()) return;
  std::vector<Event> urgent;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    urgent.swap(urgent_);
    has_urgent_.store(false);
  }
  for (Event& event : urgent) {
    if (!stop_.load()) RunOne(std::move(event));
  }
}

void EventLoop::RunDueTimers() {
  // A timer set by one of these waits for the next round, so posts get their turn.
  const Instant now = clock_->Monotonic();
  // A heartbeat that has arrived is seen before the timer that would miss it.
  if (now - polled_ >= kTimersWaitMax) {
    Poll(Duration());
    polled_ = now;
  }
  for (RunUrgent(); !stop_.load() && !timers_.empty() && timers_.begin()->first.first <= now;
       RunUrgent()) {
    auto node = timers_.extract(timers_.begin());
    due_.erase(node.key().second);
    RunOne(std::move(node.mapped()));
  }
}

std::optional<Duration> EventLoop::PrepareToWait() {
  std::optional<Duration> wait;
  if (!timers_.empty()) {
    wait = std::max(timers_.begin()->first.first - clock_->Monotonic(), Duration());
  }
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!posted_.empty() || !urgent_.empty() || stop_.load()) wait = Duration();
  waiting_ = wait != Duration();
  return wait;
}

void EventLoop::NoteAwake() {
  const std::lock_guard<std::mutex> lock(mutex_);
  waiting_ = false;
}

void EventLoop::Poll(std::optional<Duration> wait) {
  std::unique_lock<std::mutex> lock(mutex_);
  const auto woken = [this] { return !waiting_; };
  if (wait.has_value()) {
    wake_.wait_for(lock, std::chrono::nanoseconds(wait->nanoseconds()), woken);
  } else {
    wake_.wait(lock, woken);
  }
  waiting_ = false;
}

void EventLoop::EndTurn() {
  while (!at_end_of_turn_.empty()) {
    for (Callback& callback : std::exchange(at_end_of_turn_, {})) callback();
  }
  turn_began_ = clock_->Monotonic();
}

bool EventLoop::RunPosted() {
  std::vector<Event> batch;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    batch.swap(posted_);
  }
  for (Event& event : batch) {
    RunUrgent();
    if (stop_.load()) break;
    RunOne(std::move(event));
    const Instant now = clock_->Monotonic();
    if (now - std::max(woke_others_, polled_) >= kWakeDelayMax) {
      WakeOthers();
      woke_others_ = now;
    }
    if (now - turn_began_ < kTurnMax) continue;
    if (now - polled_ >= kTimersWaitMax) RunDueTimers();
    EndTurn();
  }
  return !batch.empty();
}

void EventLoop::Run() {
  while (!stop_.load()) {
    const std::optional<Duration> wait = at_end_of_turn_.empty() ? PrepareToWait() : Duration();
    Poll(wait);
    polled_ = clock_->Monotonic();
    if (wait != Duration()) turn_began_ = polled_;
    if (!RunPosted()) EndTurn();
    RunDueTimers();
    WakeOthers();
  }
  EndTurn();
  WakeOthers();
}

void EventLoop::DropAll() {
  std::vector<Event> posted;
  std::vector<Event> urgent;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    dropped_ = true;
    posted.swap(posted_);
    urgent.swap(urgent_);
  }
  // Destroying a callback may cancel timers, so they leave the maps first.
  std::map<TimerKey, Event> timers;
  timers.swap(timers_);
  due_.clear();
  at_end_of_turn_.clear();
}

}  // namespace graphdb::prod
