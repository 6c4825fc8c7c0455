// LoopRef: the way from one event loop to an object that belongs to another (core/env/loops.h).
//
//   const uint64_t size = co_await cache.Call("cache.size", [](Cache& own) { return own.size(); });
//
// The function runs on the object's loop. It and its result must not refer to anything that the
// other loop may change. If both loops are the same, it runs inside the call.
//
// Invariant: the calls through one LoopRef begin in their order.
//
// Immutable. It is used on the loop for which it was made.
#pragma once

#include <type_traits>
#include <utility>

#include "core/env/loops.h"
#include "core/env/task.h"

namespace graphdb::env {

template <typename T>
class LoopRef {
  template <typename Result>
  struct ValueOf {
    using Type = Result;
  };
  template <typename Value>
  struct ValueOf<Task<Value>> {
    using Type = Value;
  };

 public:
  // For the object's own loop.
  explicit LoopRef(T& object) : object_(&object) {}
  LoopRef(T& object, LoopId owner, LoopId user, Loops& loops)
      : object_(&object), loops_(&loops), owner_(owner), user_(user) {}

  // Null unless the object belongs to this loop.
  T* local() const { return loops_ == nullptr ? object_ : nullptr; }
  // For code that has reached the object's loop by another message.
  T& OnItsLoop() const { return *object_; }

  // `function` takes a T&, and returns a value or a Task. It lives until that task has ended.
  template <typename Function, typename Value = ValueOf<std::invoke_result_t<Function&, T&>>::Type>
  Completion<Value> Call(const char* kind, Function function) const {
    Completion<Value> done;
    if (loops_ == nullptr) {
      Start(*object_, std::move(function),
            [done](Value value) mutable { done.Resolve(std::move(value)); });
      return done;
    }
    auto answer = [loops = loops_, user = user_, kind, done](Value value) mutable {
      loops->Send(user, kind, [done = std::move(done), value = std::move(value)]() mutable {
        done.Resolve(std::move(value));
      });
    };
    Tell(kind, [function = std::move(function), answer = std::move(answer)](T& object) mutable {
      Start(object, std::move(function), std::move(answer));
    });
    return done;
  }

  // The same without a result.
  template <typename Function>
  void Tell(const char* kind, Function function) const {
    if (loops_ == nullptr) return function(*object_);
    loops_->Send(owner_, kind, [object = object_, function = std::move(function)]() mutable {
      function(*object);
    });
  }

 private:
  template <typename Function, typename Done>
  static void Start(T& object, Function function, Done done) {
    using Result = std::invoke_result_t<Function&, T&>;
    if constexpr (std::is_same_v<Result, typename ValueOf<Result>::Type>) {
      done(function(object));
    } else {
      Await(object, std::move(function), std::move(done));
    }
  }

  template <typename Function, typename Done>
  static task_internal::Detached Await(T& object, Function function, Done done) {
    done(co_await function(object));
  }

  T* object_;
  Loops* loops_ = nullptr;
  LoopId owner_;
  LoopId user_;
};

// Calls `done` with the value, now or when there is one.
template <typename Value, typename Done>
task_internal::Detached WhenResolved(Completion<Value> completion, Done done) {
  done(co_await completion);
}

}  // namespace graphdb::env
