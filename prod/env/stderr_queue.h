// The queue between a server and its standard error, which may block for any length of time: a
// pipe whose reader has stopped, a paused terminal, or a file on a stalled disk.
//
// Invariants, once the queue has been started:
//   1. Only the queue's own thread writes the lines, in the order of the calls.
//   2. At most kStderrQueueBytesMax wait. The oldest lines are dropped first. They are counted, and
//      a warning takes their place in the output.
//   3. While the output keeps up, a line has been written when WriteToStderr returns, so that it
//      survives a crash. Callers wait for this at most 20 ms at once, and 5% of the time.
//
// Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace graphdb::prod {

inline constexpr size_t kStderrQueueBytesMax = size_t{1} << 20;

// Call this at most once. `node` names the process in the warning about dropped lines. From then
// on, what is printed to the C library's `stderr`, such as a failed check, is queued and flushed.
void StartStderrQueue(std::string node);

// `line` includes its line break. Before the queue has been started, the caller writes it.
void WriteToStderr(std::string line);

// Waits until the queue is empty. It gives up when one line has taken 1 s, and at the latest after
// 5 s. Call this before the process exits or is replaced.
void FlushStderr();

uint64_t StderrLinesDropped();

}  // namespace graphdb::prod
