#include "core/cypher/operators/caching_transaction.h"

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"

namespace graphdb::cypher {
namespace {

// PROFILE must not count this as a call.
txn::GraphTransaction& TransactionOf(ExecutionContext& context) {
  std::vector<OperatorProfile> profile = std::exchange(context.profile, {});
  txn::GraphTransaction& transaction = context.transaction();
  context.profile = std::move(profile);
  return transaction;
}

}  // namespace

CachingTransaction::CachingTransaction(ExecutionContext& context)
    : context_(context),
      inner_(TransactionOf(context)),
      replaced_(std::exchange(context.snapshot, this)),
      charge_(context) {}

CachingTransaction::~CachingTransaction() {
  GRAPHDB_CHECK(context_.snapshot == this) << "writes may have bypassed the cache";
  context_.snapshot = replaced_;
}

size_t CachingTransaction::bytes() const {
  return nodes_.bytes() + relationships_.bytes() + (open_.has_value() ? open_->bytes : 0);
}

// Reads stop being kept at buffer_bytes. The rest is for entries without elements, and for writes.
void CachingTransaction::Account() {
  if (bytes() / 2 <= context_.buffer_bytes() && charge_.Reach(bytes()).ok()) return;
  GRAPHDB_COVER("query.known_reads_dropped");
  Forget();
}

void CachingTransaction::Forget() {
  nodes_ = KnownNodes();
  relationships_ = KnownRelationships();
  open_.reset();
  charge_.Clear();
}

txn::AsyncOr<std::vector<std::optional<graph::Node>>> CachingTransaction::GetNodes(
    std::vector<ElementId> ids) {
  if (auto known = nodes_.Find(ids)) co_return *std::move(known);
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<std::optional<graph::Node>> nodes,
                              co_await inner_.GetNodes(ids));
  for (size_t i = 0; nodes.size() == ids.size() && i < ids.size(); ++i) {
    if (HasRoomFor(nodes[i].has_value() ? KnownBytes(*nodes[i]) : 0)) nodes_.Add(ids[i], nodes[i]);
  }
  Account();
  co_return nodes;
}

txn::AsyncOr<txn::ElementPage> CachingTransaction::FindElements(txn::ElementSearch search,
                                                                std::optional<std::string> cursor) {
  std::optional<OpenRead> read;
  if (!cursor.has_value() && KnownNodes::CanKeep(search)) {
    if (std::optional<std::vector<graph::Node>> known = nodes_.Find(search)) {
      GRAPHDB_COVER("query.search_was_known");
      co_return txn::ElementPage{*std::move(known), std::nullopt};
    }
    read = OpenRead{search.values};
  } else if (cursor.has_value() && open_.has_value() && open_->identity == search.values &&
             open_->next == cursor) {
    read = std::move(open_);
  }
  open_.reset();
  if (!read.has_value()) co_return co_await inner_.FindElements(std::move(search), cursor);
  GRAPHDB_CO_ASSIGN_OR_RETURN(txn::ElementPage page, co_await inner_.FindElements(search, cursor));
  for (const graph::Node& node : page.nodes) read->bytes += KnownBytes(node);
  if (!HasRoomFor(read->bytes)) co_return page;
  read->nodes.insert(read->nodes.end(), page.nodes.begin(), page.nodes.end());
  read->next = page.next;
  if (page.next.has_value()) {
    open_ = std::move(read);
  } else {
    nodes_.Add(search, std::move(read->nodes));
  }
  Account();
  co_return page;
}

txn::AsyncOr<bool> CachingTransaction::Expand(txn::ExpandSpec spec, txn::RelationshipSink sink) {
  has_expanded_ = true;
  const bool continues = spec.cursor != nullptr && spec.cursor->more;
  const auto known = continues ? std::nullopt : relationships_.Find(spec);
  if (!known.has_value() || known->size() > spec.enough) {
    co_return co_await ExpandAndKeep(std::move(spec), std::move(sink));
  }
  GRAPHDB_COVER("query.expand_was_known");
  for (const auto& [i, relationship] : *known) GRAPHDB_CO_RETURN_IF_ERROR(sink(i, *relationship));
  co_return true;
}

txn::AsyncOr<bool> CachingTransaction::ExpandAndKeep(txn::ExpandSpec spec,
                                                     txn::RelationshipSink sink) {
  std::optional<OpenRead> read;
  if (spec.cursor == nullptr || !spec.cursor->more) {
    read = OpenRead{spec.cursor};
  } else if (open_.has_value() && open_->identity == spec.cursor) {
    read = std::move(open_);
  }
  open_.reset();
  const txn::RelationshipSink keep = [&](size_t i, graph::Relationship relationship) {
    if (read.has_value()) {
      read->bytes += KnownBytes(relationship);
      read->relationships.emplace_back(i, relationship);
      if (i >= spec.from.size() || !HasRoomFor(read->bytes)) read.reset();
    }
    return sink(i, std::move(relationship));
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool result, co_await inner_.Expand(spec, keep));
  if (!read.has_value()) co_return result;
  const bool complete =
      spec.cursor != nullptr ? !spec.cursor->more : read->relationships.size() < spec.enough;
  if (complete || GRAPHDB_MUTANT("rule-Q3.keeps-whole-lists")) {
    relationships_.Add(spec, std::move(read->relationships));
  } else if (spec.cursor != nullptr) {
    open_ = std::move(read);
  }
  Account();
  co_return result;
}

bool CachingTransaction::AfterWrite(const absl::Status& status) {
  open_.reset();
  if (!status.ok()) Forget();
  return status.ok();
}

txn::AsyncOr<ElementId> CachingTransaction::CreateNode(graph::Node node) {
  std::optional<graph::Node> copy;
  if (!nodes_.empty()) copy = node;
  const absl::StatusOr<ElementId> id = co_await inner_.CreateNode(std::move(node));
  if (!AfterWrite(id.status())) co_return id;
  if (copy.has_value()) {
    copy->id = *id;
    nodes_.NoteWrite(*id, std::move(copy));
  }
  if (has_expanded_) relationships_.NoteNewNode(*id);
  Account();
  co_return id;
}

txn::AsyncOr<bool> CachingTransaction::UpdateNode(graph::Node node) {
  const ElementId id = node.id;
  std::optional<graph::Node> copy;
  if (!nodes_.empty()) copy = node;
  const absl::StatusOr<bool> done = co_await inner_.UpdateNode(std::move(node));
  if (AfterWrite(done.status()) && copy.has_value()) nodes_.NoteWrite(id, std::move(copy));
  Account();
  co_return done;
}

txn::AsyncOr<bool> CachingTransaction::DeleteNode(ElementId id) {
  const absl::StatusOr<bool> done = co_await inner_.DeleteNode(id);
  if (AfterWrite(done.status())) nodes_.NoteWrite(id, std::nullopt);
  co_return done;
}

txn::AsyncOr<RelationshipId> CachingTransaction::CreateRelationship(
    graph::Relationship relationship) {
  const absl::StatusOr<RelationshipId> id = co_await inner_.CreateRelationship(relationship);
  if (!AfterWrite(id.status())) co_return id;
  relationship.id = *id;
  relationships_.NoteWrite(relationship, /*deleted=*/false);
  Account();
  co_return id;
}

txn::AsyncOr<bool> CachingTransaction::UpdateRelationship(graph::Relationship relationship) {
  const absl::StatusOr<bool> done = co_await inner_.UpdateRelationship(relationship);
  if (AfterWrite(done.status())) relationships_.NoteWrite(relationship, /*deleted=*/false);
  Account();
  co_return done;
}

txn::AsyncOr<bool> CachingTransaction::DeleteRelationship(graph::Relationship relationship) {
  const absl::StatusOr<bool> done = co_await inner_.DeleteRelationship(relationship);
  if (AfterWrite(done.status())) relationships_.NoteWrite(relationship, /*deleted=*/true);
  co_return done;
}

}  // namespace graphdb::cypher
