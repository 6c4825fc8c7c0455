#include "sim/trial/observed_run.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/env/random.h"
#include "sim/rehearse/statement_text.h"
#include "sim/rehearse/value_text.h"

namespace graphdb::sim::trial {
namespace {

std::string OutcomeText(const ClientTransaction& sent) {
  if (sent.fault == CommitFault::kLostAnswer) return "committed, but the answer was lost";
  if (sent.end == ClientTransaction::End::kCommitted) return "committed";
  if (sent.end == ClientTransaction::End::kNone) return "did not commit";
  return "failed with: " + OneLine(sent.error.substr(0, sent.error.find('\n')));
}

std::string ChangeText(ElementRef ref, const ElementChange& change) {
  const std::string element = rehearse::ElementText(ref.relationship, change.element());
  if (!change.before || !change.after) return (change.after ? "created " : "deleted ") + element;
  std::string text = "changed ";
  for (const std::string& key : ChangedProperties(change)) {
    absl::StrAppend(&text, key, " from ", PropertyOf(change.before, key).ToString(), " to ",
                    PropertyOf(change.after, key).ToString(), ", ");
  }
  if (change.before->labels != change.after->labels) text += "the labels, ";
  return absl::StrCat(text, "giving ", element);
}

}  // namespace

std::string Observed::Describe(const std::string& role, bool with_statements) const {
  constexpr size_t kChangesShown = 8;
  constexpr size_t kChangeBytes = 300;
  std::string text = absl::StrCat("  ", role, " (", OutcomeText(*sent), "):\n");
  if (with_statements) {
    for (const std::string& line : sent->Describe()) absl::StrAppend(&text, "    ", line, "\n");
  }
  size_t shown = 0;
  for (const auto& [ref, change] : changes) {
    if (shown++ == kChangesShown)
      return absl::StrCat(text, "    -> and ", changes.size() - kChangesShown, " more changes\n");
    absl::StrAppend(&text, "    -> ", OneLine(ChangeText(ref, change), kChangeBytes), "\n");
  }
  return changes.empty() && sent->writes() ? text + "    -> changed nothing\n" : text;
}

std::string KindOf(const ClientTransaction& transaction) {
  std::set<std::string> shapes;
  uint64_t hash = transaction.auto_commit ? 1 : 0;
  for (const ClientStatement& statement : transaction.statements) {
    const auto [shape, is_new] = shapes.insert(rehearse::ShapeOf(statement.query.text()));
    if (is_new) hash = StreamSeed(hash, *shape, 0);
  }
  return absl::StrFormat("%08x", hash >> 32);
}

// The sides of a live migration form one database.
StoredHistory HistoryOf(Deployment& deployment) {
  rehearse::Versions versions = rehearse::VersionsOf(deployment, Side::kSource);
  versions.merge(rehearse::VersionsOf(deployment, Side::kCluster));
  return {std::move(versions), rehearse::DefinitionsOf(deployment, Side::kSource)};
}

ObservedRun Observe(const TransactionLog& log, StoredHistory& history) {
  ObservedRun run;
  std::map<Timestamp, size_t> writers;
  for (const std::shared_ptr<const ClientTransaction>& sent : log) {
    Observed one{
        sent, KindOf(*sent),
        (sent->auto_commit ? "" : "BEGIN ") + rehearse::ShapeOf(sent->statements[0].query.text())};
    for (const ClientStatement& statement : sent->statements) {
      one.arguments.push_back(statement.query.text());
      for (const v1::MapEntry& entry : statement.query.parameters().entries()) {
        one.arguments.push_back(
            absl::StrCat("$", entry.key(), "=", rehearse::ValueText(entry.value())));
      }
    }
    absl::c_sort(one.arguments);
    if (one.committed() && sent->Has(ClientStatement::Effect::kWrites))
      writers.emplace(sent->ts, run.size());
    run.push_back(std::move(one));
  }
  for (const auto& [ts, index] : writers) run[index].changes = history.ChangesAt(ts);
  return run;
}

std::vector<const Observed*> CommitsOf(const ObservedRun& run) {
  std::vector<const Observed*> commits;
  for (const Observed& one : run) {
    if (!one.changes.empty()) commits.push_back(&one);
  }
  absl::c_sort(commits,
               [](const Observed* a, const Observed* b) { return a->sent->ts < b->sent->ts; });
  return commits;
}

const Observed* CounterpartOf(const Observed& one, const ObservedRun& run,
                              const ObservedRun& reference) {
  const auto is_alike = [&one](const Observed& other) {
    return other.kind == one.kind && other.committed();
  };
  ptrdiff_t earlier = std::count_if(run.data(), &one, is_alike);
  for (const Observed& other : reference) {
    if (is_alike(other) && earlier-- == 0) return &other;
  }
  return nullptr;
}

graph::Value PropertyOf(const std::optional<graph::Node>& element, const std::string& key) {
  return element && element->properties.contains(key) ? element->properties.at(key)
                                                      : graph::Value();
}

std::vector<std::string> ChangedProperties(const ElementChange& change) {
  if (!change.before || !change.after) return {};
  graph::PropertyMap both = change.before->properties;
  both.insert(change.after->properties.begin(), change.after->properties.end());
  std::vector<std::string> keys;
  for (const auto& [key, value] : both) {
    if (PropertyOf(change.before, key) != PropertyOf(change.after, key)) keys.push_back(key);
  }
  return keys;
}

std::string SortOf(ElementRef ref, const ElementChange& change) {
  std::string labels;
  for (const std::string& label : change.element().labels)
    labels += ":" + rehearse::StableName(label);
  return ref.relationship ? "[" + labels + "]" : "(" + labels + ")";
}

}  // namespace graphdb::sim::trial
