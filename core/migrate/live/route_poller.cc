#include "core/migrate/live/route_poller.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/client/wire.h"

namespace graphdb::migrate {
namespace {

constexpr char kComponent[] = "proxy";

}  // namespace

RoutePoller::RoutePoller(const WriteProxyOptions& options, ProxyPorts ports, RouteTable& routes,
                         std::function<void()> on_route)
    : options_(options), ports_(ports), routes_(routes), on_route_(std::move(on_route)) {}

void RoutePoller::Start() {
  next_fetch_ = ports_.clock.Monotonic();
  for (Polling& polling : polling_) polling.not_before = next_fetch_;
  Tick();
}

void RoutePoller::Tick() {
  PollNow();
  FetchStatus();
  ports_.scheduler.After(options_.poll_interval, "proxy.poll", [this] { Tick(); });
}

void RoutePoller::PollNow() {
  Poll(ProxySide::kSource);
  Poll(ProxySide::kCluster);
}

void RoutePoller::Poll(ProxySide side) {
  Polling& polling = polling_[static_cast<size_t>(side)];
  if (polling.running || ports_.clock.Monotonic() < polling.not_before) return;
  polling.running = true;
  v1::MigrateRequest question;
  question.set_actor(kProxyActor);
  question.set_route(true);
  const ProxyTarget target = routes_.Current(side);
  Ask(target, question, [this, target](const Answer& answer) { Polled(target, answer); });
}

void RoutePoller::Polled(ProxyTarget target, const Answer& answer) {
  Polling& polling = polling_[static_cast<size_t>(target.side)];
  GRAPHDB_CHECK_SIM(polling.running) << "two polls of one side were in flight";
  polling.running = false;
  if (answer.ok()) {
    routes_.Reported(target.side, answer->route());
    if (proxy_address_ == routes_.Address(target)) proxy_address_.clear();
  } else {
    routes_.Unreachable(target);
    polling.not_before = ports_.clock.Monotonic() + options_.slow_poll_interval;
  }
  if (std::exchange(polling.failure_logged, !answer.ok()) == answer.ok()) {
    const std::string who =
        absl::StrCat("the ", SideName(target.side), " at ", routes_.Address(target));
    if (answer.ok()) {
      ports_.log.Log(env::LogLevel::kInfo, kComponent, absl::StrCat(who, " answers"));
    } else {
      ports_.log.Log(env::LogLevel::kWarning, kComponent,
                     absl::StrCat(who, " does not report its role: ", answer.status().message()));
    }
  }
  LogChanges();
  on_route_();
}

void RoutePoller::FetchStatus() {
  const Instant now = ports_.clock.Monotonic();
  if (fetching_ || now < next_fetch_) return;
  if (!routes_.ClusterMatches()) {
    status_.reset();
    return;
  }
  fetching_ = true;
  next_fetch_ = now + options_.status_interval;
  v1::MigrateRequest question;
  question.set_status(true);
  Ask(routes_.Current(ProxySide::kCluster), question, [this](const Answer& answer) {
    GRAPHDB_CHECK_SIM(fetching_) << "two status requests were in flight";
    fetching_ = false;
    status_.reset();
    if (answer.ok()) status_ = answer->status();
  });
}

void RoutePoller::Ask(ProxyTarget target, const v1::MigrateRequest& question,
                      std::function<void(const Answer&)> done) {
  v1::ClientRequest request;
  request.set_timeout_ms(static_cast<uint32_t>(options_.poll_timeout.milliseconds()));
  *request.mutable_admin()->mutable_migrate() = question;
  const auto last = std::make_shared<v1::ClientResponse>();
  env::RemoteCall call;
  call.address = routes_.Address(target);
  call.request = request.SerializeAsString();
  call.timeout = options_.poll_timeout;
  call.on_response = [last](const std::string& bytes) {
    if (!client::DecodeResponse(bytes, last.get())) last->Clear();
  };
  call.on_end = [this, target, last, done = std::move(done)](const absl::Status& status, bool) {
    if (!status.ok()) return done(status);
    if (last->admin().has_migrate()) return done(last->admin().migrate());
    const v1::ErrorInfo& error = last->error();
    if (error.message() == kIsProxyMessage) {
      proxy_address_ = routes_.Address(target);
    }
    done(absl::UnavailableError(error.code() == 0 ? "its response is not valid" : error.message()));
  };
  ports_.remote.Call(std::move(call));
}

void RoutePoller::LogChanges() {
  const ProxySide primary = routes_.Primary();
  const v1::MigrationRoute& cluster = routes_.route(ProxySide::kCluster);
  GRAPHDB_CHECK_SIM(primary == ProxySide::kSource || cluster.cluster_is_primary() ||
                    routes_.route(ProxySide::kSource).migration_id() == cluster.migration_id())
      << "neither side says that the cluster is the primary";
  if (std::exchange(logged_primary_, primary) != primary) {
    ports_.log.Log(env::LogLevel::kInfo, kComponent,
                   absl::StrCat("the ", SideName(primary), " is now the primary"));
  }
  const std::string& source = routes_.route(ProxySide::kSource).cluster_id();
  const std::string& followed = routes_.route(ProxySide::kCluster).source_cluster();
  const bool mismatch = !source.empty() && !followed.empty() && source != followed;
  if (!std::exchange(mismatch_logged_, mismatch) && mismatch) {
    ports_.log.Log(
        env::LogLevel::kError, kComponent,
        absl::StrCat("the cluster migrates the database ", followed, ", but the source is ", source,
                     "; the cluster gets no requests. Check --primary and --shadow"));
  }
}

}  // namespace graphdb::migrate
