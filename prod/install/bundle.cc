#include "prod/install/bundle.h"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include <cerrno>
#include <charconv>
#include <sstream>
#include <stdexcept>
#include <system_error>

namespace graphdb::install {
namespace {

constexpr std::string_view kMagic = "graphdb-bundle ";
constexpr uint64_t kTrailerBytes = 32;
constexpr uint64_t kIndexBytesMax = uint64_t{1} << 20;

std::runtime_error Damaged() {
  return std::runtime_error(
      "the program file is incomplete or damaged; copy it again and compare its SHA-256");
}

}  // namespace

Bundle::Bundle(const std::string& path) : file_(open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
  struct stat status{};
  if (!file_.valid() || fstat(file_.get(), &status) != 0) {
    throw std::system_error(errno, std::generic_category(), "cannot read " + path);
  }
  if (static_cast<uint64_t>(status.st_size) < kTrailerBytes) throw Damaged();
  const uint64_t index_end = static_cast<uint64_t>(status.st_size) - kTrailerBytes;
  const std::string trailer = ReadAt(index_end, kTrailerBytes);
  uint64_t index_start = index_end;
  std::from_chars(&trailer[kMagic.size()], &trailer.back(), index_start, 16);
  if (!trailer.starts_with(kMagic) || index_start >= index_end ||
      index_end - index_start > kIndexBytesMax) {
    throw Damaged();
  }
  std::istringstream index(ReadAt(index_start, index_end - index_start));
  for (std::string line; std::getline(index, line);) {
    std::istringstream fields(line);
    Member& member = members_.emplace_back();
    fields >> member.name >> member.offset >> member.size;
    if (!fields || member.offset > index_start || member.size > index_start - member.offset) {
      throw Damaged();
    }
    for (std::string library; fields >> library;) member.libraries.push_back(library);
  }
}

const Bundle::Member& Bundle::Find(std::string_view name) const {
  for (const Member& member : members_) {
    if (member.name == name) return member;
  }
  throw Damaged();
}

const Bundle::Member& Bundle::ProgramFor(std::string_view command) const {
  const Member* best = &members_.front();
  for (const Member& member : members_) {
    const bool extends_best = member.name.starts_with(best->name);
    if (extends_best && command.starts_with(member.name)) best = &member;
  }
  return *best;
}

void Bundle::CopyTo(const Member& member, int fd) const {
  auto offset = static_cast<off_t>(member.offset);
  for (uint64_t left = member.size; left > 0;) {
    const ssize_t copied = sendfile(fd, file_.get(), &offset, left);
    if (copied == 0) throw Damaged();
    if (copied < 0) {
      throw std::system_error(errno, std::generic_category(), "cannot load " + member.name);
    }
    left -= static_cast<uint64_t>(copied);
  }
}

std::string Bundle::ReadAt(uint64_t offset, uint64_t size) const {
  std::string bytes(size, '\0');
  const ssize_t got = pread(file_.get(), bytes.data(), size, static_cast<off_t>(offset));
  if (got != static_cast<ssize_t>(size)) throw Damaged();
  return bytes;
}

}  // namespace graphdb::install
