// JsonFields: reads the members of one JSON object of a Milestone 2 file.
//
//   JsonFields fields(json);
//   const uint64_t id = fields.Unsigned("NodeID");
//   GRAPHDB_RETURN_IF_ERROR(fields.status());
//
// A member of the wrong type reads as empty and leaves the first such error (kDataLoss) in
// status(). Null and an absent member read as empty, except where a method says otherwise.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "nlohmann/json_fwd.hpp"
#include "prod/milestone2/source_element.h"

namespace graphdb::milestone2 {

class JsonFields {
 public:
  // The object outlives this.
  explicit JsonFields(const nlohmann::json& object);

  uint64_t Unsigned(const char* name);  // The member is required.
  std::string Text(const char* name);
  SourceProperties Properties();
  SourceElement Element(Kind kind);

  const absl::Status& status() const { return status_; }

 private:
  const nlohmann::json& Member(const char* name) const;
  int64_t Time(const char* name);
  double Weight();
  std::vector<std::string> Labels();
  void Refuse(absl::string_view name, const nlohmann::json& value, absl::string_view expected);

  const nlohmann::json& object_;
  absl::Status status_;
};

// kDataLoss if the text is not JSON.
absl::StatusOr<nlohmann::json> ParseJson(absl::string_view text);

// The parser reads `-0`, which is how Go writes that float, as a signed integer 0.
bool IsNegativeZero(const nlohmann::json& number);

}  // namespace graphdb::milestone2
