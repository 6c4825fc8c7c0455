// Progress: one self-overwriting line on standard error for a long command. It prints nothing
// unless standard error is a terminal.
//
//   terminal::Progress progress("Restoring", "records");
//   progress.Update(records, bytes_read / file_bytes);
//   // Restoring: 1200000 records, 40%, 300000 records/s, 6s left
//
// Not synchronised.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

namespace graphdb::terminal {

class Progress {
 public:
  using Clock = std::chrono::steady_clock;

  // `unit` is a plural noun. The unit "bytes" is shown in MiB.
  Progress(std::string label, std::string unit);
  // Writes to `out` whether or not it is a terminal; null writes nothing.
  Progress(std::string label, std::string unit, std::ostream* out, Clock::time_point start);
  ~Progress() { Clear(); }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Reports `count` units done so far and, if known, the fraction (0 to 1) of the whole job. The
  // line is redrawn at most five times a second, so calling this often is cheap.
  void Update(uint64_t count, std::optional<double> fraction = std::nullopt);
  void UpdateAt(Clock::time_point now, uint64_t count, std::optional<double> fraction);
  // Starts a new phase: rate and remaining time are measured from now.
  void Restart(std::string label);
  // Erases the line. Call it before printing anything else.
  void Clear();

 private:
  std::string Amount(double count) const;

  std::string label_;
  const std::string unit_;
  std::ostream* const out_;
  Clock::time_point start_;
  Clock::time_point drawn_at_;
  bool visible_ = false;
};

// Formats a duration for people: "42s", "3m05s", "2h10m", "3d04h".
std::string DurationText(int64_t seconds);

}  // namespace graphdb::terminal
