#include "core/cypher/operators/hop_visits.h"

#include "core/base/mutant.h"
#include "core/cypher/operators/intersection.h"

namespace graphdb::cypher {

HopVisits::HopVisits(ExecutionContext& context, graph::Direction direction,
                     const std::vector<std::string>& types, Reads reads)
    : context_(context),
      reads_{reads.ends && !GRAPHDB_MUTANT("rule-R3.visits-ends"),
             reads.properties && !GRAPHDB_MUTANT("rule-R3.visits-relationships")} {
  if (context.visits() == nullptr) return;
  hop_ = context.visits()->AddHop(direction, types);
  // A list that has no node with the wanted labels may get one, so these lists are not filtered.
  if (reads_.ends || reads_.properties) {
    lists_.emplace(*context.image(), direction, types, std::vector<std::string>());
  }
}

void HopVisits::Add(image::Number from, image::Number to) {
  Visits* const visits = context_.visits();
  if (visits == nullptr || from == image::kNoNumber) return;
  const image::GraphImage& image = *context_.image();
  const bool is_pair = to != image::kNoNumber;
  if (!GRAPHDB_MUTANT("rule-R3.visits-lists")) {
    visits->AddList(hop_, image.nodes.IdOf(from), is_pair ? image.nodes.IdOf(to) : ElementId());
  }
  if (!lists_.has_value()) return;
  for (const ImageHop::List& list : lists_->lists()) {
    // The properties of outgoing relationships are stored in their list.
    const bool reads_properties = reads_.properties && list.side == image::kEnd;
    if (!reads_.ends && !reads_properties) continue;
    const image::Neighbors all = list.adjacency->Of(from);
    const image::Neighbors entries = is_pair ? EntriesTo(all, to) : all;
    visits->Expect(entries.size);
    for (size_t i = 0; i < entries.size && visits->complete(); ++i) {
      if (reads_.ends) visits->AddNode(image.nodes.IdOf(entries.nodes[i]));
      if (!reads_properties) continue;
      visits->AddRelationship(
          image.RelationshipAt(entries.relationships[i], /*with_properties=*/false));
    }
  }
}

void HopVisits::AddRows(const std::vector<image::Number>& from,
                        const std::vector<image::Number>& to) {
  for (size_t row = 0; row < from.size() && context_.visits() != nullptr; ++row) {
    const bool repeats =
        row > 0 && from[row] == from[row - 1] && (to.empty() || to[row] == to[row - 1]);
    if (!repeats) Add(from[row], to.empty() ? image::kNoNumber : to[row]);
  }
}

}  // namespace graphdb::cypher
