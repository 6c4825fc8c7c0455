// The canonical bytes of values and elements: what keys point at, what digests
// are taken of, what a message between nodes carries (docs/formats/element.md).
//
//   std::string bytes = EncodeNode(node);                // labels and properties
//   GRAPHDB_ASSIGN_OR_RETURN(Node again, DecodeNode(id, bytes));
//
// Invariants:
//   1. One content has one encoding: Encode(Decode(b)) == b for every b that
//      Decode accepts, so equal bytes and equal content are the same thing.
//      (NaN is one value: its payload bits are not kept.)
//   2. Decode reads within its bounds, to the last byte, and answers kDataLoss
//      for anything else; a record with a version it does not know is
//      kUnimplemented, never guessed at.
//   3. Nesting is at most kValueDepthMax.
//
// Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/coding.h"
#include "core/graph/element.h"
#include "core/graph/value.h"

namespace graphdb::graph {

// First byte of every record below.
inline constexpr uint8_t kRecordVersion = 1;
// A scalar has depth 1. Twice this in nested messages stays below Protobuf's
// own limit of 100.
inline constexpr int kValueDepthMax = 32;
// Labels, relationship types and property keys.
inline constexpr size_t kNameBytesMax = 1024;

// Without a version byte: the record around it carries one. Encoding CHECKs
// the depth: who builds values from input limits it to kValueDepthMax.
void EncodeValue(std::string* out, const Value& value);
absl::StatusOr<Value> DecodeValue(ByteReader* in);

void EncodeProperties(std::string* out, const PropertyMap& properties);
absl::StatusOr<PropertyMap> DecodeProperties(ByteReader* in);
void EncodeLabels(std::string* out, const std::vector<std::string>& labels);
absl::StatusOr<std::vector<std::string>> DecodeLabels(ByteReader* in);

// Version byte, labels, properties. The id stands in the key.
std::string EncodeNode(const Node& node);
absl::StatusOr<Node> DecodeNode(ElementId id, absl::string_view bytes);
// Reads the node's record no further than its labels.
absl::StatusOr<bool> NodeHasLabel(absl::string_view bytes, absl::string_view label);
// Decodes one property and skips those before it. Returns null if the node lacks the property.
absl::StatusOr<Value> DecodeNodeProperty(absl::string_view bytes, absl::string_view key);

// The two parts of a node's record, as EncodeLabels and EncodeProperties write them.
struct EncodedNode {
  absl::string_view labels;
  absl::string_view properties;
};
absl::StatusOr<EncodedNode> SplitNode(absl::string_view bytes);
// The same part of a record that EncodeRelationshipProperties has written.
absl::StatusOr<absl::string_view> SplitRelationshipProperties(absl::string_view bytes);
absl::Status ForEachEncodedLabel(absl::string_view labels,
                                 absl::FunctionRef<void(absl::string_view label)> visit);
// Gives `visit` each key with its value as EncodeValue writes it.
absl::Status ForEachEncodedProperty(
    absl::string_view properties,
    absl::FunctionRef<void(absl::string_view key, absl::string_view value)> visit);

// Version byte, properties. Id, type and ends stand in the key.
std::string EncodeRelationshipProperties(const PropertyMap& properties);
absl::StatusOr<PropertyMap> DecodeRelationshipProperties(absl::string_view bytes);

// Version byte, type, start, end: the record that finds a relationship by id.
struct RelationshipEnds {
  std::string type;
  ElementId start;
  ElementId end;
  friend bool operator==(const RelationshipEnds&, const RelationshipEnds&) = default;
};
std::string EncodeEnds(const RelationshipEnds& ends);
absl::StatusOr<RelationshipEnds> DecodeEnds(absl::string_view bytes);

bool IsValidUtf8(absl::string_view text);

// What an element must be before it is stored; kInvalidArgument names the
// field, the value and what was expected. A name (label, type, property key) is
// valid UTF-8 of 1 to kNameBytesMax bytes; a string is valid UTF-8 (anything
// else is Bytes); an id is not 0.
absl::Status ValidateName(absl::string_view what, absl::string_view name);
// These two are quick tests of the parts of a record. If they return false, the part has to be
// decoded and validated, because it is faulty or has a value other than a boolean, number or
// string.
bool ArePlainLabels(absl::string_view labels);
bool ArePlainProperties(absl::string_view properties);
absl::Status ValidateNode(const Node& node);
absl::Status ValidateRelationship(const Relationship& relationship);

}  // namespace graphdb::graph
