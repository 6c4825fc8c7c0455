#include "core/cypher/library/zone_names.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/graph/temporal_text.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kZoneSeasons = 3;

constexpr std::pair<absl::string_view, absl::string_view> kShortZoneIds[] = {
    {"ACT", "Australia/Darwin"},
    {"AET", "Australia/Sydney"},
    {"AGT", "America/Argentina/Buenos_Aires"},
    {"ART", "Africa/Cairo"},
    {"AST", "America/Anchorage"},
    {"BET", "America/Sao_Paulo"},
    {"BST", "Asia/Dhaka"},
    {"CAT", "Africa/Harare"},
    {"CNT", "America/St_Johns"},
    {"CST", "America/Chicago"},
    {"CTT", "Asia/Shanghai"},
    {"EAT", "Africa/Addis_Ababa"},
    {"ECT", "Europe/Paris"},
    {"IET", "America/Indiana/Indianapolis"},
    {"IST", "Asia/Kolkata"},
    {"JST", "Asia/Tokyo"},
    {"MIT", "Pacific/Apia"},
    {"NET", "Asia/Yerevan"},
    {"NST", "Pacific/Auckland"},
    {"PLT", "Asia/Karachi"},
    {"PNT", "America/Phoenix"},
    {"PRT", "America/Puerto_Rico"},
    {"PST", "America/Los_Angeles"},
    {"SST", "Pacific/Guadalcanal"},
    {"VST", "Asia/Ho_Chi_Minh"}};

// These zones have fixed offsets, and the names of the zones beside them.
constexpr std::pair<absl::string_view, absl::string_view> kFixedZoneIds[] = {
    {"EST", "America/Panama"}, {"HST", "Pacific/Honolulu"}, {"MST", "America/Phoenix"},
    {"GMT0", "GMT"},           {"Etc/GMT0", "GMT"},         {"Etc/GMT+0", "GMT"},
    {"Etc/GMT-0", "GMT"}};

struct ZoneNameRow {
  explicit ZoneNameRow(absl::string_view row) : zones(row) {
    for (absl::string_view& name : names) {
      name = zones.substr(0, zones.find('|'));
      zones.remove_prefix(name.size() + 1);
    }
  }

  std::array<absl::string_view, 2 * kZoneSeasons> names;
  absl::string_view zones;
};

std::optional<ZoneNameRow> RowOfZone(absl::string_view zone) {
  if (zone.empty()) return std::nullopt;
  for (const auto& [id, like] : kFixedZoneIds) {
    if (zone == id) zone = like;
  }
  for (const absl::string_view row : ZoneNameRows()) {
    for (size_t at = row.find(zone, row.rfind('|')); at != absl::string_view::npos;
         at = row.find(zone, at + 1)) {
      const size_t end = at + zone.size();
      if ((row[at - 1] == '|' || row[at - 1] == ' ') && (end == row.size() || row[end] == ' '))
        return ZoneNameRow(row);
    }
  }
  return std::nullopt;
}

}  // namespace

// Daylight saving time has a lower offset both before and after it, unlike a lasting change.
int32_t StandardOffset(const graph::Zone& zone, int64_t epoch_seconds) {
  constexpr int64_t kStepSeconds = 60 * graph::kSecondsPerDay;
  constexpr int kSteps = 5;
  int32_t before = INT32_MAX;
  int32_t after = INT32_MAX;
  for (int i = 0; i <= kSteps; ++i) {
    before = std::min(before, graph::AtInstant(epoch_seconds - i * kStepSeconds, 0, zone).offset);
    after = std::min(after, graph::AtInstant(epoch_seconds + i * kStepSeconds, 0, zone).offset);
  }
  return std::max(before, after);
}

std::optional<std::string> ZoneDisplayName(const graph::Temporal& value, bool full, bool generic) {
  const std::optional<ZoneNameRow> row = RowOfZone(value.zone);
  if (!row.has_value()) return std::nullopt;
  ZoneSeason season = ZoneSeason::kGeneric;
  if (!generic) {
    const graph::Zone zone = graph::ZoneOf(value);
    const int64_t instant = value.epoch_seconds();
    const bool daylight = graph::AtInstant(instant, 0, zone).offset > StandardOffset(zone, instant);
    season = daylight ? ZoneSeason::kDaylight : ZoneSeason::kStandard;
  }
  return std::string(row->names.at((full ? kZoneSeasons : 0) + static_cast<size_t>(season)));
}

std::optional<NamedZoneSeason> TakeZoneDisplayName(absl::string_view& text,
                                                   const graph::Zone& preferred) {
  size_t longest = 0;
  absl::string_view zone;
  ZoneSeason season = ZoneSeason::kGeneric;
  const auto consider = [&](const ZoneNameRow& row, absl::string_view first_zone, bool generic) {
    for (size_t i = 0; i < row.names.size(); ++i) {
      const absl::string_view name = row.names.at(i);
      const auto its_season = static_cast<ZoneSeason>(i % kZoneSeasons);
      if ((its_season == ZoneSeason::kGeneric) != generic) continue;
      if (name.size() <= longest || !absl::StartsWithIgnoreCase(text, name)) continue;
      longest = name.size();
      zone = first_zone;
      season = its_season;
    }
  };
  const std::optional<ZoneNameRow> own = RowOfZone(preferred.name);
  for (const bool generic : {false, true}) {
    if (own.has_value()) consider(*own, preferred.name, generic);
    for (const absl::string_view cells : ZoneNameRows()) {
      const ZoneNameRow row(cells);
      consider(row, row.zones.substr(0, row.zones.find(' ')), generic);
    }
  }
  if (longest == 0) return std::nullopt;
  absl::StatusOr<graph::Zone> found = graph::NamedZone(zone);
  if (!found.ok()) return std::nullopt;
  text.remove_prefix(longest);
  return NamedZoneSeason{*std::move(found), season};
}

absl::StatusOr<graph::Zone> ParseJavaZone(absl::string_view name) {
  if (name.empty()) name = "UTC";
  for (const auto& [id, zone] : kShortZoneIds) {
    if (name == id) name = zone;
  }
  absl::string_view offset = name;
  const bool universal = absl::ConsumePrefix(&offset, "GMT") || absl::ConsumePrefix(&offset, "UTC");
  if (universal && offset.empty()) return graph::NamedZone(name).value_or(graph::Zone());
  if (offset.size() < 2 || (offset[0] != '+' && offset[0] != '-')) return graph::ParseZone(name);
  const bool one_digit = std::min(offset.find(':'), offset.size()) % 2 == 0;
  return graph::ParseZone(
      absl::StrCat(offset.substr(0, 1), one_digit ? "0" : "", offset.substr(1)));
}

}  // namespace graphdb::cypher
