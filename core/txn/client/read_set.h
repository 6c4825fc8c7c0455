// ReadSet: the keys, ranges and searches whose results a transaction depends on (rule T1). That of
// a transaction that only reads stays empty.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/storage/key_less.h"
#include "core/storage/keys.h"
#include "core/txn/client/pacer.h"
#include "core/txn/client/search_filters.h"

namespace graphdb::txn {

class ReadSet {
 public:
  // A step that touches at most this many keys of a kind is looked at more closely.
  static constexpr size_t kFewKeys = 16;

  using Keys = std::set<std::string, storage::KeyLess>;
  using Ranges = std::map<std::string, std::string, storage::KeyLess>;  // begin -> farthest end
  // What has been read since the savepoint.
  struct Step {
    size_t unique_keys_before = 0;
    std::vector<std::pair<Ranges::iterator, std::string>> ranges = {};  // with their earlier ends
    std::vector<Keys::iterator> keys = {};
    std::vector<std::string> nodes = {};  // the keys of the first nodes that it has seen
  };

  ReadSet(TransactionManager& manager, bool validated) : manager_(manager), validated_(validated) {}

  bool validated() const { return validated_; }
  // These two fail with kResourceExhausted beyond a limit of the transaction.
  absl::Status AddKey(const std::string& key);
  absl::Status AddRange(storage::KeyRange range);
  void AddUniqueKey(std::string key);  // it counts toward no limit
  void NoteSeen(const std::string& key);

  const Keys& keys() const { return keys_; }
  const Ranges& ranges() const { return ranges_; }
  bool has_unique_keys() const { return unique_keys_ > 0; }
  SearchFilters& searches() { return searches_; }
  const SearchFilters& searches() const { return searches_; }
  // Every shard has to validate each of them.
  std::vector<v1::NodeFilter> Filters() const;

  void SetSavepoint();
  void ReleaseSavepoint() { step_.reset(); }
  const Step& step() const { return *step_; }
  // It also releases the savepoint.
  Task<void> UndoStep(Pacer& pacer);

  // For the commit and for freeing the set.
  Keys& keys_to_take() { return keys_; }
  Ranges& ranges_to_take() { return ranges_; }

 private:
  // Returns whether the key is new.
  bool Insert(std::string key);

  TransactionManager& manager_;
  const bool validated_;
  Keys keys_;
  size_t unique_keys_ = 0;  // in keys_
  Ranges ranges_;
  SearchFilters searches_;
  std::optional<Step> step_;
};

}  // namespace graphdb::txn
