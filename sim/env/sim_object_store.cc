#include "sim/env/sim_object_store.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace graphdb::sim {
namespace {

constexpr Duration kLatencyMax = Duration::Milliseconds(30);
constexpr Duration kLongMax = Duration::Seconds(4);
constexpr uint64_t kUnconfirmedMax = 6;

// What becomes of one call.
struct Fate {
  std::optional<Duration> effect_after;
  Duration answer_after;
  absl::Status error = {};  // replaces the result
};

Fate AccessDenied() {
  return {std::nullopt, kLatencyMax, absl::PermissionDeniedError("access denied (injected)")};
}

template <typename T>
Task<T> Await(Completion<T> completion) {
  co_return co_await completion;
}

}  // namespace

class SimObjectStores::Store final : public env::ObjectStore {
 public:
  explicit Store(SimObjectStores& owner) : owner_(owner), bucket_(owner.bucket_) {}

  bool encrypts() const override { return false; }

  Completion<absl::Status> Put(std::string name, std::string bytes) override {
    const Fate fate = DrawFate(&name);
    return Call<absl::Status>(
        fate, [name = std::move(name), bytes = std::move(bytes)](env::ObjectStore& store) {
          return store.Put(name, bytes);
        });
  }

  Completion<absl::StatusOr<std::string>> Get(std::string name) override {
    return Call<absl::StatusOr<std::string>>(
        DrawFate(), [name = std::move(name)](env::ObjectStore& store) { return store.Get(name); });
  }

  Completion<absl::StatusOr<env::ObjectPage>> List(std::string after) override {
    return Call<absl::StatusOr<env::ObjectPage>>(
        bucket_.refuses_list ? AccessDenied() : DrawFate(),
        [after = std::move(after)](env::ObjectStore& store) { return store.List(after); });
  }

  Completion<absl::Status> Remove(std::string name) override {
    return Call<absl::Status>(
        bucket_.refuses_remove ? AccessDenied() : DrawFate(),
        [name = std::move(name)](env::ObjectStore& store) { return store.Remove(name); });
  }

 private:
  // `put` is the name of the object if the call is a Put.
  Fate DrawFate(const std::string* put = nullptr) {
    Random& random = owner_.random_;
    const Duration now = owner_.scheduler_.loop().now();
    const Duration there = random.UniformDuration(kLatencyMax);
    const Duration back = there + Duration::Microseconds(1) + random.UniformDuration(kLatencyMax);
    const Duration late = random.UniformDuration(kLongMax);
    const absl::Status broken = absl::UnavailableError("the connection broke (injected)");
    const uint64_t fault = random.Chance(bucket_.fault_ppm, 1'000'000) ? 1 + random.Below(10) : 0;
    if (fault != 0) bucket_.calm_from = std::max(bucket_.calm_from, now + back + late);
    if (fault == 1) bucket_.down_until = now + late;
    if (fault == 2) bucket_.full_until = now + late;
    if (fault == 3 && put != nullptr)
      bucket_.unconfirmed[*put] = static_cast<int>(1 + random.Below(kUnconfirmedMax));
    if (now < bucket_.down_until || fault == 4) return {std::nullopt, back, broken};
    if (now < bucket_.full_until && put != nullptr)
      return {std::nullopt, back, absl::ResourceExhaustedError("the target is full (injected)")};
    const auto unconfirmed =
        put == nullptr ? bucket_.unconfirmed.end() : bucket_.unconfirmed.find(*put);
    if (unconfirmed != bucket_.unconfirmed.end() && unconfirmed->second-- > 0)
      return {there, back, broken};
    if (fault == 5 || fault == 6) return {there, back, broken};
    if (fault == 7) return {late, back, broken};
    if (fault == 8) return {there + late, back + late};
    return {there, fault > 8 ? back + late : back};
  }

  template <typename T, typename Effect>
  Completion<T> Call(const Fate& fate, Effect effect) {
    EventLoop& loop = owner_.scheduler_.loop();
    const auto result = std::make_shared<std::optional<T>>();
    if (fate.effect_after.has_value()) {
      loop.After(*fate.effect_after, loop.LifeOf(kWorldActor), "bucket.call",
                 [result, &store = bucket_.store, effect = std::move(effect)] {
                   result->emplace(env::RunBlocking(Await(effect(store)), nullptr));
                 });
    }
    Completion<T> done;
    owner_.scheduler_.Complete(fate.answer_after, "bucket.answer", fate.error.raw_code(),
                               [done, result, error = fate.error]() mutable {
                                 done.Resolve(error.ok() ? std::move(result->value()) : T(error));
                               });
    return done;
  }

  SimObjectStores& owner_;
  SimBucket& bucket_;
};

absl::StatusOr<std::shared_ptr<env::ObjectStore>> SimObjectStores::Open(const std::string& url) {
  if (url != kBucketUrl) return absl::InvalidArgumentError("there is no such target");
  return std::make_shared<Store>(*this);
}

}  // namespace graphdb::sim
