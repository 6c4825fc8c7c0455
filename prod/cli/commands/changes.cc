#include "prod/cli/commands/changes.h"

#include <chrono>
#include <memory>
#include <thread>

#include "absl/strings/str_cat.h"
#include "core/base/escape.h"
#include "core/base/utf8.h"
#include "nlohmann/json.hpp"
#include "prod/cli/format_value.h"
#include "prod/cli/invocation.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

constexpr auto kPauseBeforeResuming = std::chrono::milliseconds(100);

struct ChangesFlags {
  std::string from = "now";
  bool until_now = false;
};

v1::Value ValueOf(const v1::ElementChange& change) {
  v1::Value value;
  if (change.has_node()) *value.mutable_node_value() = change.node();
  if (change.has_relationship()) *value.mutable_relationship_value() = change.relationship();
  return value;
}

void PrintTransaction(const v1::ChangedTransaction& transaction, const Console& console) {
  Json changes = Json::array();
  if (console.format == Format::kTable) {
    console.out << "commit " << transaction.commit_timestamp() << ", cursor "
                << EscapeControl(transaction.cursor()) << "\n";
  }
  for (const v1::ElementChange& change : transaction.changes()) {
    const char* const operation = change.deleted() ? "delete" : "put";
    const char* const kind = change.has_node() ? "node" : "relationship";
    if (console.format != Format::kTable) {
      changes.push_back({{"operation", operation}, {kind, ValueJson(ValueOf(change))}});
      if (change.has_before()) changes.back()["before"] = ValueJson(change.before());
      continue;
    }
    console.out << "  " << operation << " " << kind << " "
                << EscapeControl(ValueText(ValueOf(change)));
    if (change.has_before())
      console.out << ", before " << EscapeControl(ValueText(change.before()));
    console.out << "\n";
  }
  if (console.format == Format::kTable) return;
  PrintJson({{"commit_timestamp", transaction.commit_timestamp()},
             {"cursor", transaction.cursor()},
             {"changes", std::move(changes)}},
            console);
}

// Prints whole transactions only, so that the last cursor is always the place to resume.
class Follower {
 public:
  Follower(const Console& console, std::string from)
      : console_(console), cursor_(std::move(from)) {}

  const std::string& cursor() const { return cursor_; }
  bool advanced() const { return advanced_; }

  absl::Status Follow(client::Client& client, bool until_now) {
    v1::AdminRequest request;
    request.mutable_changes()->set_from(cursor_);
    request.mutable_changes()->set_until_now(until_now);
    partial_.Clear();
    advanced_ = false;
    return client.AdminStream(
        request, [this](const v1::AdminResponse& response) { return Take(response.changes()); });
  }

 private:
  bool Take(const v1::ChangeBatch& batch) {
    advanced_ = true;
    for (const v1::ChangedTransaction& part : batch.transactions()) {
      partial_.MergeFrom(part);
      if (part.cursor().empty()) continue;
      PrintTransaction(partial_, console_);
      cursor_ = part.cursor();
      partial_.Clear();
    }
    if (!batch.cursor().empty()) cursor_ = batch.cursor();
    return console_.out.flush().good();
  }

  const Console console_;
  std::string cursor_;
  v1::ChangedTransaction partial_;
  bool advanced_ = false;  // in the last call of Follow
};

ExitCode Changes(Invocation& call, const ChangesFlags& flags) {
  const Console console{call.console().out, call.console().err,
                        call.json() ? Format::kJsonLines : Format::kTable};
  // With an unset shell variable, a consumer would silently skip to the present.
  if (flags.from.empty() || FirstInvalidUtf8(flags.from))
    return Fail(kUsage, "--from: expected a cursor, a time, `oldest` or `now`", console);
  client::Client* const client = call.Connect({.long_running = true});
  if (client == nullptr) return kUsage;
  Follower follower(console, flags.from);
  absl::Status status;
  for (;; std::this_thread::sleep_for(kPauseBeforeResuming)) {  // until no node makes progress
    status = follower.Follow(*client, flags.until_now);
    if (!console.out.good()) return kRefused;
    const bool timed_out = absl::IsDeadlineExceeded(status) && call.flags().timeout_s.has_value();
    if (prod::ExitCodeOfAnswer(status) != kUnavailable || !follower.advanced() || timed_out) break;
  }
  const ExitCode code = Report(status, console);
  if (follower.cursor() != flags.from)
    PrintError("continue with --from " + follower.cursor(), console);
  return code;
}

}  // namespace

void AddChangesCommand(CommandSet* set) {
  const auto flags = std::make_shared<ChangesFlags>();
  set->Add({.name = "changes",
            .summary = "Print committed transactions in commit order, as they happen.",
            .details =
                "Each transaction has a cursor; --from CURSOR continues after it, without a gap\n"
                "or a repeat. The database keeps changes from the first use of this command.",
            .examples = {"changes", "changes --from oldest --until-now --format jsonl"},
            .options = {{"--from",
                         "A cursor, an RFC 3339 time, a commit timestamp, oldest or now (default)",
                         &flags->from, "CURSOR"},
                        {"--until-now", "End after the transactions that have committed so far",
                         &flags->until_now}},
            .formats = {"table", "json", "jsonl"},
            .run = [flags](Invocation& call) { return Changes(call, *flags); }});
}

}  // namespace graphdb::cli
