#include "core/cypher/operators/path_reader.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "core/base/status_macros.h"

namespace graphdb::cypher {
namespace {

ElementId NodeIdIn(const Column& column, size_t row) {
  if (column.type == Column::Type::kDatum) return column.datums[row].node()->node.id;
  return column.image->nodes.IdOf(column.Number(row));
}

PathRelationship RelationshipIn(const Column& column, size_t row, bool with_record) {
  PathRelationship found;
  if (column.type == Column::Type::kRelationship) {
    found.number = column.Number(row);
    found.id = column.image->relationships.IdOf(found.number);
    return found;
  }
  const Datum value = column.At(row);
  found.id = value.is_integer() ? RelationshipId(static_cast<uint64_t>(value.integer()))
                                : value.relationship()->relationship.id;
  if (with_record) found.record = value.relationship();
  return found;
}

}  // namespace

PathReader::Errand PathReader::ErrandFor(const PathGraph::Step& step, uint32_t leg) const {
  if (step.joins) {
    const PathSearchNode::Joint& joint = plan_.joints[step.backward ? leg : leg + 1];
    return {joint.test, joint.slot, joint.slot};
  }
  const PathSearchNode::Leg& own = plan_.legs[leg];
  if (step.backward) return {own.backward, own.exit_slot, own.entry_slot, &own};
  return {own.forward, own.entry_slot, own.exit_slot, &own};
}

Task<absl::Status> PathReader::Advance(std::vector<PathGraph*> graphs, size_t bytes_max) {
  std::map<size_t, Errand> errands;  // by child
  for (PathGraph* graph : graphs) {
    const PathGraph::Step step = graph->BeginStep();
    for (const uint32_t state : step.states) {
      const Errand errand = ErrandFor(step, graph->state(state).leg);
      errands.try_emplace(errand.child, errand).first->second.requests.push_back({graph, state});
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1));
  }
  const size_t most = context_.limits().batch_rows;
  for (const auto& entry : errands) {
    const absl::Span<const Request> requests = entry.second.requests;
    for (size_t first = 0; first < requests.size(); first += most) {
      GRAPHDB_CO_RETURN_IF_ERROR(
          co_await Run(entry.second, requests.subspan(first, most), bytes_max));
    }
  }
  co_return absl::OkStatus();
}

Task<absl::Status> PathReader::Run(const Errand& errand, absl::Span<const Request> requests,
                                   size_t bytes_max) {
  const auto has_met = [](const Request& request) { return request.graph->has_met(); };
  if (std::ranges::all_of(requests, has_met)) co_return absl::OkStatus();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(requests.size()));
  if (errand.child == 0) {
    for (const Request& request : requests) request.graph->Join(request.state);
    for (const Request& request : requests) GRAPHDB_CO_RETURN_IF_ERROR(request.graph->Charge());
    co_return absl::OkStatus();
  }
  Batch rows(plan_.width);
  for (const Request& request : requests) {
    const ElementId node = request.graph->state(request.state).node;
    Datum* const row = rows.Add(request.graph->row());
    // A bound node may have been fetched already.
    if (!row[errand.from_slot].is_node() || row[errand.from_slot].node()->node.id != node) {
      row[errand.from_slot] = Datum::Node(context_.NodeById(node));
    }
    row[plan_.number_slot] = Datum::Integer(static_cast<int64_t>(rows.rows() - 1));
  }
  MemoryCharge charge(context_);
  GRAPHDB_CO_RETURN_IF_ERROR(charge.Add(rows.CellBytes()));
  context_.SetArgument(plan_.argument, &rows);
  const std::unique_ptr<Operator> inner = plan_.OpenChild(context_, errand.child);
  for (Columns found;;) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await inner->NextColumns(&found));
    if (!more) co_return absl::OkStatus();
    GRAPHDB_CO_RETURN_IF_ERROR(Report(errand, requests, found, bytes_max));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(found.rows));
    if (std::ranges::all_of(requests, has_met)) co_return absl::OkStatus();
  }
}

absl::Status PathReader::Report(const Errand& errand, absl::Span<const Request> requests,
                                Columns& found, size_t bytes_max) {
  Column& numbers = found[plan_.number_slot];
  numbers.Pack(nullptr);
  std::vector<PathRelationship> over;
  for (size_t i = 0; i < found.rows; ++i) {
    const auto [graph, state] = requests[numbers.words[i]];
    if (graph->bytes() > bytes_max || graph->has_met()) continue;
    if (errand.leg == nullptr) {
      graph->Join(state);
    } else {
      over.clear();
      for (const int slot : errand.leg->relationship_slots) {
        over.push_back(RelationshipIn(found[slot], i, plan_.use >= Use::kShape));
      }
      graph->Repeat(state, NodeIdIn(found[errand.to_slot], i), over);
    }
    if (graph->has_met() || i + 1 == found.rows || requests[numbers.words[i + 1]].graph != graph) {
      GRAPHDB_RETURN_IF_ERROR(graph->Charge());
    }
  }
  return absl::OkStatus();
}

Task<absl::Status> PathReader::Check(Batch& rows) {
  if (plan_.check == 0 || rows.empty()) co_return absl::OkStatus();
  for (size_t i = 0; i < rows.rows(); ++i) {
    rows.row(i)[plan_.number_slot] = Datum::Integer(static_cast<int64_t>(i));
  }
  context_.SetArgument(plan_.argument, &rows);
  const std::unique_ptr<Operator> inner = plan_.OpenChild(context_, plan_.check);
  std::vector<bool> passed(rows.rows());
  for (Columns found;;) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await inner->NextColumns(&found));
    if (!more) break;
    Column& numbers = found[plan_.number_slot];
    numbers.Pack(nullptr);
    for (size_t i = 0; i < found.rows; ++i) passed[numbers.words[i]] = true;
  }
  rows.Keep(passed);
  co_return absl::OkStatus();
}

}  // namespace graphdb::cypher
