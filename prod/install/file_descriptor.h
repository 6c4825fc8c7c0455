// FileDescriptor: closes a file descriptor at the end of its scope.
//
// Not synchronised.
#pragma once

#include <unistd.h>

namespace graphdb::install {

class FileDescriptor {
 public:
  // `fd` is negative if the call that returned it failed.
  explicit FileDescriptor(int fd) : fd_(fd) {}
  ~FileDescriptor() {
    if (valid()) close(fd_);
  }
  FileDescriptor(const FileDescriptor&) = delete;
  FileDescriptor& operator=(const FileDescriptor&) = delete;

  bool valid() const { return fd_ >= 0; }
  int get() const { return fd_; }

 private:
  const int fd_;
};

}  // namespace graphdb::install
