// A library for LD_PRELOAD that gives files a fault when they are read or written.
// damage.py compiles it.
//
// BAD_DISK names a file with the line "FAULT PLACE DISTANCE PATH", which may appear at any time.
// The fault concerns one byte of each file whose path begins with PATH: the byte that lies DISTANCE
// from the first, the middle or the last one. With the fault "fail", each read of that byte fails.
// With "flip" or "truncate", the first such file is changed just before it is first read.
// With "lose", a write-back fails: until one of the files is synced, which then fails, they get
// zeros for all that is written, as if the system had evicted those pages.
// The library creates the file BAD_DISK.hit when it has had an effect.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#undef fread_unlocked

struct Plan {
  char fault[16];
  char place[16];
  long distance;
  char link[32];  // opens the file, even if it has no name
};

static int OpenHit(int flags) {
  char path[PATH_MAX];
  snprintf(path, sizeof(path), "%s.hit", getenv("BAD_DISK"));
  const int file = open(path, flags, 0600);
  return file >= 0 && close(file) == 0;
}

// Returns whether this is the first effect.
static int NoteHit(void) { return OpenHit(O_WRONLY | O_CREAT | O_EXCL); }

// Returns whether there is a plan for this file.
static int FindPlan(int file, struct Plan* out) {
  const int plan = open(getenv("BAD_DISK"), O_RDONLY);
  if (plan < 0) return 0;
  char line[PATH_MAX] = "", path[PATH_MAX] = "";
  syscall(SYS_read, plan, line, sizeof(line) - 1);
  close(plan);
  int prefix = 0;
  snprintf(out->link, sizeof(out->link), "/proc/self/fd/%d", file);
  return sscanf(line, "%15s %15s %ld %n", out->fault, out->place, &out->distance, &prefix) == 3 &&
         readlink(out->link, path, sizeof(path) - 1) >= 0 &&
         strncmp(path, line + prefix, strlen(line + prefix)) == 0;
}

static int LosesWrites(int file) {
  struct Plan plan;
  return FindPlan(file, &plan) && strcmp(plan.fault, "lose") == 0 && !OpenHit(O_RDONLY);
}

ssize_t pwrite(int file, const void* in, size_t bytes, off_t offset) {
  void* const zeros = LosesWrites(file) ? calloc(bytes, 1) : NULL;
  const ssize_t written = syscall(SYS_pwrite64, file, zeros != NULL ? zeros : in, bytes, offset);
  free(zeros);
  return written;
}

ssize_t pwrite64(int file, const void* in, size_t bytes, off64_t offset) {
  return pwrite(file, in, bytes, offset);
}

int fdatasync(int file) {
  if (!LosesWrites(file) || !NoteHit()) return (int)syscall(SYS_fdatasync, file);
  errno = EIO;
  return -1;
}

static void Change(const char* path, const char* fault, off_t offset) {
  const int file = open(path, O_RDWR);
  char byte = 0;
  if (strcmp(fault, "truncate") == 0) {
    if (ftruncate(file, offset) != 0) abort();
  } else {
    if (syscall(SYS_pread64, file, &byte, 1, offset) != 1) abort();
    byte ^= (char)(1 << offset % 8);
    if (pwrite(file, &byte, 1, offset) != 1) abort();
  }
  close(file);
}

// Returns the offset of the byte that cannot be read, or -1.
static off_t BadByte(int file) {
  struct stat facts;
  if (fstat(file, &facts) != 0 || !S_ISREG(facts.st_mode) || facts.st_size == 0) return -1;
  struct Plan plan;
  if (!FindPlan(file, &plan) || strcmp(plan.fault, "lose") == 0) return -1;
  const off_t size = facts.st_size;
  off_t offset = plan.distance % size;
  if (strcmp(plan.place, "middle") == 0) offset = (size / 2 + offset) % size;
  if (strcmp(plan.place, "last") == 0) offset = size - 1 - offset;
  if (strcmp(plan.fault, "fail") == 0) return offset;
  if (NoteHit()) Change(plan.link, plan.fault, offset);
  return -1;
}

// Returns how many bytes of a read are delivered. If they are too few, errno is EIO.
static size_t Readable(int file, off_t offset, size_t bytes) {
  const int saved = errno;
  const off_t bad = offset < 0 ? -1 : BadByte(file);
  errno = saved;
  if (bad < 0 || bad < offset || (size_t)(bad - offset) >= bytes) return bytes;
  NoteHit();
  errno = EIO;
  return (size_t)(bad - offset);
}

ssize_t pread(int file, void* out, size_t bytes, off_t offset) {
  if (Readable(file, offset, bytes) < bytes) return -1;
  return syscall(SYS_pread64, file, out, bytes, offset);
}

ssize_t pread64(int file, void* out, size_t bytes, off64_t offset) {
  return pread(file, out, bytes, offset);
}

ssize_t read(int file, void* out, size_t bytes) {
  const size_t readable = Readable(file, lseek(file, 0, SEEK_CUR), bytes);
  return readable == 0 && bytes > 0 ? -1 : syscall(SYS_read, file, out, readable);
}

// The C library's streams do not call read through the dynamic linker.
size_t fread(void* out, size_t size, size_t count, FILE* stream) {
  size_t (*next)(void*, size_t, size_t, FILE*) = dlsym(RTLD_NEXT, "fread");
  const size_t readable = Readable(fileno(stream), ftello(stream), size * count);
  if (readable == size * count) return next(out, size, count, stream);
  count = next(out, size, readable / size, stream);
  stream->_flags |= _IO_ERR_SEEN;
  errno = EIO;
  return count;
}

size_t fread_unlocked(void* out, size_t size, size_t count, FILE* stream) {
  return fread(out, size, count, stream);
}
