#include "sim/check/register_zones.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <utility>

namespace graphdb::sim {
namespace {

constexpr size_t kNone = std::numeric_limits<size_t>::max();
constexpr size_t kSeveral = kNone - 1;
constexpr Duration kEver = Duration::Nanoseconds(std::numeric_limits<int64_t>::min());
constexpr Duration kNever = Duration::Nanoseconds(std::numeric_limits<int64_t>::max());

// When a call was invoked or returned.
struct Moment {
  Duration time;
  size_t call = kNone;
  size_t cluster = kNone;
};

// When the first call of a cluster or chain returned, and when the last was invoked.
struct Zone {
  Moment first_return{kNever};
  Moment last_invocation{kEver};

  void Add(const Zone& other) {
    if (other.first_return.time < first_return.time) first_return = other.first_return;
    if (other.last_invocation.time > last_invocation.time) last_invocation = other.last_invocation;
  }
};

// Whether a call of `a` returned before one of `b` was invoked.
bool Precedes(const Zone& a, const Zone& b) { return a.first_return.time < b.last_invocation.time; }

// A refused compare-and-set, and who wrote the value that it may have met instead.
struct Host {
  size_t refused;
  size_t writer;
};

// Named by its writer.
struct Cluster {
  Zone zone;
  size_t next = kNone;  // the compare-and-set that expected its value
  bool tied = false;    // is the next of another
  size_t chain = kNone;
  size_t place = kNone;  // in its chain, and then in order_
};

struct Chain {
  size_t first = kNone;
  Zone zone;
};

class Judge {
 public:
  // The register begins with nothing, as if a call before all others had written that.
  explicit Judge(const std::vector<TimedCall<RegisterCall>>& calls)
      : calls_(calls),
        beginning_(calls.size()),
        counts_(calls.size() + 1),
        saw_(calls.size(), kNone),
        seen_by_(calls.size(), kNone),
        clusters_(calls.size() + 1) {}

  ZoneAnswer Run() {
    FindWriters();
    const bool ordered = FindWhatCounts() && MakeClusters() && MakeChains() && OrderChains();
    if (!ordered || !PlaceRefused()) return answer_;
    if (left_out_) hosts_.clear();
    if (!left_out_ && hosts_.empty()) answer_.verdict = LinearizeVerdict::kLinearizable;
    return answer_;
  }

  // Where these have to be tried before anything is certain; else empty.
  const std::vector<Host>& hosts() const { return hosts_; }

 private:
  // A call without an answer proves nothing without those that show that it happened.
  bool Refuse(absl::string_view why, std::vector<size_t> proof) {
    for (size_t i = 0; i < proof.size(); ++i) {
      if (proof[i] != beginning_ && calls_[proof[i]].open_ended) {
        proof.push_back(seen_by_[proof[i]]);
      }
    }
    std::sort(proof.begin(), proof.end(), [this](size_t a, size_t b) {
      return std::pair(Invoked(a), a) < std::pair(Invoked(b), b);
    });
    proof.erase(std::unique(proof.begin(), proof.end()), proof.end());
    if (proof.front() == beginning_) proof.erase(proof.begin());
    answer_ = {LinearizeVerdict::kViolation, why, std::move(proof)};
    hosts_.clear();
    return false;
  }

  Duration Invoked(size_t call) const { return call == beginning_ ? kEver : calls_[call].invoked; }
  Duration Returned(size_t call) const {
    if (call == beginning_) return kEver;
    return calls_[call].open_ended ? kNever : calls_[call].completed;
  }

  size_t WriterOf(const std::optional<int64_t>& value) const {
    const auto found = writers_.find(value);
    return found == writers_.end() ? kNone : found->second;
  }

  void FindWriters() {
    writers_[std::nullopt] = beginning_;
    for (size_t i = 0; i < calls_.size(); ++i) {
      const RegisterCall& call = calls_[i].call;
      if (call.kind != Mop::Kind::kWrite && call.kind != Mop::Kind::kCas) continue;
      const auto [writer, fresh] = writers_.emplace(call.value, i);
      if (!fresh) writer->second = kSeveral;
    }
  }

  // All that was answered, and what wrote the values that were seen.
  bool FindWhatCounts() {
    std::vector<size_t> todo;
    counts_[beginning_] = true;
    for (size_t i = 0; i < calls_.size(); ++i) {
      if (calls_[i].open_ended || calls_[i].call.kind == Mop::Kind::kMismatch) continue;
      counts_[i] = true;
      todo.push_back(i);
    }
    while (!todo.empty()) {
      const size_t i = todo.back();
      todo.pop_back();
      const RegisterCall& call = calls_[i].call;
      if (call.kind == Mop::Kind::kWrite) continue;
      const size_t writer = WriterOf(call.kind == Mop::Kind::kRead ? call.value : call.expected);
      if (writer == kNone) return Refuse("an operation saw a value that was never written:", {i});
      if (writer == kSeveral) {
        left_out_ = true;
        continue;
      }
      saw_[i] = writer;
      if (counts_[writer]) continue;
      counts_[writer] = true;
      seen_by_[writer] = i;
      todo.push_back(writer);
    }
    return true;
  }

  bool MakeClusters() {
    clusters_[beginning_].zone = {{kEver, beginning_, beginning_}, {kEver, beginning_, beginning_}};
    for (size_t i = 0; i < calls_.size(); ++i) {
      if (!counts_[i]) continue;
      const size_t cluster = calls_[i].call.kind == Mop::Kind::kRead ? saw_[i] : i;
      if (cluster == kNone) continue;
      clusters_[cluster].zone.Add({{Returned(i), i, cluster}, {Invoked(i), i, cluster}});
      if (cluster != i || saw_[i] == kNone) continue;
      Cluster& expected = clusters_[saw_[i]];
      if (expected.next != kNone) {
        return Refuse("the same value was replaced twice:", {expected.next, i});
      }
      expected.next = i;
      clusters_[i].tied = true;
    }
    return true;
  }

  bool IsCluster(size_t i) const {
    return counts_[i] && (i == beginning_ || calls_[i].call.kind != Mop::Kind::kRead);
  }

  // The first is that of the beginning.
  bool MakeChains() {
    for (size_t i = clusters_.size(); i-- > 0;) {
      if (!IsCluster(i) || clusters_[i].tied) continue;
      if (!MakeChain(i)) return false;
    }
    for (size_t i = 0; i < calls_.size(); ++i) {
      if (!IsCluster(i) || clusters_[i].place != kNone) continue;
      std::vector<size_t> circle = {i};
      while (clusters_[circle.back()].next != i) circle.push_back(clusters_[circle.back()].next);
      return Refuse("these operations depend on each other in a cycle:", std::move(circle));
    }
    return true;
  }

  bool MakeChain(size_t first) {
    Chain chain{first, {}};
    size_t place = 0;
    for (size_t i = first; i != kNone; i = clusters_[i].next) {
      Cluster& cluster = clusters_[i];
      cluster.place = place++;
      const Moment& early = cluster.zone.first_return;
      if (early.time < Invoked(i))
        return Refuse("a value was seen before it was written:", {i, early.call});
      const Moment& late = chain.zone.last_invocation;
      if (early.time < late.time) {
        std::vector<size_t> proof = {early.call, late.call};
        AddWriters(late.cluster, i, &proof);
        return Refuse("a value was seen again after it was replaced:", std::move(proof));
      }
      chain.zone.Add(cluster.zone);
    }
    chains_.push_back(chain);
    return true;
  }

  // From one cluster of a chain to another.
  void AddWriters(size_t from, size_t to, std::vector<size_t>* proof) const {
    if (clusters_[from].place > clusters_[to].place) std::swap(from, to);
    for (; from != to; from = clusters_[from].next) proof->push_back(from);
    proof->push_back(to);
  }

  // If A has to come before B and not the other way round, both ends of A's zone
  // aren't later than B's and one is earlier: their sum gives the order.
  bool OrderChains() {
    std::sort(chains_.begin() + 1, chains_.end(), [](const Chain& a, const Chain& b) {
      const Duration middle_a = a.zone.first_return.time + a.zone.last_invocation.time;
      const Duration middle_b = b.zone.first_return.time + b.zone.last_invocation.time;
      return std::pair(middle_a, a.first) < std::pair(middle_b, b.first);
    });
    const Chain* latest = &chains_[0];
    for (const Chain& chain : chains_) {
      if (&chain != latest && Precedes(chain.zone, latest->zone)) {
        std::vector<size_t> proof;
        for (const Zone& zone : {latest->zone, chain.zone}) {
          proof.push_back(zone.first_return.call);
          proof.push_back(zone.last_invocation.call);
          AddWriters(zone.first_return.cluster, zone.last_invocation.cluster, &proof);
        }
        return Refuse("an overwritten value was seen again:", std::move(proof));
      }
      if (chain.zone.last_invocation.time > latest->zone.last_invocation.time) latest = &chain;
    }
    return true;
  }

  // When each value is written, in that order and as early as it allows.
  std::vector<Duration> FindTimes() {
    std::vector<Duration> written;
    Duration latest = kEver;
    for (size_t chain = 0; chain < chains_.size(); ++chain) {
      for (size_t i = chains_[chain].first; i != kNone; i = clusters_[i].next) {
        clusters_[i].chain = chain;
        clusters_[i].place = order_.size();
        order_.push_back(i);
        written.push_back(std::max(latest, Invoked(i)));
        latest = std::max(latest, clusters_[i].zone.last_invocation.time);
      }
    }
    written.push_back(kNever);
    return written;
  }

  // A refused compare-and-set fits if its time isn't all within that of the value it
  // expected.
  bool PlaceRefused() {
    const std::vector<Duration> written = FindTimes();
    for (size_t i = 0; i < calls_.size(); ++i) {
      if (calls_[i].call.kind != Mop::Kind::kMismatch) continue;
      const size_t writer = WriterOf(calls_[i].call.expected);
      if (writer == kSeveral) left_out_ = true;
      if (writer >= kSeveral || !counts_[writer]) continue;
      const Cluster& expected = clusters_[writer];
      const Moment& early = expected.zone.first_return;
      const Moment& late = expected.zone.last_invocation;
      if (early.time < Invoked(i) && Returned(i) < late.time) {
        return Refuse("a compare-and-set failed although the value matched:",
                      {writer, early.call, i, late.call});
      }
      const bool before = writer != beginning_ && Invoked(i) <= written[expected.place];
      if (!before && Returned(i) < written[expected.place + 1]) FindHost(i, expected.place);
    }
    return true;
  }

  // In another order the refused call may have met a value that is near in this one.
  void FindHost(size_t refused, size_t place) {
    constexpr size_t kNear = 16;
    const size_t begin = place - std::min(place, kNear);
    const size_t end = std::min(order_.size(), place + kNear);
    for (size_t i = begin; i < end; ++i) {
      if (i == place || !CanHost(i, refused, begin, end)) continue;
      hosts_.push_back({refused, order_[i]});
      return;
    }
    left_out_ = true;
  }

  // Whether the cluster at `place` has still an order with those from `begin` to `end`
  // if the refused call belongs to it.
  bool CanHost(size_t place, size_t refused, size_t begin, size_t end) const {
    const Duration invoked = Invoked(refused), returned = Returned(refused);
    if (returned < Invoked(order_[place])) return false;
    const size_t chain = clusters_[order_[place]].chain;
    Zone zone = chains_[chain].zone;
    zone.Add({{returned}, {invoked}});
    for (size_t i = begin; i < end; ++i) {
      const Cluster& other = clusters_[order_[i]];
      if (other.chain != chain) {
        if (Precedes(zone, chains_[other.chain].zone) &&
            Precedes(chains_[other.chain].zone, zone)) {
          return false;
        }
        continue;
      }
      if (i < place && returned < other.zone.last_invocation.time) return false;
      if (i > place && other.zone.first_return.time < invoked) return false;
    }
    return true;
  }

  const std::vector<TimedCall<RegisterCall>>& calls_;
  const size_t beginning_;
  std::map<std::optional<int64_t>, size_t> writers_;  // kSeveral: of a value with more than one
  std::vector<bool> counts_;                          // by call
  std::vector<size_t> saw_;      // by call: who wrote what it saw; kNone: left out, or a write
  std::vector<size_t> seen_by_;  // by call without an answer: one that saw what it wrote
  std::vector<Cluster> clusters_;
  std::vector<Chain> chains_;
  std::vector<size_t> order_;  // of the clusters
  std::vector<Host> hosts_;    // for the refused calls that don't fit into it
  bool left_out_ = false;
  ZoneAnswer answer_;
};

}  // namespace

ZoneAnswer JudgeByZones(const std::vector<TimedCall<RegisterCall>>& calls) {
  constexpr int kRoundsMax = 10;
  Judge judge(calls);
  const ZoneAnswer answer = judge.Run();
  std::vector<Host> hosts = judge.hosts();
  std::vector<TimedCall<RegisterCall>> hosted = calls;
  for (int round = 0; round < kRoundsMax && !hosts.empty(); ++round) {
    for (const auto& [refused, writer] : hosts) {
      hosted[refused].call = {Mop::Kind::kRead, std::nullopt, std::nullopt};
      if (writer < calls.size()) hosted[refused].call.value = calls[writer].call.value;
    }
    Judge again(hosted);
    // A violation says only that these hosts were wrong.
    const ZoneAnswer next = again.Run();
    if (next.verdict == LinearizeVerdict::kLinearizable) return next;
    hosts = again.hosts();
  }
  return answer;
}

}  // namespace graphdb::sim
