// The processor priority of work that must not delay the event loop.
//
// Thread-safe.
#pragma once

#include <sys/resource.h>
#include <unistd.h>

namespace graphdb::prod {

inline constexpr int kBackgroundNiceIncrement = 5;

// Puts the calling thread below the main thread of the process; further calls change nothing. On
// Linux the nice value belongs to the thread. If it cannot be set, the thread runs as before.
inline void UseBackgroundPriority() {
  const int main_thread = getpriority(PRIO_PROCESS, static_cast<id_t>(getpid()));
  (void)setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()),
                    main_thread + kBackgroundNiceIncrement);
}

}  // namespace graphdb::prod
