// WorkerGate: holds back the first job of a statement while many first jobs wait for a worker (rule
// W3). A statement that is stopped while it waits here costs the workers no time slice.
//
// Invariants:
//   1. Without overload, statements pass in the order of their arrival.
//   2. Under overload, the newest passes first, because the older ones may have no time left. One
//      with the text of a heavy statement, apart from digits, passes only through Open.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace graphdb::cluster::statement {

class Statement;

class WorkerGate {
 public:
  // Whether a statement with this text will probably wait here, so that work before it is wasted.
  bool Expects(const std::string& text) const;
  // Calls statement.BeginFirstJob(), now or later.
  void Enter(Statement& statement);
  // Lets the statement pass at once if it is waiting.
  void Open(Statement& statement);
  // Its first job has ended or paused.
  void Leave();
  // The set is empty without overload.
  void SetHeavyTexts(const std::set<std::string>& texts);

 private:
  struct Waiter {
    Statement* statement = nullptr;
    std::string text;  // without digits, as are the heavy ones
  };

  // The statement that passes next, or null.
  Statement* Next() const;
  void Advance();

  std::map<uint64_t, Waiter> waiting_;  // by their numbers
  size_t passed_ = 0;                   // and not left
  std::set<std::string> heavy_texts_;
};

}  // namespace graphdb::cluster::statement
