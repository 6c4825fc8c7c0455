// TryBoltInput.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/base/coding.h"
#include "core/bolt/inbox.h"
#include "core/bolt/version.h"
#include "core/graph/proto_convert.h"
#include "sim/workload/trials/scripted_session.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

constexpr int kBoltInputRounds = 8;
constexpr size_t kLoginLimit = 64u << 10;
constexpr char kResetBytes[] = "\xb0\x0f";

std::string InChunks(absl::string_view message, Random& rng) {
  std::string bytes(rng.Chance(1, 4) ? 2 : 0, '\0');  // keeps the connection alive
  while (!message.empty()) {
    const size_t size = std::min<size_t>(message.size(), OneOf(rng, {1u, 256u, 65'535u, 65'535u}));
    bytes += {static_cast<char>(size >> 8), static_cast<char>(size & 0xff)};
    absl::StrAppend(&bytes, message.substr(0, size));
    message.remove_prefix(size);
  }
  return bytes + std::string(2, '\0');
}

void Deliver(absl::string_view bytes, bolt::Inbox& inbox, Random& rng) {
  while (!bytes.empty()) {
    const size_t size = std::min(bytes.size(), 1 + rng.Below(rng.Chance(1, 2) ? 3 : 1u << 20));
    inbox.Add(bytes.substr(0, size));
    bytes.remove_prefix(size);
  }
}

// A message of exactly this size, whose field is a byte array.
std::string MessageOfSize(size_t size) {
  std::string message = "\xb1\x10\xce";
  PutBig32(&message, static_cast<uint32_t>(size - 7));
  message.resize(size, 'x');
  return message;
}

// The fields of RUN in hexadecimal, by the specification of PackStream.
constexpr std::pair<const char*, bool> kWireFields[] = {
    {"c0", true},
    {"c4", false},
    {"c7", false},
    {"cf0000000000000000", false},
    {"d30000000000000000", false},
    {"d70000000000000000", false},
    {"db0000000000000000", false},
    {"dc00", false},
    {"e0", false},
    {"ef", false},
    {"f0", true},
    {"a1816101", true},
    {"a10101", false},        // a key that is no string
    {"d67fffffff01", false},  // more items than bytes
    {"b14e01", false},        // a node
    {"b14401", true},         // a date
    {"b1448161", false},      // a date of a string
    {"b2440101", false},      // a date with two fields
    {"b144cb7fffffffffffffff", false},
    {"b174ff", false},  // a time before midnight
    {"b174cb00004e94914effff", true},
    {"b174cb00004e94914f0000", false},  // 24:00
    {"b25400ca0000fd20", true},         // the offset +18:00
    {"b25400ca0000fd21", false},
    {"b25400cb0000000100000000", false},
    {"b26400ca3b9ac9ff", true},
    {"b26400ca3b9aca00", false},  // a billion nanoseconds
    {"b26400cb0000000100000000", false},
    {"b369000083555443", true},  // in the zone UTC
    {"b369000083787878", false},
    {"b346cb7fffffffffffffff0000", false},
    {"b358c91c23c10000000000000000c10000000000000000", true},   // a point
    {"b358c923c5c10000000000000000c10000000000000000", false},  // with the srid of three dimensions
    {"b459c91c23c10000000000000000c10000000000000000c10000000000000000", false},
    {"b358cb0000000100001c23c10000000000000000c10000000000000000", false},
    {"b358c91c230000", false},
};

void TryMalformedFields(Random& rng, TrialReport& report) {
  const auto& [hex, valid] = OneOf(rng, kWireFields);
  report.BeginCase(absl::StrCat("a message with the field ", hex));
  const std::string message = "\xb1\x10" + absl::HexStringToBytes(hex);
  const absl::Status status = bolt::Decode(message).status();
  report.Expect(valid ? status.ok() : absl::IsInvalidArgument(status),
                valid ? status.message() : "it is not refused as invalid");
  report.Expect(!bolt::Decode(message.substr(0, rng.Below(message.size()))).ok() &&
                    !bolt::Decode("\x91" + message.substr(1)).ok(),
                "a part of it, or a list in its place, is accepted");
}

void TryNesting(Random& rng, TrialReport& report) {
  const int64_t depth = rng.Between(100, 101);
  report.BeginCase(absl::StrCat("a message with ", depth, " levels"));
  std::string nested = "\xb1\x10";
  for (int64_t level = 1; level < depth; ++level) nested += rng.Chance(1, 2) ? "\x91" : "\xa1\x80";
  const absl::Status status = bolt::Decode(nested + "\x01").status();
  report.Expect(depth == 100 ? status.ok() : absl::IsResourceExhausted(status),
                "the limit of 100 is not kept");
}

// The decoder may store the lists of floats in the parameters in another form.
void TryDecodedValues(Random& rng, TrialReport& report) {
  report.BeginCase("a message with lists of floats and a malformed string");
  std::vector<v1::Value> items(1 + rng.Below(12));
  for (v1::Value& item : items) item.set_float_value(static_cast<double>(rng.Below(100)));
  const v1::Value floats = WireList(items);
  items[rng.Below(items.size())] = WireInteger(INT64_MAX);  // as long as a float
  const v1::Value map = WireMap({{"p", WireList({floats, WireList(items), floats})}});
  const absl::StatusOr<bolt::Message> decoded =
      bolt::DecodeRequest(EncodeWireMessage({0x10, {WireText("a\xffz"), map, map}}, {}, rng));
  if (!report.Expect(decoded.ok() && decoded->fields.size() == 3, "it is not decoded")) return;
  report.ExpectEqual("the string", "a\ufffdz", decoded->fields[0].string_value());
  v1::ClientRequest request;
  *request.mutable_query()->mutable_parameters() = decoded->fields[1].map_value();
  graph::UnpackForEarlierReleases(&request);
  const std::string sent = map.map_value().SerializeAsString();
  report.Expect(request.query().parameters().SerializeAsString() == sent, "a list has changed");
  report.Expect(decoded->fields[2].map_value().SerializeAsString() == sent,
                "a list outside the parameters is packed");
}

void TryHandshake(Random& rng, TrialReport& report) {
  const bool is_bolt = rng.Chance(7, 8);
  std::string handshake = is_bolt ? "\x60\x60\xb0\x17" : "GET ";
  int64_t due = 0;
  for (int proposal = 0; proposal < 4; ++proposal) {
    const int64_t major = rng.Between(3, 6);
    const int64_t minor = rng.Between(0, 9);
    const int64_t earlier = rng.Between(0, std::min<int64_t>(minor, 2));
    handshake +=
        {0, static_cast<char>(earlier), static_cast<char>(minor), static_cast<char>(major)};
    for (int64_t one = 10 * major + minor; one >= 10 * major + minor - earlier; --one) {
      const bool is_spoken = one == 44 || (one >= 50 && one <= 58 && one != 55);
      if (is_bolt && is_spoken && due == 0) due = one;
    }
  }
  report.BeginCase("the handshake " + absl::BytesToHexString(handshake));
  report.ExpectEqual("its answer", absl::StrCat("00000", due % 10, "0", due / 10),
                     absl::BytesToHexString(bolt::HandshakeAnswer(bolt::Negotiate(handshake))));
}

// Before the login, one small message is decoded at a time.
void TryInputBeforeLogin(Random& rng, TrialReport& report) {
  bolt::Inbox inbox;
  const size_t size = OneOf<size_t>(rng, {8, kLoginLimit, kLoginLimit + 1});
  const size_t values = rng.Chance(1, 2) ? 1'000 : 1'001;
  const bool is_cut = size > kLoginLimit && rng.Chance(1, 2);
  report.BeginCase(absl::StrCat("messages of ", values, " values and ", size, " bytes"));
  const v1::Value list = WireList(std::vector<v1::Value>(values - 1));
  Deliver(InChunks(EncodeWireMessage({0x01, {list}}, {}, rng), rng), inbox, rng);
  const std::string second = InChunks(MessageOfSize(size), rng);
  Deliver(is_cut ? second.substr(0, second.size() - 2) : second + InChunks(kResetBytes, rng), inbox,
          rng);
  std::vector<bolt::Received> taken = inbox.Take({});
  if (!report.ExpectEqual("the messages before the login", 1, taken.size())) return;
  report.Expect(taken[0].message.ok() == (values == 1'000), "the limit of 1,000 is not kept");
  const bolt::Inbox::SessionState busy{taken[0].bytes, false};
  report.Expect(inbox.Take(busy).empty() && inbox.IsFull(busy) == (size > 8) && !inbox.IsFull({}),
                "the connection does not wait for the outcome of the login");
  const bool logs_in = !is_cut && rng.Chance(1, 2);
  taken = inbox.Take({0, logs_in});
  if (!report.ExpectEqual("the next messages", logs_in ? 2 : 1, taken.size())) return;
  const bool refused = !logs_in && size > kLoginLimit;
  report.Expect(
      taken[0].fatal == refused && taken[0].message.ok() != refused && inbox.refused() == refused,
      "the limit of 64 KiB is not kept");
  Deliver(InChunks(kResetBytes, rng), inbox, rng);
  report.Expect(inbox.has_messages() != refused, "a refusal does not end the input");
}

// A session that has no room still gets a RESET, and one message for each that came before it.
void TryInputBehindBusySession(Random& rng, TrialReport& report) {
  bolt::Inbox inbox;
  std::string sent;
  for (uint64_t left = 1 + rng.Below(6); left > 0; --left) {
    sent += OneOf(rng, {'m', 'm', 'm', 'r', 'g'});
    const std::string message = sent.back() == 'm'   ? MessageOfSize(8 + rng.Below(300))
                                : sent.back() == 'r' ? kResetBytes
                                                     : "\xb0\x02";
    Deliver(InChunks(message, rng), inbox, rng);
  }
  report.BeginCase(absl::StrCat("the messages '", sent, "' (r: RESET, g: GOODBYE)"));
  report.Expect(inbox.saw_goodbye() == (sent.find('g') != std::string::npos), "GOODBYE is missed");
  report.Expect(inbox.IsFull({(32u << 20) - 1, true}) && !inbox.IsFull({16u << 20, true}),
                "the limit of 32 MiB is not kept");
  std::string due = sent;
  const size_t interrupted = sent.rfind('r') + 1;
  std::replace(due.data(), due.data() + interrupted, 'm', '-');
  due.insert(interrupted, "|");
  std::string taken;
  for (const size_t unreleased : {size_t{1} << 20, size_t{0}}) {
    for (const bolt::Received& one : inbox.Take({unreleased, true})) {
      taken += !one.message.ok()              ? '-'
               : !one.message->fields.empty() ? 'm'
               : one.message->tag == 0x0f     ? 'r'
                                              : 'g';
    }
    taken += '|';
  }
  report.ExpectEqual("what a busy and then an idle session get", due + "|", taken);
  report.Expect(!inbox.IsFull({(32u << 20) - 1, true}), "taken messages still count");
}

// A message above 8 MiB is kept only as far as the pool grants its memory.
void TryLargeInput(Random& rng, TrialReport& report) {
  constexpr size_t kSize = (8u << 20) + (64u << 10);
  const auto pool = std::make_shared<CountingPool>();
  pool->available = OneOf<size_t>(rng, {0, 12u << 20, SIZE_MAX});
  report.BeginCase(absl::StrCat("a large message with ", pool->available, " bytes of memory"));
  bolt::Inbox inbox(pool);
  Deliver(InChunks(MessageOfSize(kSize), rng), inbox, rng);
  Deliver(InChunks(MessageOfSize(8), rng), inbox, rng);
  report.Expect((pool->held >= kSize) == (pool->available > 0), "its bytes are not counted");
  std::vector<bolt::Received> taken = inbox.Take({0, true});
  for (bolt::Received& next : inbox.Take({0, true})) taken.push_back(std::move(next));
  if (!report.ExpectEqual("the messages", 2, taken.size())) return;
  report.Expect(pool->available == SIZE_MAX
                    ? taken[0].message.ok() && pool->held >= 2 * kSize
                    : absl::IsUnavailable(taken[0].message.status()) && pool->held == 0,
                "it is not accepted exactly if it fits beside its decoded form");
  report.Expect(taken[1].message.ok(), "the next message is lost");
  taken.clear();
  report.ExpectEqual("the memory afterwards", 0, pool->held);
}

}  // namespace

void TryBoltInput(Random& rng, TrialReport& report) {
  for (int i = 0; i < kBoltInputRounds && report.ok(); ++i) {
    for (int field = 0; field < 4; ++field) TryMalformedFields(rng, report);
    TryHandshake(rng, report);
    TryInputBehindBusySession(rng, report);
    if (i % 4 != 0) continue;
    TryNesting(rng, report);
    TryDecodedValues(rng, report);
    TryInputBeforeLogin(rng, report);
  }
  if (rng.Chance(1, 10)) TryLargeInput(rng, report);
}

}  // namespace graphdb::sim
