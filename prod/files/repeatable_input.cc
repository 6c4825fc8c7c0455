#include "prod/files/repeatable_input.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"

namespace graphdb::prod {

RepeatableInput::RepeatableInput(std::unique_ptr<InputFile> file) : file_(std::move(file)) {}

absl::Status RepeatableInput::Start(bool again) {
  GRAPHDB_CHECK(can_restart());
  position_ = 0;
  keeps_ = again && is_pipe();
  if (!is_pipe()) return file_->Rewind();
  ahead_.push_front(std::exchange(behind_, std::make_unique<Stretch>()));
  return absl::OkStatus();
}

void RepeatableInput::KeepNothing() {
  if (std::exchange(keeps_, false)) behind_ = std::make_unique<Stretch>();
}

absl::StatusOr<std::string> RepeatableInput::Take() {
  for (; !ahead_.empty(); ahead_.pop_front()) {
    Stretch& first = *ahead_.front();
    if (!first.pieces.empty()) return first.pieces.Pop();
    if (!first.last.empty()) return std::exchange(first.last, {});
  }
  GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view bytes, file_->Next());
  if (bytes.empty()) pipe_bytes_ = position_;
  return std::string(bytes);
}

absl::StatusOr<std::string> RepeatableInput::Next() {
  GRAPHDB_CHECK(behind_->last.empty()) << "a failed reading cannot continue";
  GRAPHDB_ASSIGN_OR_RETURN(std::string piece, Take());
  position_ += piece.size();
  if (!keeps_ || piece.empty()) return piece;
  absl::Status kept = behind_->pieces.Push(piece);
  if (kept.ok()) return piece;
  behind_->last = std::move(piece);
  return kept;
}

std::optional<double> RepeatableInput::fraction() const {
  const uint64_t size = file_->size().value_or(pipe_bytes_);
  if (size == 0) return std::nullopt;
  return static_cast<double>(is_pipe() ? position_ : file_->position()) / static_cast<double>(size);
}

}  // namespace graphdb::prod
