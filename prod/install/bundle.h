// Bundle: the single-file distribution. It is the launcher program, followed by the contents of
// its members (programs, shared libraries and licence notices), an index and a trailer.
//
// The index is text with one member per line:
//
//   NAME OFFSET SIZE [LIBRARY...]
//
// A program's line lists the members that must be loaded with it, and the first line is the
// default program. The trailer is the last 32 bytes: "graphdb-bundle " and the offset of the
// index as 16 hexadecimal digits and a newline. tools/package/bundle.py writes the file, always
// together with the launcher that reads it, so the layout needs no version.
//
// The launcher uses this code before any bundled library is loaded, so it depends only on the
// standard library and reports errors as std::runtime_error.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "prod/install/file_descriptor.h"

namespace graphdb::install {

// The launcher sets this environment variable to its own path.
inline constexpr char kBundleVariable[] = "GRAPHDB_BUNDLE";
inline constexpr char kLicensesMember[] = "licenses";

class Bundle {
 public:
  struct Member {
    std::string name;
    uint64_t offset = 0;
    uint64_t size = 0;
    std::vector<std::string> libraries;
  };

  explicit Bundle(const std::string& path);

  const Member& Find(std::string_view name) const;
  // The program whose name is the longest prefix of `command`, or else the default program.
  const Member& ProgramFor(std::string_view command) const;
  std::string Read(const Member& member) const { return ReadAt(member.offset, member.size); }
  void CopyTo(const Member& member, int fd) const;

 private:
  std::string ReadAt(uint64_t offset, uint64_t size) const;

  FileDescriptor file_;
  std::vector<Member> members_;
};

}  // namespace graphdb::install
