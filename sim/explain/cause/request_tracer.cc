// A write takes effect once because its result is recorded with its commit, and because a
// migration copies that record to the other side before the clients go there.
#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/shard/records.h"
#include "sim/explain/brief.h"
#include "sim/explain/cause/inquiry.h"

namespace graphdb::sim::cause {
namespace {

using Request = TraceEvent::Request;

// A write that stores a request's result or its retry fence.
struct Record {
  const Write* write = nullptr;
  Request request;
  Timestamp ts;
  bool fence = false;
  bool copied = false;  // from the other side
};

std::vector<Record> RecordsOf(const Past& past) {
  std::vector<Record> records;
  for (const Write& write : past.journal().writes()) {
    if (!write.first || write.kind != Write::Kind::kEntry) continue;
    for (const env::KvBatch::Op& op : write.batch.ops()) {
      const bool fence = shard::FenceAgeRange(write.group).Contains(op.key);
      if (op.kind != env::KvBatch::Kind::kPut ||
          !(fence || shard::DedupeAgeRange(write.group).Contains(op.key))) {
        continue;
      }
      const absl::StatusOr<shard::RequestAge> age = shard::ParseAgeKey(op.key);
      if (!age.ok()) continue;
      records.push_back({&write,
                         {age->session, age->sequence},
                         age->ts,
                         fence,
                         past.CommandOf(write).has_control()});
    }
  }
  return records;
}

std::string RequestText(const Request& request) {
  return absl::StrCat("request ", request.sequence, " of session ", request.session);
}

// The fields of the shard's state that decide whether it accepts writes.
std::string ServingText(const Past& past, const Write& write) {
  const Fields state = Select(StateFields(past, write.db, write.group, write.position - 1),
                              {"live.role.mode", "live.role.epoch", "write_fence.", "import.step"});
  if (state.empty()) return "no role, fence or import keeps the shard from writing";
  return DifferenceText(state, state);
}

// The commits of the witness, or those at the timestamps that the message names.
std::vector<Record> NamedCommits(const Inquiry& inquiry, const std::vector<Record>& records) {
  std::vector<uint64_t> timestamps = inquiry.NumbersAfter("at timestamp ");
  for (const char* text : {"acknowledged at ", "committed at "}) {
    for (const uint64_t ts : inquiry.NumbersAfter(text)) timestamps.push_back(ts);
  }
  const Request request = inquiry.witness.empty() ? Request() : inquiry.witness[0]->request;
  std::vector<Record> commits;
  for (const Record& record : records) {
    const bool named = request.session != 0 && request.sequence != 0
                           ? record.request == request
                           : absl::c_linear_search(timestamps, record.ts.value());
    if (named && !record.fence && !record.copied) commits.push_back(record);
  }
  return commits;
}

Cause CommittedTwice(const Inquiry& inquiry, const std::vector<Record>& records,
                     const Record& first, const Record& second) {
  Cause cause{"",
              {first.write->event, "committed once: " + WriteText(inquiry.past, *first.write)},
              inquiry.StepOf(*second.write),
              absl::StrCat("committed twice, at timestamps ", first.ts.value(), " and ",
                           second.ts.value())};
  const bool known = absl::c_any_of(records, [&](const Record& record) {
    return record.request == first.request && !record.fence &&
           record.write->db == second.write->db && record.write->position < second.write->position;
  });
  cause.notes = {first.request != second.request
                     ? "The write was sent again as another request."
                     : absl::StrCat("The result of the first commit had ", known ? "" : "not ",
                                    "been recorded on ", DbText(second.write->db), ".")};
  inquiry.NoteProposal(*second.write, &cause);
  return cause;
}

}  // namespace

MaybeCause TraceRequest(const Inquiry& inquiry) {
  const Past& past = inquiry.past;
  const std::vector<Record> records = RecordsOf(past);
  const std::vector<Record> commits = NamedCommits(inquiry, records);
  const RecordedOp* const op = inquiry.witness.empty() ? nullptr : inquiry.witness[0];
  if (commits.empty() && (op == nullptr || !op->done)) return std::nullopt;
  Cause cause;
  if (commits.size() > 1 && inquiry.oracle == "exactly-once") {
    cause = CommittedTwice(inquiry, records, commits[0], commits[1]);
  } else if (commits.empty()) {
    cause = {"",
             {0, "not committed on any shard"},
             inquiry.AnswerOf(*op),
             "the client has an answer that no commit accounts for"};
  } else if (op != nullptr && inquiry.oracle == "exactly-once" &&
             commits[0].write->event < inquiry.AnswerEvent(*op)) {
    cause = {
        "", inquiry.StepOf(*commits[0].write), inquiry.AnswerOf(*op),
        absl::StrCat("the answer contradicts the commit at timestamp ", commits[0].ts.value())};
  } else {
    const Record& commit = commits.back();
    const Write& write = *commit.write;
    cause = {"",
             {0, "not committed; " + ServingText(past, write)},
             inquiry.StepOf(write),
             absl::StrCat("committed at timestamp ", commit.ts.value(), " on ", DbText(write.db))};
    if (op != nullptr && inquiry.oracle == "exactly-once") {
      cause.before = inquiry.AnswerOf(*op);
      cause.notes = {"Either that answer was premature, or the commit should have been refused."};
    } else {
      cause.before.event = write.event - 1;
    }
    inquiry.NoteProposal(write, &cause);
  }
  cause.subject =
      op == nullptr ? RequestText(commits[0].request)
                    : absl::StrCat("the write of ",
                                   OpName(op->client.value() - ClientActor(0).value(), op->invoked),
                                   ": ", Brief(op->text));
  return cause;
}

MaybeCause TraceRetryRecord(const Inquiry& inquiry) {
  const std::vector<uint64_t> sequence = inquiry.NumbersAfter("request ");
  const std::vector<uint64_t> session = inquiry.NumbersAfter("session ");
  if (sequence.empty() || session.empty()) return std::nullopt;
  const Request request{session[0], sequence[0]};
  const Past& past = inquiry.past;
  std::optional<Record> own;
  for (const Record& record : RecordsOf(past)) {
    if (record.request == request && !record.copied) own = record;
  }
  if (!own) return std::nullopt;
  const Write& origin = *own->write;
  const std::string subject =
      absl::StrCat(own->fence ? "the retry fence of " : "the result of ", RequestText(request));
  if (origin.event >= inquiry.journal.last_event()) {
    return Cause{subject,
                 {origin.event - 1, "not recorded; " + ServingText(past, origin)},
                 inquiry.StepOf(origin),
                 "recorded on a shard that does not serve clients"};
  }
  Cause cause{subject, {origin.event, "recorded when " + WriteText(past, origin)}, {}, ""};
  const Db follower = Other(origin.db);
  cause.after = absl::StrCat(DbText(follower), " has no record of the request");
  const Write* step = nullptr;
  for (const Write* write : past.history(follower)) {
    if (write->position < origin.position) continue;
    const v1::ShardCommand command = past.CommandOf(*write);
    const v1::ApplyCopy& copy = command.control().apply_copy();
    if (absl::c_any_of(copy.retries(), [&request](const v1::RetryRecord& retry) {
          return Request{retry.session(), retry.sequence()} == request;
        })) {
      step = write;
      cause.notes = {"The entry carried the record, but it was not stored or not kept."};
    }
    if (step != nullptr || copy.through() < own->ts.value()) continue;
    step = write;
    cause.notes = {absl::StrCat("The step passed the record's timestamp ", own->ts.value(),
                                ", and no entry of ", DbText(follower), " carried the record.")};
  }
  if (step == nullptr) step = LastHandover(inquiry);
  if (step == nullptr) return std::nullopt;
  cause.step = inquiry.StepOf(*step);
  return cause;
}

}  // namespace graphdb::sim::cause
