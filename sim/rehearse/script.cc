#include "sim/rehearse/script.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/cypher/api/query.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/parser/parser.h"
#include "sim/rehearse/statement_text.h"
#include "sim/rehearse/value_text.h"

namespace graphdb::sim::rehearse {
namespace {

// The comment at the start of `text`, or an empty view.
absl::string_view LeadingComment(absl::string_view text) {
  if (absl::StartsWith(text, "//")) return text.substr(0, text.find('\n'));
  if (absl::StartsWith(text, "/*")) return text.substr(0, text.find("*/", 2) + 2);
  return {};
}

// The text of a comment from its @ on, or an empty view if it is not a directive.
absl::string_view DirectiveIn(absl::string_view comment) {
  if (!absl::ConsumePrefix(&comment, "//")) return {};
  comment = absl::StripAsciiWhitespace(comment);
  return absl::StartsWith(comment, "@") ? comment : absl::string_view();
}

// Offsets count bytes from the start of the file.
class ScriptCompiler {
 public:
  ScriptCompiler(const ScriptFile& file, ScriptKind kind) : file_(file), kind_(kind) {
    for (size_t at = 0; at < file.text.size(); ++at) {
      if (file.text[at] == '\n') line_starts_.push_back(at + 1);
    }
  }

  absl::StatusOr<std::vector<Statement>> Compile() {
    const absl::string_view text = file_.text;
    for (size_t at = 0, taken = 0; at < text.size();) {
      const absl::string_view comment = LeadingComment(text.substr(at));
      if (!comment.empty()) {
        if (!DirectiveIn(comment).empty()) {
          GRAPHDB_RETURN_IF_ERROR(TakeDirective(at, DirectiveIn(comment)));
        }
        at += comment.size();
      } else if (taken < file_.statements.size() &&
                 absl::StartsWith(text.substr(at), file_.statements[taken])) {
        GRAPHDB_RETURN_IF_ERROR(TakeStatement(at, file_.statements[taken]));
        at += file_.statements[taken++].size();
        last_statement_line_ = LineOf(at);
      } else {
        ++at;
      }
    }
    if (next_.in_transaction) return ErrorAt(begun_, ":begin has no :commit");
    if (directives_.empty()) return std::move(done_);
    return ErrorAt(directives_.begin()->second, "no statement follows this directive");
  }

 private:
  int64_t LineOf(size_t at) const {
    return absl::c_upper_bound(line_starts_, at) - line_starts_.begin();
  }
  std::string PlaceOf(size_t at) const { return absl::StrCat(file_.name, ": line ", LineOf(at)); }
  template <typename... Parts>
  absl::Status ErrorAt(size_t at, const Parts&... parts) const {
    return absl::InvalidArgumentError(absl::StrCat(PlaceOf(at), ": ", parts...));
  }

  absl::Status TakeDirective(size_t at, absl::string_view directive) {
    const std::string word(directive.substr(0, directive.find_first_of(" \t")));
    const absl::string_view value = absl::StripAsciiWhitespace(directive.substr(word.size()));
    if (LineOf(at) == last_statement_line_) {
      return ErrorAt(at, word, " must be on a line of its own, above its statement");
    }
    if (kind_ == ScriptKind::kInvariants && word != "@name" && word != "@unchecked") {
      return ErrorAt(at, "an invariant cannot have ", word, "; expected @name or @unchecked");
    }
    if (!directives_.emplace(word, at).second && word != "@param") {
      return ErrorAt(at, word, " is given twice for one statement");
    }
    if (word == "@param") return TakeParameter(at, value);
    if (next_.in_transaction) return ErrorAt(at, word, " must be above :begin");
    if (word == "@name") {
      next_.name = std::string(value);
      return value.empty() ? ErrorAt(at, "@name requires a name") : absl::OkStatus();
    }
    if (word == "@weight") {
      const bool valid = absl::SimpleAtoi(value, &next_.weight) && next_.weight <= kWeightMax;
      return valid
                 ? absl::OkStatus()
                 : ErrorAt(at, "@weight '", value, "': expected an integer from 0 to ", kWeightMax);
    }
    const When when = word == "@setup"  ? When::kSetUp
                      : word == "@once" ? When::kOnce
                      : word == "@then" ? When::kThen
                                        : When::kDrawn;
    if (when != When::kDrawn && std::exchange(next_.when, when) != When::kDrawn) {
      return ErrorAt(at, "a statement can have only one of @setup, @once and @then");
    }
    if (when != When::kDrawn || word == "@unchecked") {
      return value.empty() ? absl::OkStatus() : ErrorAt(at, word, " does not take a value");
    }
    return ErrorAt(at, "unknown directive ", word,
                   "; expected @name, @weight, @param, @setup, @once, @then or @unchecked");
  }

  absl::Status TakeParameter(size_t at, absl::string_view value) {
    const size_t equals = value.find('=');
    const std::string name(
        absl::StripPrefix(absl::StripAsciiWhitespace(value.substr(0, equals)), "$"));
    if (equals == absl::string_view::npos || name.empty()) {
      return ErrorAt(at, "expected @param NAME = GENERATOR, such as @param id = integer(1, 100)");
    }
    absl::StatusOr<Generator> generator = ParseGenerator(value.substr(equals + 1));
    if (!generator.ok()) return ErrorAt(at, "@param ", name, ": ", generator.status().message());
    generator->place = PlaceOf(at);
    if (next_.parameters.emplace(name, *std::move(generator)).second) return absl::OkStatus();
    return ErrorAt(at, "@param ", name, " is given twice for one statement");
  }

  absl::Status TakeStatement(size_t at, const std::string& text) {
    if (!next_.in_transaction) begun_ = at;
    if (text.starts_with(':')) return TakeShellCommand(at, text);
    GRAPHDB_RETURN_IF_ERROR(RefuseInnerDirectives(at, text));
    const auto plan = cypher::Prepare(text, {});
    if (!plan.ok()) {
      const std::optional<cypher::Error> error = cypher::ErrorOf(plan.status());
      if (!error.has_value()) return ErrorAt(at, plan.status().message());
      return ErrorAt(at + (error->offset == cypher::kNoOffset ? 0 : error->offset), error->message);
    }
    if (const char* const reason = WhyUnsuitable(**plan)) return ErrorAt(at, reason);
    if (next_.steps.empty() && next_.when != When::kThen) passed_.clear();
    Step step;
    step.query.set_text(text);
    GRAPHDB_RETURN_IF_ERROR(MatchParameters(at, &step));
    next_.Add(std::move(step), **plan);
    passed_.insert((*plan)->columns().begin(), (*plan)->columns().end());
    return next_.in_transaction ? absl::OkStatus() : EndEntry();
  }

  absl::Status TakeShellCommand(size_t at, absl::string_view text) {
    const std::string command = absl::AsciiStrToLower(text.substr(0, text.find_first_of(" \t;/")));
    if (kind_ == ScriptKind::kInvariants) return ErrorAt(at, "an invariant must be a single query");
    const char* const expected = next_.in_transaction ? ":commit" : ":begin";
    if (command != expected)
      return ErrorAt(at, "expected a statement or ", expected, ", but found ", command);
    if (!std::exchange(next_.in_transaction, true)) return absl::OkStatus();
    return next_.steps.empty() ? ErrorAt(begun_, "the transaction has no statement") : EndEntry();
  }

  absl::Status EndEntry() {
    next_.place = PlaceOf(begun_);
    if (next_.name.empty()) next_.name = absl::StrCat("line ", LineOf(begun_));
    if (next_.when != When::kDrawn && directives_.contains("@weight")) {
      return ErrorAt(directives_["@weight"],
                     "a statement with @setup, @once or @then has no @weight");
    }
    if (next_.when == When::kThen && (done_.empty() || done_.back().when == When::kSetUp)) {
      return ErrorAt(directives_["@then"], "@then must follow a statement of the load");
    }
    for (const auto& parameter : next_.parameters) {
      passed_.insert(parameter.first);
      const auto uses = [&](const Step& step) { return step.needs.contains(parameter.first); };
      if (absl::c_any_of(next_.steps, uses)) continue;
      return absl::InvalidArgumentError(absl::StrCat(
          parameter.second.place, ": the statement does not use the parameter $", parameter.first));
    }
    next_.comparable = !directives_.contains("@unchecked");
    done_.push_back(std::exchange(next_, Statement()));
    directives_.clear();
    return absl::OkStatus();
  }

  // Two statements without a semicolon between them often form one valid statement.
  absl::Status RefuseInnerDirectives(size_t begin, absl::string_view text) const {
    const absl::StatusOr<std::vector<cypher::Token>> tokens = cypher::Tokenize(text);
    if (!tokens.ok()) return absl::OkStatus();  // Prepare reports it
    size_t at = 0;
    for (const cypher::Token& token : *tokens) {
      while (at < token.begin) {
        const absl::string_view comment = LeadingComment(text.substr(at));
        if (!DirectiveIn(comment).empty()) {
          return ErrorAt(begin + at, "this directive is inside the statement of line ",
                         LineOf(begin), "; is a semicolon missing?");
        }
        at += std::max<size_t>(comment.size(), 1);
      }
      at = token.end;
    }
    return absl::OkStatus();
  }

  const char* WhyUnsuitable(const cypher::Plan& plan) const {
    if (const char* const reason = WhyNotRehearsable(plan)) return reason;
    if (kind_ == ScriptKind::kInvariants && (plan.is_write() || plan.is_system())) {
      return "an invariant must be a query that only reads the graph";
    }
    if (plan.is_system() && next_.when != When::kSetUp && next_.when != When::kOnce) {
      return "a command on the schema or the server can run only once; add // @setup or // @once";
    }
    return nullptr;
  }

  absl::Status MatchParameters(size_t at, Step* step) const {
    GRAPHDB_ASSIGN_OR_RETURN(const auto parsed, cypher::Parse(step->query.text(), {}));
    for (const cypher::ParameterUse& use : parsed->parameters) {
      step->needs.insert(use.name);
      if (next_.parameters.contains(use.name) || passed_.contains(use.name)) continue;
      if (kind_ == ScriptKind::kInvariants) {
        return ErrorAt(at + use.begin, "an invariant cannot have the parameter $", use.name);
      }
      return ErrorAt(at + use.begin, "parameter $", use.name, " has no generator; add a line such ",
                     "as // @param ", use.name, " = integer(1, 100) above the statement");
    }
    return absl::OkStatus();
  }

  const ScriptFile& file_;
  const ScriptKind kind_;
  std::vector<size_t> line_starts_ = {0};
  std::vector<Statement> done_;
  int64_t last_statement_line_ = 0;
  Statement next_;
  size_t begun_ = 0;              // the offset of `next_`
  std::set<std::string> passed_;  // the values that its next statement receives from earlier ones
  std::map<std::string, size_t> directives_;  // of `next_`, with their offsets
};

}  // namespace

void Statement::Add(Step step, const cypher::Plan& plan) {
  steps.push_back(std::move(step));
  writes |= plan.is_write();
  is_command |= plan.is_system();
  repeatable &= plan.is_repeatable();
}

const char* WhyNotRehearsable(const cypher::Plan& plan) {
  if (plan.reads_files())
    return "a statement that reads files cannot be rehearsed; pass the data with --snapshot";
  if (plan.has_inner_transactions()) {
    return "a statement that commits in batches cannot be rehearsed; write one batch as a plain "
           "statement";
  }
  return plan.explain() ? "EXPLAIN does not run the statement; remove it" : nullptr;
}

std::string WordsOf(const std::vector<Step>& steps) {
  std::string words;
  for (const Step& step : steps)
    absl::StrAppend(&words, step.query.text(), MapText(step.query.parameters()));
  return words;
}

std::string BrokenInvariantText(const Statement& invariant) {
  const bool named = !invariant.place.ends_with(": " + invariant.name);
  return absl::StrCat(invariant.place, ": ", named ? "'" + invariant.name + "'" : "the invariant",
                      " returns rows");
}

std::vector<std::string> UnknownNames(const std::vector<Statement>& invariants,
                                      const std::vector<absl::string_view>& texts) {
  std::vector<std::string> warnings;
  for (const Statement& invariant : invariants) {
    for (const std::string& name : GraphNamesIn(invariant.steps[0].query.text())) {
      if (absl::c_any_of(texts, [&](absl::string_view text) { return Mentions(text, name); }))
        continue;
      warnings.push_back(absl::StrCat(invariant.place,
                                      ": the invariant may test nothing, because `", name,
                                      "` occurs neither in the graph nor in a statement"));
    }
  }
  return warnings;
}

absl::StatusOr<std::vector<Statement>> CompileScript(const ScriptFile& file, ScriptKind kind) {
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<Statement> statements, ScriptCompiler(file, kind).Compile());
  const auto runs = [](const Statement& one) { return one.when == When::kDrawn && one.weight > 0; };
  if (absl::c_any_of(statements, runs)) return statements;
  return absl::InvalidArgumentError(absl::StrCat(
      file.name,
      statements.empty()
          ? ": the file contains no statement"
          : ": every statement has @setup, @once or @weight 0; add one for the clients to run"));
}

}  // namespace graphdb::sim::rehearse
