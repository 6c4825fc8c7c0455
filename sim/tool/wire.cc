#include "sim/tool/wire.h"

#include <array>
#include <map>

#include "sim/tool/wire.pb.h"

namespace graphdb::sim {
namespace {

using Counts = std::map<std::string, uint64_t>;
using CountMessages = google::protobuf::RepeatedPtrField<wire_proto::Count>;

// The plain numbers of a result, in one order for both directions.
auto NumbersOf(auto& r) {
  return std::array{&r.seed,
                    &r.events,
                    &r.trace_hash,
                    &r.clients.requests,
                    &r.clients.acknowledged,
                    &r.clients.failed,
                    &r.clients.unknown,
                    &r.clients.conflicts,
                    &r.clients.attempts,
                    &r.clients.retried,
                    &r.clients.multi_shard,
                    &r.network.sent,
                    &r.network.bytes,
                    &r.network.delivered,
                    &r.network.dropped,
                    &r.network.cut,
                    &r.network.overflowed,
                    &r.network.duplicated,
                    &r.network.late,
                    &r.network.copied,
                    &r.network.reset,
                    &r.leader_changes,
                    &r.conflicts,
                    &r.self_halts,
                    &r.commits_observed};
}

void PutCounts(const Counts& counts, CountMessages* out) {
  for (const auto& [name, count] : counts) {
    wire_proto::Count* added = out->Add();
    added->set_name(name);
    added->set_count(count);
  }
}

Counts ReadCounts(const CountMessages& in) {
  Counts counts;
  for (const wire_proto::Count& entry : in) counts.emplace(entry.name(), entry.count());
  return counts;
}

}  // namespace

std::string EncodeResult(const RunResult& result) {
  wire_proto::Result out;
  for (const uint64_t* number : NumbersOf(result)) out.add_numbers(*number);
  out.set_verdict(static_cast<uint32_t>(result.verdict));
  out.set_virtual_time_ns(result.virtual_time.nanoseconds());
  out.set_slowest_ack_ns(result.slowest_ack.nanoseconds());
  out.set_oracle(result.oracle);
  out.set_message(result.message);
  out.set_left_out(result.left_out);
  out.set_unrecoverable(result.unrecoverable);
  out.set_attachment(result.attachment);
  PutCounts(result.excused, out.mutable_excused());
  PutCounts(result.faults, out.mutable_faults());
  PutCounts(result.cover, out.mutable_cover());
  out.mutable_constellations()->Add(result.constellations.begin(), result.constellations.end());
  out.mutable_operations()->Add(result.operations.begin(), result.operations.end());
  for (const Choice& choice : result.tape) {
    wire_proto::Choice* added = out.add_tape();
    added->set_kind(static_cast<uint32_t>(choice.kind));
    added->set_who(choice.who.value());
    added->set_to(choice.to.value());
    added->set_number(choice.number);
  }
  for (const FaultMoment& moment : result.moments) {
    wire_proto::Moment* added = out.add_moments();
    added->set_action(moment.action);
    added->set_kind(static_cast<uint32_t>(moment.trigger.kind));
    added->set_shard(moment.trigger.group.value());
    added->set_count(moment.trigger.count);
    added->set_since_ns(moment.since.nanoseconds());
  }
  return out.SerializeAsString();
}

bool DecodeResult(absl::string_view bytes, RunResult* result) {
  wire_proto::Result in;
  const auto numbers = NumbersOf(*result);
  if (!in.ParsePartialFromArray(bytes.data(), static_cast<int>(bytes.size())) ||
      !in.IsInitialized() || in.verdict() > 2 || in.numbers_size() != std::ssize(numbers)) {
    return false;
  }
  int next = 0;
  for (uint64_t* number : numbers) *number = in.numbers(next++);
  result->verdict = static_cast<RunResult::Verdict>(in.verdict());
  result->virtual_time = Duration::Nanoseconds(in.virtual_time_ns());
  result->slowest_ack = Duration::Nanoseconds(in.slowest_ack_ns());
  result->oracle = in.oracle();
  result->message = in.message();
  result->left_out = in.left_out();
  result->unrecoverable = in.unrecoverable();
  result->attachment = in.attachment();
  result->excused = ReadCounts(in.excused());
  result->faults = ReadCounts(in.faults());
  result->cover = ReadCounts(in.cover());
  result->constellations.assign(in.constellations().begin(), in.constellations().end());
  result->operations.assign(in.operations().begin(), in.operations().end());
  for (const wire_proto::Choice& choice : in.tape()) {
    if (choice.kind() >= kChoiceKindCount) return false;
    result->tape.push_back({static_cast<ChoiceKind>(choice.kind()), ActorId(choice.who()),
                            ActorId(choice.to()), choice.number()});
  }
  for (const wire_proto::Moment& moment : in.moments()) {
    if (moment.kind() >= kTriggerKindCount) return false;
    const Trigger trigger{static_cast<Trigger::Kind>(moment.kind()),
                          ShardId(static_cast<uint16_t>(moment.shard())), moment.count()};
    result->moments.push_back({moment.action(), trigger, Duration::Nanoseconds(moment.since_ns())});
  }
  return true;
}

}  // namespace graphdb::sim
