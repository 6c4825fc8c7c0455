#include "sim/tool/run_apart.h"

#include <sys/mman.h>

#include <cstdio>
#include <limits>
#include <utility>

#include "core/base/check.h"
#include "core/base/coding.h"
#include "sim/run/run.h"
#include "sim/tool/campaign.h"
#include "sim/tripwire/tripwire.h"

namespace graphdb::sim {
namespace {

void WriteNotes(const Notes& notes, std::FILE* file) {
  std::string bytes;
  for (const std::string& note : notes) PutBytes(&bytes, note);
  GRAPHDB_CHECK(std::fwrite(bytes.data(), 1, bytes.size(), file) == bytes.size());
  GRAPHDB_CHECK(std::fflush(file) == 0);
}

Notes ReadNotes(std::FILE* file) {
  GRAPHDB_CHECK(std::fseek(file, 0, SEEK_END) == 0);
  std::string bytes(static_cast<size_t>(std::ftell(file)), '\0');
  std::rewind(file);
  bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file));
  Notes notes;
  ByteReader in(bytes);
  for (absl::string_view note; in.Bytes(&note);) notes.emplace_back(note);
  return notes;
}

}  // namespace

Apart RunApart(const RunOptions& options, const ProgramFactory& factory, RunTrace trace,
               const std::function<Notes(const RunResult&)>& notes) {
  std::FILE* const file = fdopen(memfd_create("graphdb-sim-notes", MFD_CLOEXEC), "w+");
  GRAPHDB_CHECK(file != nullptr);
  const auto leave_notes = [&](const RunResult& result) {
    if (notes) WriteNotes(notes(result), file);
  };
  CampaignOptions campaign;
  campaign.seeds = {options.seed};
  campaign.seed_timeout_s = std::numeric_limits<uint32_t>::max();  // somebody waits for it
  campaign.before_death = leave_notes;
  Apart apart;
  RunCampaign(
      campaign,
      [&](uint64_t) {
        SetCostlyChecks(true);
        TripwireArmed armed;
        RunResult result = ExecuteRun(options, factory, std::move(trace));
        TripwireSafe outside_the_world;
        leave_notes(result);
        return result;
      },
      [&](const RunResult& result) {
        apart.result = result;
        return true;
      });
  apart.notes = ReadNotes(file);
  std::fclose(file);
  return apart;
}

}  // namespace graphdb::sim
