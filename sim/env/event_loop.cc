#include "sim/env/event_loop.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "sim/env/mixing.h"

namespace graphdb::sim {
namespace {

constexpr char kMessageKind[] = "net.message";
constexpr int kHashMarkShift = 24;
constexpr int kSequenceBits = 40;
constexpr uint64_t kSequenceMask = (uint64_t{1} << kSequenceBits) - 1;

}  // namespace

std::string ActorName(ActorId actor) {
  if (actor == kWorldActor) return "world";
  if (IsNodeActor(actor)) return absl::StrCat("node", actor.value());
  if (IsSourceActor(actor))
    return absl::StrCat("source", actor.value() - SourceActor(0).value() + 1);
  if (IsProxyActor(actor)) return absl::StrCat("proxy", actor.value() - ProxyActor(0).value() + 1);
  return absl::StrCat("client", actor.value() - 1 - kNodeCountMax);
}

EventLoop::EventLoop(uint64_t seed, EventLoop* shared)
    : seed_(seed),
      queue_(shared == nullptr ? std::make_shared<Queue>() : shared->queue_),
      hash_mark_(uint64_t{queue_->loops++} << kHashMarkShift) {
  Actor& world = ActorOf(kWorldActor);
  world.incarnation = 1;
  world.alive = true;
}

EventLoop::~EventLoop() {
  for (Actor& actor : actors_) actor.alive = false;
  PurgeEnded();
  for (Event& event : queue_->slots) {
    if (event.loop == this && event.state == State::kPending) event.state = State::kCancelled;
  }
}

EventLoop::Actor& EventLoop::ActorOf(ActorId actor) {
  if (actor.value() >= actors_.size()) actors_.resize(actor.value() + 1);
  return actors_[actor.value()];
}

Life EventLoop::Begin(ActorId actor) {
  Actor& state = ActorOf(actor);
  GRAPHDB_CHECK(!state.alive) << ActorName(actor) << " has a life already";
  state.alive = true;
  state.paused_until = Duration();
  ++state.incarnation;
  return Life{actor, state.incarnation};
}

void EventLoop::End(ActorId actor) {
  Actor& state = ActorOf(actor);
  if (!state.alive) return;
  state.alive = false;
  queue_->purge_due = true;
  ended_ = true;
}

bool EventLoop::Alive(Life life) const {
  if (life.actor.value() >= actors_.size()) return false;
  const Actor& state = actors_[life.actor.value()];
  return state.alive && state.incarnation == life.incarnation;
}

bool EventLoop::HasLife(ActorId actor) const {
  return actor.value() < actors_.size() && actors_[actor.value()].alive;
}

Life EventLoop::LifeOf(ActorId actor) const {
  GRAPHDB_CHECK(HasLife(actor)) << ActorName(actor);
  return Life{actor, actors_[actor.value()].incarnation};
}

void EventLoop::PauseUntil(ActorId actor, Duration until) {
  Actor& state = ActorOf(actor);
  state.paused_until = std::max(state.paused_until, until);
}

bool EventLoop::Paused(ActorId actor, Duration time) const {
  return actor.value() < actors_.size() && actors_[actor.value()].paused_until > now() + time;
}

uint64_t EventLoop::Draw(ActorId actor) {
  Actor& state = ActorOf(actor);
  if (state.draw_time != queue_->now.nanoseconds()) {
    state.draw_time = queue_->now.nanoseconds();
    state.draws = 0;
  }
  return Mix(seed_ ^ salt_, actor.value(), static_cast<uint64_t>(state.draw_time), state.draws++);
}

uint32_t EventLoop::NewSlot() {
  if (queue_->free_slots.empty()) {
    queue_->slots.emplace_back();
    return static_cast<uint32_t>(queue_->slots.size() - 1);
  }
  const uint32_t slot = queue_->free_slots.back();
  queue_->free_slots.pop_back();
  return slot;
}

void EventLoop::FreeSlot(uint32_t slot) {
  Event& event = queue_->slots[slot];
  event.state = State::kFree;
  ++event.generation;
  queue_->free_slots.push_back(slot);
}

void EventLoop::Push(Duration when, uint32_t slot) {
  const int64_t time = std::max(when, queue_->now).nanoseconds();
  uint64_t tie = Draw(queue_->slots[slot].life.actor) >> kSequenceBits;
  if (!choices_.TieIsDrawn(time)) tie = 0;
  const uint64_t order = (tie << kSequenceBits) | queue_->sequence++;
  queue_->heap.push_back({time, order, slot});
  std::push_heap(queue_->heap.begin(), queue_->heap.end(), Later());
}

EventId EventLoop::At(Duration when, Life life, const char* kind, Callback callback,
                      uint64_t payload) {
  if (!Alive(life)) return kNoEvent;
  const uint32_t slot = NewSlot();
  Event& event = queue_->slots[slot];
  event.state = State::kPending;
  event.loop = this;
  event.is_message = false;
  event.life = life;
  event.kind = kind;
  event.payload = payload;
  event.callback = std::move(callback);
  const EventId id((uint64_t{event.generation} << 32) | slot);
  Push(when, slot);
  return id;
}

EventId EventLoop::Soon(Life life, const char* kind, Callback callback, uint64_t payload) {
  const uint64_t bound = static_cast<uint64_t>(hop_max_.nanoseconds());
  const uint64_t hop = bound == 0 ? 0 : Draw(life.actor) % bound;
  return After(Duration::Nanoseconds(static_cast<int64_t>(hop)), life, kind, std::move(callback),
               payload);
}

void EventLoop::Deliver(Duration when, ActorId from, ActorId to, uint64_t number,
                        std::string message) {
  const uint32_t slot = NewSlot();
  Event& event = queue_->slots[slot];
  event.state = State::kPending;
  event.loop = this;
  event.is_message = true;
  event.life = Life{to, 0};
  event.from = from;
  event.kind = kMessageKind;
  event.payload = number;
  event.message = std::move(message);
  Push(when, slot);
}

void EventLoop::Cancel(EventId id) {
  const uint32_t slot = static_cast<uint32_t>(id.value());
  if (slot >= queue_->slots.size()) return;
  Event& event = queue_->slots[slot];
  if (event.generation != id.value() >> 32 || event.state != State::kPending) return;
  event.state = State::kCancelled;
  // Goes last: its destructor may schedule or cancel.
  const Callback doomed = std::exchange(event.callback, nullptr);
  if (++queue_->cancelled > queue_->heap.size() / 2) SweepCancelled();
}

// Nearly every timeout is cancelled. Left until their time, they are most of the heap.
void EventLoop::SweepCancelled() {
  queue_->cancelled = 0;
  std::erase_if(queue_->heap, [this](const Entry& entry) {
    if (queue_->slots[entry.slot].state != State::kCancelled) return false;
    FreeSlot(entry.slot);
    return true;
  });
  std::make_heap(queue_->heap.begin(), queue_->heap.end(), Later());
}

bool EventLoop::Settle() {
  while (!queue_->heap.empty()) {
    const Entry entry = queue_->heap.front();
    Event& event = queue_->slots[entry.slot];
    const bool drop =
        event.state != State::kPending || (!event.is_message && !event.loop->Alive(event.life));
    const Duration paused_until =
        drop ? Duration() : event.loop->ActorOf(event.life.actor).paused_until;
    if (!drop && paused_until.nanoseconds() <= entry.time) return true;
    Pop();
    if (!drop) {
      event.loop->Push(paused_until, entry.slot);
      continue;
    }
    event.callback = nullptr;
    FreeSlot(entry.slot);
  }
  return false;
}

EventLoop::Entry EventLoop::Pop() {
  std::pop_heap(queue_->heap.begin(), queue_->heap.end(), Later());
  const Entry entry = queue_->heap.back();
  queue_->heap.pop_back();
  if (choices_.recording()) choices_.NoteOrder(entry.time, entry.order & kSequenceMask);
  return entry;
}

Tape EventLoop::RecordedTape() {
  for (const Entry& entry : queue_->heap) {
    const bool now = entry.time == queue_->now.nanoseconds();
    if (now && choices_.recording()) choices_.NoteOrder(entry.time, entry.order & kSequenceMask);
  }
  return choices_.tape();
}

bool EventLoop::NextDue(Duration* when) {
  if (!Settle()) return false;
  *when = Duration::Nanoseconds(queue_->heap.front().time);
  return true;
}

EventLoop* EventLoop::NextLoop() {
  return Settle() ? queue_->slots[queue_->heap.front().slot].loop : nullptr;
}

bool EventLoop::RunOne() {
  if (!Settle()) return false;
  const Entry entry = Pop();
  queue_->slots[entry.slot].loop->Dispatch(entry);
  return true;
}

void EventLoop::RunUntil(Duration end) {
  Duration due;
  while (NextDue(&due) && due <= end) RunOne();
  queue_->now = std::max(queue_->now, end);
}

void EventLoop::Dispatch(const Entry& entry) {
  queue_->now = Duration::Nanoseconds(entry.time);
  Event& event = queue_->slots[entry.slot];
  const ActorId actor = event.life.actor;
  running_ = actor;
  last_ran_ = actor;
  last_kind_ = event.kind;
  if (event.is_message) {
    const ActorId from = event.from;
    const uint64_t number = event.payload;
    std::string message = std::move(event.message);
    queue_->hash.Add(queue_->events++, queue_->now,
                     (uint64_t{from.value()} << 32) | actor.value() | hash_mark_, kMessageKind,
                     HashBytes(message));
    FreeSlot(entry.slot);
    GRAPHDB_CHECK(sink_ != nullptr) << "a message without a network";
    sink_->Arrive(from, actor, number, std::move(message));
  } else {
    queue_->hash.Add(queue_->events++, queue_->now, actor.value() | hash_mark_, event.kind,
                     event.payload);
    Callback callback = std::move(event.callback);
    event.callback = nullptr;
    FreeSlot(entry.slot);
    callback();
  }
  running_ = kWorldActor;
  if (queue_->purge_due) PurgeEnded();
}

void EventLoop::PurgeEnded() {
  queue_->purge_due = false;
  // A destructor of a callback may schedule or cancel, so by index, not by iterator.
  for (size_t slot = 0; slot < queue_->slots.size(); ++slot) {
    Event& event = queue_->slots[slot];
    if (event.state != State::kPending || event.is_message || event.loop->Alive(event.life))
      continue;
    event.state = State::kCancelled;
    Callback doomed = std::move(event.callback);
    event.callback = nullptr;
  }
}

void EventLoop::FoldIntoTrace(const char* kind, uint64_t payload) {
  queue_->hash.Add(queue_->events, queue_->now, kWorldActor.value(), kind, payload);
}

}  // namespace graphdb::sim
