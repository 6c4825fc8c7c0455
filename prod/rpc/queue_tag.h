// QueueTag: the tag of every operation that this project starts on a gRPC completion queue.
// Whoever takes a tag from the queue calls Done on the deterministic thread.
#pragma once

namespace graphdb::prod {

class QueueTag {
 public:
  // `ok` is the queue's verdict on the operation. The tag may destroy itself.
  virtual void Done(bool ok) = 0;

 protected:
  QueueTag() = default;
  ~QueueTag() = default;
};

}  // namespace graphdb::prod
