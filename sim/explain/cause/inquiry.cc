#include "sim/explain/cause/inquiry.h"

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "sim/explain/brief.h"

namespace graphdb::sim::cause {

bool Inquiry::Says(absl::string_view text) const { return absl::StrContains(message, text); }

std::vector<uint64_t> Inquiry::NumbersAfter(const std::string& text) const {
  std::vector<uint64_t> numbers;
  for (size_t at = message.find(text); at != std::string::npos; at = message.find(text, at)) {
    at += text.size();
    const size_t end = message.find_first_not_of("0123456789", at);
    uint64_t number = 0;
    if (absl::SimpleAtoi(message.substr(at, end - at), &number)) numbers.push_back(number);
  }
  return numbers;
}

Cause::Moment Inquiry::StepOf(uint64_t number) const {
  const Event event = journal.event(number);
  const std::string actor = IsNodeActor(event.actor)
                                ? NodeText(journal, event.db, NodeOf(event.actor))
                                : ActorName(event.actor);
  if (event.message == 0 || event.message > journal.messages().size()) {
    return {number, absl::StrCat(actor, " ran its task `", event.kind, "`")};
  }
  // A describer recognizes a response by its request, so it has to see all earlier messages.
  MessageDescriber reader = describe;
  std::string text;
  for (size_t i = 0; i < event.message; ++i) text = reader(journal.messages()[i].bytes);
  const Message& delivered = journal.messages()[event.message - 1];
  return {number, absl::StrCat(ActorName(delivered.to), " handled a message from ",
                               ActorName(delivered.from), ": ", text)};
}

uint64_t Inquiry::AnswerEvent(const RecordedOp& op) const {
  for (const Remark& remark : journal.remarks()) {
    const bool answers = remark.kind == TraceEvent::Kind::kCompleted && remark.actor == op.client;
    if (answers && op.done && remark.at == op.completed) return remark.event;
  }
  return 0;
}

Cause::Moment Inquiry::AnswerOf(const RecordedOp& op) const {
  return {AnswerEvent(op),
          absl::StrCat(ActorName(op.client), " received",
                       op.attempts.empty() ? "" : " from " + ActorName(op.attempts.back().gateway),
                       ": ", Brief(op.result))};
}

void Inquiry::NoteProposal(const Write& write, Cause* cause) const {
  const LogEntry* const logged = journal.FindEntry(write.db, write.group, write.index);
  if (write.kind != Write::Kind::kEntry || logged == nullptr) return;
  cause->notes.push_back(absl::StrCat(NodeText(journal, write.db, logged->node), " proposed entry ",
                                      write.index.value(), " at ", TimeText(journal, logged->event),
                                      "."));
}

}  // namespace graphdb::sim::cause
