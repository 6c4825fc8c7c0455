#include "sim/serve/client_transaction.h"

#include <functional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/escape.h"
#include "core/graph/proto_convert.h"

namespace graphdb::sim {

bool ClientTransaction::Has(ClientStatement::Effect effect) const {
  return absl::c_any_of(statements, [effect](const auto& one) { return one.effect == effect; });
}

bool ClientTransaction::writes() const {
  return absl::c_any_of(statements, std::mem_fn(&ClientStatement::writes));
}

std::vector<std::string> ClientTransaction::Describe() const {
  constexpr size_t kStatementsShown = 20;
  std::vector<std::string> lines;
  for (size_t i = 0; i < statements.size() && i < kStatementsShown; ++i) {
    const v1::QueryRequest& query = statements[i].query;
    lines.push_back(OneLine(query.text()));
    if (!query.parameters().entries().empty())
      lines.push_back("  with " + OneLine(ParametersText(query)));
  }
  if (statements.size() > kStatementsShown) {
    lines.push_back(absl::StrCat("and ", statements.size() - kStatementsShown, " more statements"));
  }
  return lines;
}

std::string OneLine(absl::string_view text, size_t bytes_max) {
  const std::string line =
      absl::StrJoin(absl::StrSplit(text, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty()), " ");
  if (line.size() <= bytes_max) return EscapeControl(line);
  while (bytes_max > 0 && (line[bytes_max] & 0xc0) == 0x80) --bytes_max;  // inside a character
  return EscapeControl(line.substr(0, bytes_max)) + "...";
}

std::string ParametersText(const v1::QueryRequest& query) {
  return graph::Value::Map(graph::FromProto(query.parameters()).value_or(graph::PropertyMap()))
      .ToString();
}

}  // namespace graphdb::sim
