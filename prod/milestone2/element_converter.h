// ElementConverter: turns the nodes and edges of the original Milestone 2 into GraphDB's, and
// collects what needs the operator's consent (docs/operating/milestone2-data.md).
//
// An element that needs a flag is converted as if the flag were given, so that Finish can name
// every missing flag at once. The results may be used only if Finish succeeds.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/graph/element.h"
#include "prod/milestone2/options.h"
#include "prod/milestone2/report.h"
#include "prod/milestone2/source_element.h"

namespace graphdb::milestone2 {

class ElementConverter {
 public:
  // Both outlive it.
  ElementConverter(const Options& options, Report* report) : options_(options), report_(*report) {}

  // kDataLoss for a damaged value.
  absl::StatusOr<graph::Node> ConvertNode(const SourceElement& source);
  absl::StatusOr<graph::Relationship> ConvertEdge(const SourceElement& source);
  void DropDanglingEdge(const SourceElement& edge, uint64_t missing_node);

  // kFailedPrecondition names the elements that are refused and the flags that allow them.
  absl::Status Finish();

 private:
  // The occurrences of one problem, the first few of them by name.
  struct Problem {
    uint64_t count = 0;
    std::vector<std::string> examples;

    void Add(const SourceElement& element, absl::string_view detail);
    std::string Describe(absl::string_view title, absl::string_view remedy) const;
  };

  bool AcceptName(const SourceElement& element, absl::string_view what, absl::string_view name,
                  Change otherwise);
  void NoteTenant(const SourceElement& element);
  absl::StatusOr<graph::PropertyMap> ConvertProperties(const SourceElement& source);

  const Options& options_;
  Report& report_;
  Problem dangling_edges_;
  Problem invalid_names_;
  Problem taken_names_;
  Problem tenants_;
  std::set<std::string> seen_tenants_;
};

// kInvalidArgument if the prefix gives no valid property keys.
absl::Status CheckPropertyPrefix(const std::string& prefix);

}  // namespace graphdb::milestone2
