#include "prod/server/damage_note.h"

#include <unistd.h>

#include <fstream>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "prod/server/data_folder.h"

namespace graphdb::prod {
namespace {

constexpr int64_t kStopsForgottenAfterSeconds = 600;
constexpr int64_t kCountedStopsMax = 1'000'000;
constexpr std::streamsize kDamageMessageBytesMax = 4096;

std::string DamageNotePath(const config::Config& config) {
  return config.storage.data_dir + "/DAMAGE";
}

bool IsRecentStop(const DamageNote& note) {
  const int64_t now = absl::ToUnixSeconds(absl::Now());
  return note.last_unix_seconds <= now &&
         note.last_unix_seconds > now - kStopsForgottenAfterSeconds;
}

void WriteDamageNote(const config::Config& config, const DamageNote& note) {
  std::ofstream(DamageNotePath(config)) << note.stops << ' ' << note.last_unix_seconds << '\n'
                                        << note.message;
}

}  // namespace

DamageNote ReadDamageNote(const config::Config& config) {
  std::ifstream in(DamageNotePath(config));
  DamageNote note;
  if (!(in >> note.stops >> note.last_unix_seconds) || in.get() != '\n') return {};
  if (note.stops < 0 || note.stops > kCountedStopsMax) return {};
  note.message.resize(kDamageMessageBytesMax);
  in.read(note.message.data(), kDamageMessageBytesMax);
  note.message.resize(static_cast<size_t>(in.gcount()));
  return note;
}

bool KeepsStopping(const DamageNote& note) {
  return note.stops >= kDamageStopsMax && !note.message.empty() && IsRecentStop(note);
}

void NoteDamage(const config::Config& config, const absl::Status& reason) {
  const bool has_peers = config.raft.has_value() && config.raft->peers.size() > 1;
  if (!absl::IsDataLoss(reason) || !has_peers || !DataFolder::MayBeSetAside(config)) return;
  const DamageNote last = ReadDamageNote(config);
  WriteDamageNote(config, {IsRecentStop(last) ? last.stops + 1 : 1,
                           absl::ToUnixSeconds(absl::Now()), std::string(reason.message())});
}

void SettleDamageNote(const config::Config& config) {
  DamageNote note = ReadDamageNote(config);
  if (note.message.empty()) return;
  note.message.clear();
  WriteDamageNote(config, note);
}

void RemoveDamageNote(const config::Config& config) { unlink(DamageNotePath(config).c_str()); }

}  // namespace graphdb::prod
