#include "prod/milestone2/snapshot_json.h"

#include <istream>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"
#include "prod/milestone2/index_definitions.h"
#include "prod/milestone2/json_fields.h"
#include "prod/milestone2/messages.h"
#include "prod/terminal/plural.h"

namespace graphdb::milestone2 {
namespace {

using Json = nlohmann::json;

// Takes the small pieces that Splitter cuts the snapshot into.
class Loader {
 public:
  Loader(SourceGraph* graph, Report* report) : graph_(*graph), report_(*report) {}

  static bool IsMap(const std::string& member) {
    return member == "Nodes" || member == "Edges" || member == "PropertyIndexes";
  }
  static bool IsSmall(const std::string& member) {
    return member == "NextNodeID" || member == "NextEdgeID" || member == "Stats" ||
           member == "VectorIndexes";
  }

  absl::Status OnMapEntry(const std::string& member, const std::string& key, const Json& value) {
    if (member == "PropertyIndexes") {
      DefinePropertyIndex(value, &report_);
      return absl::OkStatus();
    }
    absl::Status status = OnElement(member == "Nodes" ? Kind::kNode : Kind::kEdge, key, value);
    if (status.ok() || absl::IsResourceExhausted(status)) return status;
    return At(absl::StrCat(member == "Nodes" ? "node " : "edge ", Quote(key)), status);
  }

  absl::Status OnSmallMember(const std::string& member, Json value) {
    if (value.is_null()) return absl::OkStatus();
    if (member == "Stats") {
      stats_ = std::move(value);
    } else if (member == "VectorIndexes") {
      for (const Json& definition : value) DefineVectorIndex(definition, &report_);
    } else if (value.is_number_unsigned()) {
      const Kind kind = member == "NextNodeID" ? Kind::kNode : Kind::kEdge;
      return At(member, graph_.RaiseNextId(kind, value.get<uint64_t>()));
    } else {
      return absl::DataLossError(absl::StrCat(member, " is not an id"));
    }
    return absl::OkStatus();
  }

  void Finish(const std::string& name) {
    report_.sources.push_back(absl::StrCat(name, ": ", terminal::Counted(nodes_, "node"), ", ",
                                           terminal::Counted(edges_, "edge")));
    for (const auto& [counter, count] : {std::pair("NodeCount", nodes_), {"EdgeCount", edges_}}) {
      const auto stated = stats_.find(counter);
      if (stated == stats_.end() || !stated->is_number() || *stated == count) continue;
      report_.warnings.push_back(absl::StrCat(name, ": Stats.", counter, " is ", stated->dump(),
                                              ", but the file has ", count,
                                              "; the counter was ignored"));
    }
  }

 private:
  absl::Status OnElement(Kind kind, const std::string& key, const Json& value) {
    JsonFields fields(value);
    SourceElement element = fields.Element(kind);
    GRAPHDB_RETURN_IF_ERROR(fields.status());
    if (key != absl::StrCat(element.id)) {
      return absl::DataLossError(absl::StrCat("ID is ", element.id, "; expected the same id"));
    }
    GRAPHDB_ASSIGN_OR_RETURN(const bool created, graph_.Create(std::move(element)));
    if (!created) return absl::DataLossError("the id occurs twice");
    ++(kind == Kind::kNode ? nodes_ : edges_);
    return absl::OkStatus();
  }

  SourceGraph& graph_;
  Report& report_;
  uint64_t nodes_ = 0;
  uint64_t edges_ = 0;
  Json stats_;
};

// Receives the parser's events. It builds a JSON value for each entry of the large maps and
// for each small member, and skips everything else.
class Splitter {
 public:
  explicit Splitter(Loader* loader) : loader_(*loader) {}

  absl::Status Finish() const {
    if (!status_.ok() || has_graph_) return status_;
    return absl::DataLossError("the JSON has neither Nodes nor Edges; it is not a snapshot");
  }

  bool null() { return Add(nullptr); }
  bool boolean(bool value) { return Add(value); }
  bool number_integer(int64_t value) { return Add(value); }
  bool number_unsigned(uint64_t value) { return Add(value); }
  bool number_float(double value, const std::string&) { return Add(value); }
  bool string(std::string& value) { return Add(value); }
  bool binary(Json::binary_t&) { return false; }  // JSON text has none.
  bool start_object(size_t) { return Add(Json::value_t::object); }
  bool start_array(size_t) { return Add(Json::value_t::array); }
  bool end_array() { return end_object(); }

  bool end_object() {
    if (skipped_depth_ > 0) {
      --skipped_depth_;
    } else if (open_.empty()) {
      --outer_depth_;
    } else {
      open_.pop_back();
      if (open_.empty()) return Deliver();
    }
    return true;
  }

  bool key(std::string& name) {
    if (skipped_depth_ > 0) return true;
    (!open_.empty() ? inner_key_ : outer_depth_ == 1 ? member_ : entry_key_) = name;
    return true;
  }

  bool parse_error(size_t position, const std::string&, const Json::exception& error) {
    const bool truncated = absl::StrContains(error.what(), "unexpected end of input") ||
                           absl::StrContains(error.what(), "missing closing quote");
    return Fail(absl::StrCat(truncated ? "the JSON is truncated" : "the JSON is invalid",
                             " at byte ", position, member_.empty() ? "" : ", in or after ",
                             member_.empty() ? "" : Quote(member_)));
  }

 private:
  bool IsSkipped() const {
    if (skipped_depth_ > 0) return true;
    if (open_.size() == 1) return member_ == "PropertyIndexes" && inner_key_ == "Index";
    return open_.empty() && outer_depth_ == 1 && !Loader::IsMap(member_) &&
           !Loader::IsSmall(member_);
  }

  // Takes a scalar, or an empty object or list whose content follows.
  bool Add(Json value) {
    const bool opens = value.is_structured();
    if (IsSkipped()) {
      skipped_depth_ += opens ? 1 : 0;
      return true;
    }
    if (open_.empty() && (outer_depth_ == 0 || (outer_depth_ == 1 && Loader::IsMap(member_)))) {
      return EnterOuter(value);
    }
    Json* const slot = open_.empty()              ? &piece_
                       : open_.back()->is_array() ? &open_.back()->emplace_back()
                                                  : &(*open_.back())[inner_key_];
    *slot = std::move(value);
    if (opens) open_.push_back(slot);
    return open_.empty() ? Deliver() : true;
  }

  bool EnterOuter(const Json& value) {
    has_graph_ = has_graph_ || member_ == "Nodes" || member_ == "Edges";
    if (value.is_null() && outer_depth_ == 1) return true;
    if (!value.is_object()) {
      return Fail(absl::StrCat(outer_depth_ == 0 ? "the JSON" : member_, " is not an object"));
    }
    ++outer_depth_;
    return true;
  }

  bool Deliver() {
    status_ = outer_depth_ == 1 ? loader_.OnSmallMember(member_, std::move(piece_))
                                : loader_.OnMapEntry(member_, entry_key_, piece_);
    return status_.ok();
  }

  bool Fail(absl::string_view message) {
    status_ = absl::DataLossError(message);
    return false;
  }

  Loader& loader_;
  absl::Status status_;
  bool has_graph_ = false;
  int outer_depth_ = 0;  // 1 inside the snapshot's object, 2 inside one of its large maps.
  uint64_t skipped_depth_ = 0;
  std::string member_;
  std::string entry_key_;
  std::string inner_key_;
  Json piece_;
  std::vector<Json*> open_;  // The containers of `piece_` that have not ended yet.
};

}  // namespace

absl::Status LoadSnapshotJson(Input& json, const std::string& name, SourceGraph* graph,
                              Report* report) {
  Loader loader(graph, report);
  Splitter splitter(&loader);
  std::istream stream(&json);
  Json::sax_parse(stream, &splitter);
  // A wrong key or a damaged gzip stream shows only at the end, and explains a parse error.
  const uint64_t rest = json.Drain();
  GRAPHDB_RETURN_IF_ERROR(json.status());
  GRAPHDB_RETURN_IF_ERROR(splitter.Finish());
  if (rest > 0) return absl::DataLossError(absl::StrCat(rest + 1, " bytes follow the JSON"));
  loader.Finish(name);
  return absl::OkStatus();
}

}  // namespace graphdb::milestone2
