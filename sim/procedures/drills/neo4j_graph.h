// Neo4jGraph: a model of the contents of a Neo4j database, and of its writers. As in Neo4j, ids
// begin at 0 and are reused.
//
// Invariant: between two writes, every relationship has its nodes and every constraint holds.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "proto/client.pb.h"

namespace graphdb::sim {

// The rows of elements, as text, by the columns that identify them in GraphDB.
using ElementRows = std::map<std::string, std::string>;

// `row` is an id, labels and properties; or an id, a type, two ends and properties.
void AddElementRow(std::vector<v1::Value> row, ElementRows* rows);

class Neo4jGraph {
 public:
  struct Element {
    std::string name;  // the label, which may be empty, or the type
    uint64_t start = 0;
    uint64_t end = 0;
    std::map<std::string, v1::Value> properties = {};
  };
  using Elements = std::map<uint64_t, Element>;

  struct Definition {
    const char* name;
    const char* type;  // as SHOW names it
    bool is_constraint;
    bool of_relationships;
    const char* property;
  };
  // They concern this label or type.
  static constexpr char kConstrained[] = "P";

  explicit Neo4jGraph(Random& rng);

  // Commits one random transaction.
  void Write();
  // These commit a transaction of one kind.
  void Swap();
  void ChangeDefinition();
  // Makes writes cheaper, and HasHad useless.
  void StopRecordingThePast() { records_past_ = false; }
  // Adds or removes a node with a value that GraphDB cannot store.
  void SetForeignValue(bool present);

  const Elements& elements(bool relationships) const {
    return relationships ? relationships_ : nodes_;
  }
  std::vector<Definition> definitions() const;
  uint64_t transactions() const { return transactions_; }
  // Has the columns that AddElementRow takes, with Neo4j's ids.
  static std::vector<v1::Value> RowOf(bool relationship, uint64_t id, const Element& element);
  // What a copy of the present state contains.
  ElementRows Rows() const;
  // Whether a copy of some state contains this row.
  bool HasHad(const std::string& key, const std::string& row) const {
    return past_.contains(key + row);
  }

 private:
  void Change();
  void ToggleDefinition();
  void SwapProperties(Elements* elements);
  void Create(bool relationship);
  void Update(Element* element, const Elements& peers);
  void Delete(bool relationship, uint64_t id);
  uint64_t AnyId(const Elements& elements);
  v1::Value DrawValue();
  void Commit();

  Random& rng_;
  const bool has_block_format_;  // its relationships have large, sparse ids
  Elements nodes_;
  Elements relationships_;
  std::set<size_t> defined_;
  uint64_t transactions_ = 0;
  bool records_past_ = true;
  std::set<std::string> past_;
};

}  // namespace graphdb::sim
