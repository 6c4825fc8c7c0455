#include "core/cluster/loops/call_relay.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "core/base/check.h"

namespace graphdb::cluster::loops {
namespace {

// While the client has something to read, the pause between two looks doubles from this.
constexpr Duration kFirstLook = Duration::Milliseconds(1);

// What the client's loop has seen.
struct Progress {
  size_t delivered = 0;              // bytes
  std::optional<size_t> unread = 0;  // of those; unset if the client has gone

  friend bool operator==(const Progress&, const Progress&) = default;
};

// The half that belongs to the loop that answers.
struct Answering {
  std::optional<size_t> Unread() const {
    if (!progress.unread.has_value()) return std::nullopt;
    GRAPHDB_CHECK_LE(progress.delivered, sent);
    const size_t on_the_way = sent - progress.delivered;
    return on_the_way + std::min(*progress.unread, SIZE_MAX - on_the_way);
  }

  size_t sent = 0;  // bytes
  Progress progress;
};

// The half that belongs to the client's loop.
class Asking : public std::enable_shared_from_this<Asking> {
 public:
  Asking(const statement::HostLoop& loop, env::LoopRef<Answering> other,
         std::shared_ptr<Answering> owner, Reply reply, Backlog backlog)
      : scheduler_(loop.env.scheduler),
        other_(other),
        owner_(std::move(owner)),
        reply_(std::move(reply)),
        backlog_(std::move(backlog)) {}

  void Deliver(v1::ClientResponse response, size_t bytes) {
    GRAPHDB_CHECK(reply_ != nullptr) << "a response follows the last one";
    scheduler_.Cancel(timer_);
    if (response.last()) {
      backlog_ = nullptr;
      return std::exchange(reply_, nullptr)(std::move(response));
    }
    reply_(std::move(response));
    delivered_ += bytes;
    Look(kFirstLook);
  }

  void Look(Duration pause) {
    if (backlog_ == nullptr) return;
    const Progress now{delivered_, backlog_()};
    if (std::exchange(reported_, now) != now) {
      other_.Tell("relay.progress",
                  [now, alive = owner_](Answering& half) { half.progress = now; });
      pause = kFirstLook;
    }
    if (!now.unread.has_value()) {
      backlog_ = nullptr;
      return;
    }
    if (now.unread == 0u) pause = kWatchPeriod;
    timer_ = scheduler_.After(pause, "relay.look", [self = shared_from_this(), pause] {
      self->Look(std::min(pause * 2, kWatchPeriod));
    });
  }

 private:
  env::Scheduler& scheduler_;
  const env::LoopRef<Answering> other_;
  const std::shared_ptr<Answering> owner_;  // keeps `other_` alive
  Reply reply_;                             // null after the last response
  Backlog backlog_;                         // likewise, and once the client has gone
  size_t delivered_ = 0;
  Progress reported_;
  env::TimerId timer_ = env::kNoTimer;
};

}  // namespace

void RelayCall(const statement::HostLoop& from, env::LoopId to, Reply reply, Backlog backlog,
               ClientLoop::Handler handler) {
  GRAPHDB_CHECK(from.id != to);
  env::Loops& loops = *from.loops;
  const auto answering = std::make_shared<Answering>();
  const bool has_backlog = backlog != nullptr;
  const auto asking = std::make_shared<Asking>(from, env::LoopRef(*answering, to, from.id, loops),
                                               answering, std::move(reply), std::move(backlog));
  asking->Look(kFirstLook);
  Reply back = [&loops, home = from.id, asking, answering](v1::ClientResponse response) {
    const size_t bytes = response.last() ? 0 : response.ByteSizeLong();
    answering->sent += bytes;
    loops.Send(home, "relay.response", [asking, bytes, response = std::move(response)]() mutable {
      asking->Deliver(std::move(response), bytes);
    });
  };
  Backlog unread = nullptr;
  if (has_backlog) unread = [answering] { return answering->Unread(); };
  loops.Send(
      to, "relay.request",
      [handler = std::move(handler), back = std::move(back), unread = std::move(unread)]() mutable {
        handler(std::move(back), std::move(unread));
      });
}

}  // namespace graphdb::cluster::loops
