// A library for LD_PRELOAD that gives one process a slow disk, a wrong clock or a path that drops
// large frames. gray.py compiles it, and changes the plan in the file GRAY_PLAN while it runs.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { kPortsMax = 4, kFilesMax = 4096, kFrameBytesMax = 1400, kGivesUpAfterMs = 2000 };

struct Plan {
  int64_t sync_ms;
  int64_t clock_offset_s;
  int64_t lossy_ports[kPortsMax];  // of the receivers; 0 is none
};

// TCP delivers nothing after a lost frame, and gives the connection up after a while.
struct Blocked {
  ino_t socket;
  int64_t since_ms;
};

static const struct Plan kNoPlan;
static const volatile struct Plan* plan = &kNoPlan;
static struct Blocked blocked[kFilesMax];
static int (*read_clock)(clockid_t, struct timespec*);

__attribute__((constructor)) static void MapPlan(void) {
  const int file = open(getenv("GRAY_PLAN"), O_RDONLY);
  plan = mmap(NULL, sizeof(struct Plan), PROT_READ, MAP_SHARED, file, 0);
  if (plan == MAP_FAILED) abort();
  close(file);
  read_clock = dlsym(RTLD_NEXT, "clock_gettime");
}

int clock_gettime(clockid_t clock, struct timespec* out) {
  if (read_clock == NULL) return (int)syscall(SYS_clock_gettime, clock, out);
  const int result = read_clock(clock, out);
  if (result == 0 && clock == CLOCK_REALTIME) out->tv_sec += plan->clock_offset_s;
  return result;
}

static int Sync(long call, int file) {
  if (plan->sync_ms > 0) usleep((useconds_t)plan->sync_ms * 1000);
  return (int)syscall(call, file);
}

int fsync(int file) { return Sync(SYS_fsync, file); }
int fdatasync(int file) { return Sync(SYS_fdatasync, file); }

static int IsLossy(int file) {
  struct sockaddr_in6 peer = {0};  // the port of IPv4 lies at the same place
  socklen_t size = sizeof(peer);
  if (plan->lossy_ports[0] == 0 || getpeername(file, (struct sockaddr*)&peer, &size) != 0) return 0;
  for (int i = 0; i < kPortsMax; ++i) {
    if (plan->lossy_ports[i] != 0 && plan->lossy_ports[i] == ntohs(peer.sin6_port)) return 1;
  }
  return 0;
}

ssize_t sendmsg(int file, const struct msghdr* message, int flags) {
  size_t bytes = 0;
  for (size_t i = 0; i < message->msg_iovlen; ++i) bytes += message->msg_iov[i].iov_len;
  const int lost = bytes > kFrameBytesMax && IsLossy(file);
  struct stat status;
  if (file >= 0 && file < kFilesMax && (lost || blocked[file].socket != 0) &&
      fstat(file, &status) == 0) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    const int64_t now_ms = now.tv_sec * 1000 + now.tv_nsec / 1000000;
    if (blocked[file].socket != status.st_ino) {
      blocked[file] = (struct Blocked){lost ? status.st_ino : 0, now_ms};
    }
    if (blocked[file].socket != 0) {
      errno = ETIMEDOUT;
      return now_ms - blocked[file].since_ms < kGivesUpAfterMs ? (ssize_t)bytes : -1;
    }
  }
  return syscall(SYS_sendmsg, file, message, flags);
}

// A direct connection between nodes writes with this call.
ssize_t send(int file, const void* bytes, size_t size, int flags) {
  struct iovec part = {(void*)bytes, size};
  const struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
  return sendmsg(file, &message, flags);
}
