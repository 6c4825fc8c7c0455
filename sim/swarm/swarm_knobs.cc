// Draws the sizes and limits of a node.
#include <algorithm>
#include <type_traits>

#include "sim/swarm/swarm_draw.h"

namespace graphdb::sim {

void DrawSizes(Random& rng, NodeKnobs* knobs) {
  knobs->log_segment_bytes = uint64_t{32} << (10 + rng.Below(5));
  knobs->log_bytes_max = knobs->log_segment_bytes * (3 + rng.Below(6));
  // Few: who was away needs a snapshot.
  knobs->log_entries_kept = uint64_t{1} << rng.Between(0, 9);
  knobs->append_entries_max = uint32_t{1} << rng.Between(0, 8);
  knobs->adjacency_cache_lists = rng.Chance(1, 4) ? rng.Below(4) : 1000;
  if (rng.Chance(1, 2)) knobs->txn_life_periods = uint32_t{4} << rng.Below(4);
}

// Simulated graphs are small, so blocks and tasks are too. A small budget moves blocks to files.
void DrawReadCache(Random& rng, RunOptions* options) {
  NodeKnobs* knobs = &options->knobs;
  knobs->image_block_bits = static_cast<uint32_t>(rng.Between(1, 3));
  knobs->read_cache_bytes = static_cast<uint64_t>(
      rng.Chance(1, 3) ? rng.Between(1'000, 4'000) * rng.Between(1, 4) : int64_t{1} << 30);
  if (rng.Chance(3, 4)) knobs->task_rows = 1;
  if (rng.Chance(2, 3)) knobs->image_reads_per_shard = 0;
}

void DrawEagerReadCache(Random& rng, RunOptions* options) {
  DrawReadCache(rng, options);
  options->knobs.read_cache_bytes = uint64_t{1} << 30;
  options->knobs.image_reads_per_shard = 0;
}

// Sizes at their extremes: there pages end, windows are full, and what happens
// once in a million answers happens in each.
void DrawTuning(uint64_t seed, RunOptions* options) {
  Random cache(StreamSeed(seed, "swarm.read_cache", 0));
  if (!cache.Chance(1, 3)) DrawReadCache(cache, options);
  NodeKnobs* knobs = &options->knobs;
  Random rng(StreamSeed(seed, "swarm.tuning", 0));
  const auto draw = [&rng](auto* knob, uint64_t low, uint64_t high) {
    const bool on = rng.Chance(1, 3);
    const uint64_t value = low + rng.Below(high - low + 1);
    if (on) *knob = static_cast<std::remove_pointer_t<decltype(knob)>>(value);
  };
  const auto draw_power = [&rng](auto* knob, int64_t low, int64_t high) {
    const bool on = rng.Chance(1, 3);
    const int64_t bits = rng.Between(low, high);
    if (on) *knob = static_cast<std::remove_pointer_t<decltype(knob)>>(uint64_t{1} << bits);
  };
  draw_power(&knobs->append_bytes_max, 0, 12);
  draw(&knobs->inflight_messages_max, 1, 4);
  draw_power(&knobs->apply_bytes_max, 0, 12);
  draw_power(&knobs->snapshot_piece_bytes, 7, 14);
  draw_power(&knobs->install_step_bytes, 6, 12);
  // Any one of the three makes every scan a matter of many requests.
  if (rng.Chance(1, 2)) {
    draw(&knobs->read_entries_max, 1, 6);
    draw_power(&knobs->read_bytes_max, 0, 12);
    draw(&knobs->scan_page_nodes, 1, 6);
  }
  draw(&knobs->read_keys_per_request, 1, 4);
  draw(&knobs->read_ranges_per_request, 1, 3);
  draw(&knobs->adjacency_list_edges_max, 0, 8);
  draw(&knobs->batch_rows, 1, 5);
  draw(&knobs->yield_rows, 4, 16);
  draw(&knobs->rows_per_response, 1, 4);
  draw(&knobs->commit_attempts_max, 1, 3);
  draw(&knobs->dedupe_retention_periods, 60, 80);
  draw_power(&knobs->oracle_bound_window, 1, 8);
  draw(&knobs->id_block, 1, 4);
  draw(&knobs->count_step_entries, 1, 8);
  draw(&knobs->plans_kept, 0, 2);
  draw(&knobs->records_dropped_max, 1, 6);
  draw(&knobs->shard_queue_max, 3, 12);
  draw(&knobs->oracle_queue_max, 1, 2);
  // From the third one on reads wait for the commit: fewer need not ever be enough.
  draw(&knobs->commit_ts_attempts_max, 3, 5);
  // Few nodes have so many relationships that a look for what is left of them takes two.
  const uint64_t entries = 1 + rng.Below(3);
  if (rng.Chance(2, 3)) knobs->edge_entries_per_look = static_cast<uint32_t>(entries);
  draw(&knobs->inline_read_steps, 0, 8);
  draw(&knobs->inline_expression_work, 0, 4);
  draw_power(&knobs->result_backlog_bytes, 0, 11);
  if (rng.Chance(1, 2)) knobs->follower_apply_ms = rng.Chance(2, 3) ? 20 : 150;
  Random pieces(StreamSeed(seed, "swarm.pieces", 0));
  if (!pieces.Chance(1, 2)) DrawPieces(pieces, options);
}

// Ordinary transactions are prepared in pieces and resolved in steps.
void DrawPieces(Random& rng, RunOptions* options) {
  NodeKnobs* knobs = &options->knobs;
  knobs->piece_keys = static_cast<uint64_t>(rng.Chance(1, 2) ? 1 : rng.Between(2, 6));
  knobs->one_shard_keys = knobs->piece_keys + rng.Below(3);
  if (rng.Chance(1, 4)) knobs->piece_bytes = uint64_t{1} << rng.Between(5, 12);
}

// Versions go soon after they were hidden, at times while somebody still reads them, in
// steps that may end anywhere.
void DrawRetention(uint64_t seed, NodeKnobs* knobs) {
  Random rng(StreamSeed(seed, "swarm.retention", 0));
  const bool on = rng.Chance(2, 3);
  const bool extreme = rng.Chance(1, 3);
  const auto periods = static_cast<uint32_t>(extreme ? rng.Between(1, 4) : rng.Between(6, 24));
  const auto life = static_cast<uint32_t>(rng.Between(4, 16));
  const bool small_steps = rng.Chance(1, 2);
  const auto step = static_cast<uint32_t>(rng.Between(1, 40));
  if (!on) return;
  knobs->version_retention_periods = periods;
  // Of the two distances the longer one counts.
  knobs->txn_life_periods = std::min(knobs->txn_life_periods, life);
  if (small_steps) knobs->collect_entries_max = step;
}

void DrawShortRetention(Random& rng, RunOptions* options) {
  options->knobs.version_retention_periods = static_cast<uint32_t>(rng.Between(1, 4));
  options->knobs.txn_life_periods = 4;
  options->knobs.history_seconds = 0;
  if (rng.Chance(1, 2))
    options->knobs.collect_entries_max = static_cast<uint32_t>(rng.Between(1, 40));
}

// Reads run on workers, and take so long that commits change what they have read.
void DrawSlowWorkers(Random& rng, RunOptions* options) {
  options->knobs.inline_read_steps = 0;
  options->knobs.inline_expression_work = 0;
  options->knobs.adjacency_cache_lists = 1000;
  options->worker_delay_max = Milliseconds(rng, 50, 400);
  options->think_mean = options->think_mean / 4;
  options->duration = options->duration / 2;
}

void DrawLimits(Random& rng, RunOptions* options) {
  options->knobs.write_keys_max = static_cast<uint64_t>(rng.Between(32, 80));
  options->knobs.write_bytes_max = static_cast<uint64_t>(rng.Between(20'000, 50'000));
  options->knobs.read_ranges_max = static_cast<uint64_t>(rng.Between(24, 40));
  options->knobs.read_keys_max = static_cast<uint64_t>(rng.Between(56, 70));
  if (rng.Chance(1, 2)) return;
  // What is too much for one shard would mostly be too much for all of them before.
  options->knobs.write_bytes_max = NodeKnobs().write_bytes_max;
  options->knobs.commit_bytes_max = static_cast<uint64_t>(rng.Between(24'000, 32'000));
}

}  // namespace graphdb::sim
