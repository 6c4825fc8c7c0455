// QueueTag: the tag of every operation that this project starts on a gRPC completion queue.
// Whoever takes a tag from the queue calls Done on the deterministic thread.
#pragma once

#include <memory>
#include <utility>

namespace graphdb::prod {

class QueueTag {
 public:
  // `ok` is the queue's verdict on the operation. The tag may destroy itself.
  virtual void Done(bool ok) = 0;

 protected:
  QueueTag() = default;
  ~QueueTag() = default;
};

// A member of `Owner` that keeps its owner alive while the operation is pending.
template <typename Owner, void (Owner::*kOnDone)(bool)>
class QueueOperation final : public QueueTag {
 public:
  QueueTag* Arm(std::shared_ptr<Owner> owner) {
    owner_ = std::move(owner);
    return this;
  }
  // For an operation that gRPC will never complete.
  void Disarm() { owner_.reset(); }
  bool pending() const { return owner_ != nullptr; }

  void Done(bool ok) override {
    const std::shared_ptr<Owner> owner = std::move(owner_);
    ((*owner).*kOnDone)(ok);
  }

 private:
  std::shared_ptr<Owner> owner_;
};

}  // namespace graphdb::prod
