#include "core/bolt/call.h"

#include <utility>

#include "core/graph/proto_memory.h"

namespace graphdb::bolt {
namespace {

// An open result without rows, with its summary and its place in the session.
constexpr size_t kOpenResultBytes = 2048;

}  // namespace

void Call::Add(v1::ClientResponse response) {
  if (!first_.has_value()) {
    first_.emplace().set_transaction_id(response.transaction_id());
    first_->set_statement_kind(response.statement_kind());
    *first_->mutable_rows()->mutable_columns() = response.rows().columns();
  }
  if (response.rows().rows_size() > 0) {
    had_rows_ = true;
    Piece& piece = pieces_.emplace_back();
    piece.bytes = response.last() ? 0 : response.ByteSizeLong();
    piece.rows.Swap(response.mutable_rows()->mutable_rows());
    bytes_ += piece.bytes;
    if (unread_ != nullptr) CountUnread(piece);
  }
  if (response.last()) last_ = std::move(response);
}

void Call::PopRow() {
  const Piece& piece = pieces_.front();
  if (++next_row_ < piece.rows.size()) return;
  bytes_ -= piece.bytes;
  if (unread_ != nullptr) {
    unread_->bytes -= piece.bytes;
    unread_->memory_bytes -= piece.memory_bytes;
  }
  pieces_.pop_front();
  next_row_ = 0;
}

void Call::CountUnread(Piece& piece) {
  graph::ProtoSize size;
  for (const v1::Row& row : piece.rows) {
    size.bytes += graph::kProtoHolderBytes;
    for (const v1::Value& value : row.values()) graph::AddSize(value, &size);
  }
  piece.memory_bytes = size.bytes;
  unread_->bytes += piece.bytes;
  unread_->memory_bytes += piece.memory_bytes;
}

void Call::RunAhead(std::shared_ptr<Unread> unread) {
  if (unread_ != nullptr) return;
  unread_ = std::move(unread);
  unread_->memory_bytes += kOpenResultBytes;
  for (Piece& piece : pieces_) CountUnread(piece);
}

void Call::ForgetUnread() {
  if (unread_ == nullptr) return;
  unread_->bytes -= bytes_;
  unread_->memory_bytes -= kOpenResultBytes;
  for (const Piece& piece : pieces_) unread_->memory_bytes -= piece.memory_bytes;
  unread_ = nullptr;
}

}  // namespace graphdb::bolt
