#include "sim/history/past_client.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace graphdb::sim {

Task<Timestamp> PastClient::AskForOldest() {
  constexpr std::string_view kBeforeNumber = ", timestamp ";
  v1::ClientRequest request;
  request.set_at("1");
  request.mutable_query()->set_text("RETURN 1");
  while (!caller_.finishing) {
    auto call = caller_.Call(request);
    const CallResult result = co_await call;
    const std::string& message = result.response.error().message();
    const size_t found = message.find(kBeforeNumber);
    const std::string rest =
        found == std::string::npos ? "" : message.substr(found + kBeforeNumber.size());
    uint64_t oldest = 0;
    if (absl::SimpleAtoi(rest.substr(0, rest.find('.')), &oldest)) co_return Timestamp(oldest);
    co_await caller_.Pause(Duration::Seconds(1));
  }
  co_return Timestamp();
}

Task<void> PastClient::Run() {
  const Duration sure = Duration::Seconds(caller_.world().options().knobs.history_seconds) / 2;
  if (sure == Duration()) co_return;
  const Timestamp first = co_await AskForOldest();
  while (first != Timestamp()) {  // the run's limits end it
    co_await caller_.Pause(Duration::Seconds(5));
    const bool finishing = caller_.finishing;
    // Some reads race with the collection of their versions.
    Timestamp at = caller_.IssuedWithin(finishing || caller_.rng().Chance(1, 2) ? sure : sure * 3);
    if (at == Timestamp() && finishing) break;
    if (at == Timestamp()) continue;
    at = std::max(at, first);
    const uint64_t span = std::max(at, caller_.issued.rbegin()->second).value() - at.value();
    if (!finishing) at = Timestamp(at.value() + caller_.rng().Below(span + 1));
    v1::ClientRequest request;
    request.set_at(absl::StrCat(at.value()));
    request.mutable_query()->set_text("MATCH (n) RETURN n");
    auto call = caller_.Call(request);
    const CallResult result = co_await call;
    const Timestamp oldest = caller_.IssuedWithin(sure);
    const bool may_be_gone = oldest == Timestamp() || at < oldest;
    if (may_be_gone && result.response.error().code() != 0) continue;
    if (!caller_.Accept(result, "past")) continue;
    Reading& reading = readings_.emplace_back();
    reading.at = at;
    for (const v1::Row& row : result.response.rows().rows())
      reading.nodes.insert(row.values(0).node_value().SerializeAsString());
    if (finishing) break;
  }
}

MaybeViolation PastClient::Judge(const VersionHistory& model) const {
  for (const Reading& reading : readings_) {
    std::multiset<std::string> expected;
    for (const auto& [key, version] : model.At(reading.at)) {
      const v1::ElementChange element = ElementOf(key, version);
      if (element.has_node()) expected.insert(element.node().SerializeAsString());
    }
    if (expected == reading.nodes) continue;
    // The first node of `nodes` that `others` lacks.
    const auto text = [](const auto& nodes, const auto& others) {
      v1::NodeValue node;
      const auto own = std::find_if(nodes.begin(), nodes.end(),
                                    [&](const std::string& one) { return !others.contains(one); });
      const bool found = own != nodes.end() && node.ParseFromString(*own);
      return absl::StrCat(nodes.size(), " nodes",
                          found ? " with node { " + node.ShortDebugString() + " }" : "");
    };
    return Mismatch("past", absl::StrCat("a read at timestamp ", reading.at.value()),
                    text(expected, reading.nodes), text(reading.nodes, expected));
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
