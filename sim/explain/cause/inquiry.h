// Inquiry: what the search for a cause starts from, and the tracers that each follow one kind of
// subject through the journal. A tracer returns nothing if it does not find such a subject.
//
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/explain/cause/cause.h"
#include "sim/explain/cause/past.h"
#include "sim/explain/cause/wording.h"

namespace graphdb::sim::cause {

using MaybeCause = std::optional<Cause>;

struct Inquiry {
  const Journal& journal;
  const Past& past;
  const MessageDescriber& describe;
  std::string oracle;
  std::string message;   // without the state of the cluster
  Clue clue;             // its groups are numbered as in `db`
  Db db = Db::kCluster;  // on which the oracle failed
  std::vector<const RecordedOp*> witness = {};

  bool Says(absl::string_view text) const;
  // The numbers that follow `text` in the message.
  std::vector<uint64_t> NumbersAfter(const std::string& text) const;
  Cause::Moment StepOf(const Write& write) const { return {write.event, WriteText(past, write)}; }
  // "node2 handled a message from node1: ...", or the name of the event's timer.
  Cause::Moment StepOf(uint64_t event) const;
  // The event in which the client received the answer, or 0.
  uint64_t AnswerEvent(const RecordedOp& op) const;
  Cause::Moment AnswerOf(const RecordedOp& op) const;
  // Adds who proposed the write's log entry, and when.
  void NoteProposal(const Write& write, Cause* cause) const;
};

// copy_tracer.cc: an element whose copy differs from the other database.
MaybeCause TraceNamedCopy(const Inquiry& inquiry);
MaybeCause TraceAnyCopy(const Inquiry& inquiry);
// The write with which a database last took over a file or the clients, or null.
const Write* LastHandover(const Inquiry& inquiry);
// The logical keys of the elements that the violation names, the most specific one first.
std::vector<std::string> NamedKeys(const Inquiry& inquiry);

// file_tracer.cc: an element that a snapshot or a delta has wrong.
MaybeCause TraceFile(const Inquiry& inquiry);

// index_tracer.cc: an index entry, a count, a constraint, a maintained digest or a definition.
MaybeCause TraceIndexes(const Inquiry& inquiry);
MaybeCause TraceDigest(const Inquiry& inquiry);
MaybeCause TraceDefinition(const Inquiry& inquiry);

// read_tracer.cc: a shard's wrong answer to a search or a count, and what else a read has met.
MaybeCause TraceSearch(const Inquiry& inquiry);
MaybeCause DescribeRead(const Inquiry& inquiry);

// request_tracer.cc: a client's write, and the record that answers its retries.
MaybeCause TraceRequest(const Inquiry& inquiry);
MaybeCause TraceRetryRecord(const Inquiry& inquiry);

// state_tracer.cc: the role of a shard, the state of a migration, and the id and timestamp bounds.
MaybeCause TraceLastEntry(const Inquiry& inquiry);
MaybeCause TraceAllocators(const Inquiry& inquiry);
MaybeCause DescribeMigration(const Inquiry& inquiry);

// replica_tracer.cc: a replica whose data differs from the group's, and a node that has halted.
MaybeCause TraceDivergence(const Inquiry& inquiry);
MaybeCause TraceHalt(const Inquiry& inquiry);

// member_tracer.cc: the existence, term and configuration of a replica.
MaybeCause TraceMembers(const Inquiry& inquiry);
MaybeCause DescribeMembers(const Inquiry& inquiry);

}  // namespace graphdb::sim::cause
