// RepeatableInput: a file or a pipe that can be read again from its start. The bytes of a pipe are
// kept in temporary files for that.
//
// Invariants:
//   1. If a piece cannot be kept, Next fails, but the next reading still has all bytes.
//
// Calls block. Not synchronised.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "prod/files/input_file.h"
#include "prod/files/spill_queue.h"

namespace graphdb::prod {

class RepeatableInput {
 public:
  explicit RepeatableInput(std::unique_ptr<InputFile> file);

  // Begins a reading. With `again`, another one may follow it. Requires can_restart().
  absl::Status Start(bool again);
  // Gives up that other reading, and frees its space.
  void KeepNothing();
  // The next bytes; none at the end.
  absl::StatusOr<std::string> Next();

  bool can_restart() const { return file_->rewindable() || keeps_; }
  bool is_pipe() const { return !file_->rewindable(); }
  const std::string& name() const { return file_->name(); }
  // Of the present reading.
  uint64_t position() const { return position_; }
  std::optional<double> fraction() const;

 private:
  // Consecutive bytes of a pipe.
  struct Stretch {
    SpillQueue pieces;
    std::string last;  // the piece that did not fit
  };

  absl::StatusOr<std::string> Take();

  const std::unique_ptr<InputFile> file_;
  bool keeps_ = true;
  std::unique_ptr<Stretch> behind_ = std::make_unique<Stretch>();  // what this reading has passed
  std::deque<std::unique_ptr<Stretch>> ahead_;  // what it takes before it reads the pipe
  uint64_t position_ = 0;
  uint64_t pipe_bytes_ = 0;  // known once a reading has reached the end
};

}  // namespace graphdb::prod
