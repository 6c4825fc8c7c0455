#include "sim/rehearse/timeline.h"

#include <algorithm>
#include <limits>
#include <set>
#include <type_traits>

#include "core/base/check.h"
#include "core/base/coding.h"

namespace graphdb::sim::rehearse {
namespace {

template <typename AnEntry, typename Visit>
void VisitFields(AnEntry& e, Visit visit) {
  const auto each = [&](auto&... fields) { (visit(fields), ...); };
  each(e.kind, e.number, e.at, e.text, e.statement, e.completed, e.error, e.message, e.answered,
       e.writes, e.effective, e.unavailable, e.compared, e.obstacle, e.commits);
}

}  // namespace

std::string EncodeTimeline(const Timeline& timeline) {
  std::string out;
  for (const Entry& entry : timeline) {
    VisitFields(entry, [&out]<typename Field>(const Field& field) {
      if constexpr (std::is_same_v<Field, std::string>) {
        PutBytes(&out, field);
      } else if constexpr (std::is_same_v<Field, Duration>) {
        PutVarint64(&out, static_cast<uint64_t>(field.nanoseconds()));
      } else {
        PutVarint64(&out, static_cast<uint64_t>(field));
      }
    });
  }
  return out;
}

Timeline DecodeTimeline(absl::string_view bytes) {
  Timeline timeline;
  for (ByteReader in(bytes); !in.empty();) {
    VisitFields(timeline.emplace_back(), [&in]<typename Field>(Field& field) {
      if constexpr (std::is_same_v<Field, std::string>) {
        absl::string_view text;
        GRAPHDB_CHECK(in.Bytes(&text));
        field = std::string(text);
      } else {
        uint64_t number = 0;
        GRAPHDB_CHECK(in.Varint64(&number));
        if constexpr (std::is_same_v<Field, Duration>) {
          field = Duration::Nanoseconds(static_cast<int64_t>(number));
        } else {
          field = static_cast<Field>(number);
        }
      }
    });
  }
  return timeline;
}

WritePause LongestWritePause(const Timeline& timeline) {
  std::set<Duration> acknowledged;
  // After the load, a single slow request would look like a pause.
  Duration load_end = Duration::Nanoseconds(std::numeric_limits<int64_t>::max());
  Duration last_answer;
  std::vector<const Entry*> writes;
  for (const Entry& entry : timeline) {
    if (entry.kind == Entry::Kind::kLoadEnd) load_end = entry.at;
    if (!entry.writes || !(entry.effective || entry.unavailable)) continue;
    writes.push_back(&entry);
    if (entry.effective) acknowledged.insert(entry.completed);
    last_answer = std::max(last_answer, entry.completed);
  }
  WritePause longest;
  for (const Entry* const write : writes) {
    for (Duration begin = write->at; begin < write->completed;) {
      const auto next = acknowledged.upper_bound(begin);
      const Duration end = next == acknowledged.end() ? last_answer : *next;
      const Duration length = std::min(end, load_end) - begin;
      if (length > longest.length) longest = {begin, length};
      begin = end;
    }
  }
  return longest;
}

}  // namespace graphdb::sim::rehearse
