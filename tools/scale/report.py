"""Prints the results of one campaign, and the ratios between two."""

import json
import statistics
from pathlib import Path
from typing import Any

from bench.figures import Figure, print_markdown, report
from database import NODE_MEMORY_BYTES
from plan import MIB, Impossible

Results = dict[str, dict[str, Any]]

GUIDE_P99_MS = {"reads": 20, "writes": 50}
_SINGLE_NODE_STEPS = ("single-index", "single-constraint", "single-backup", "snapshot", "backfill")
_CLUSTER_STEPS = ("index", "constraint", "backup")
_PURPOSES = {"timed": "Timed work", "starts": "Starting servers", "drops": "Dropping indexes",
             "alone": "Clients alone", "idle": "Waiting for idle servers"}


def peak_memory_mib(result: dict[str, Any]) -> float:
    return float(max(result["memory_mib"].values()))


def problems_of(results: Results) -> list[str]:
    return [f"{name}: {problem}" for name, result in results.items()
            for problem in result["problems"]]


def _pauses(results: Results) -> dict[str, float]:
    """In seconds."""
    pauses = {f"Downtime of the standard migration, way {way}": results[step]["downtime_seconds"]
              for step, way in (("start", "A"), ("switch", "B")) if step in results}
    if "cutover" in results:
        pauses["Write pause of the cutover, median"] = statistics.median(
            results["cutover"]["cutover_pauses_ms"]) / 1e3
    return pauses


def _latency_cell(latency: dict[str, Any], key: str) -> str:
    if key not in latency:
        return "no request"
    return f"{latency[key]['p99_ms']:.1f} ({latency[key]['requests']:,})"


def _print_time(results: Results) -> None:
    """The columns add up to the elapsed time."""
    rows = {}
    for name, result in results.items():
        spent = [result.get("spent_seconds", {}).get(purpose, 0) for purpose in _PURPOSES]
        rows[name] = [*spent, result["elapsed_seconds"] - sum(spent), result["elapsed_seconds"]]
    rows["All steps"] = [sum(column) for column in zip(*rows.values())]
    print_markdown(["Elapsed time, s", *_PURPOSES.values(), "Checks and other commands", "Total"],
                   [[name, *(f"{seconds:,.0f}" for seconds in row)] for name, row in rows.items()])


def print_results(results: Results) -> None:
    print_markdown(
        ["Step", "Time, s", "CPU, s", "Busy afterwards, s", "Peak memory, MiB", "Peak disk, MiB"],
        [[name, f"{result['seconds']:,.1f}", f"{result['cpu_seconds']:,.1f}",
          f"{result['background_seconds']:,.0f}", f"{peak_memory_mib(result):,.0f}",
          f"{result['disk_mib']:,.0f}"] for name, result in results.items()])
    keys = [(kind, when) for kind in GUIDE_P99_MS for when in ("alone", "during")]
    print_markdown(
        ["p99, ms (requests)", *(f"{kind.title()} {when}" for kind, when in keys),
         "The client's own delay"],
        [[name, *(_latency_cell(result["latency"], f"{kind}_{when}") for kind, when in keys),
          f"{result['latency'].get('client_delay_p99_ms', 0):.1f}"]
         for name, result in results.items() if "latency" in result]
        + [["The guide's limit", *(str(GUIDE_P99_MS[kind]) for kind, _ in keys), ""]])
    for title, seconds in _pauses(results).items():
        print(f"{title}: {seconds:.3f} s")
    for command in ("cutover", "rollback") if "cutover" in results else ():
        pauses = ", ".join(f"{ms:,.0f}" for ms in results["cutover"][f"{command}_pauses_ms"])
        print(f"Slowest write of each {command}: {pauses} ms")
    if joined := results.get("replace"):
        print(f"Peak disk of the joining node: {joined['joining_peak_mib']:,.0f} MiB, for "
              f"{joined['data_mib']:,.0f} MiB of data")
    reports = results.get("reports", results.get("single-reports", {}))
    for name, (cold, warm, again) in reports.get("report_seconds", {}).items():
        print(f"The {name}: {cold:.2f} s at first, {warm:.2f} s next, {again:.2f} s after a kill")
    if results:
        _print_time(results)
    for problem in problems_of(results):
        print(f"FAILED {problem}")


def _figures_of_one_size(results: Results) -> list[Figure]:
    figures = []

    def add(title: str, step: str, unit: str, limits: tuple[float, float]) -> None:
        if step in results and unit in results:
            figures.append(Figure(title, results[step]["seconds"] / results[unit]["seconds"],
                                  *limits))

    add("`restore` against that of the reference", "restore", "reference-restore", (1, 0.7))
    add("`CREATE CONSTRAINT` against `CREATE INDEX`", "constraint", "index", (2.5, 1.5))
    for step in (*_SINGLE_NODE_STEPS, *_CLUSTER_STEPS):
        latency = results.get(step, {}).get("latency", {})
        for kind, limit in GUIDE_P99_MS.items():
            if f"{kind}_during" not in latency:
                continue
            title, during = f"p99 of {kind} during {step}", latency[f"{kind}_during"]["p99_ms"]
            if step in _SINGLE_NODE_STEPS or during <= limit:
                figures.append(Figure(f"{title}, ms", during, limit, limit / 2))
            else:
                figures.append(Figure(f"{title}, against alone",
                                      during / latency[f"{kind}_alone"]["p99_ms"], 3, 1.5))
    if joined := results.get("replace"):
        figures.append(Figure("Peak disk of the joining node against its data",
                              joined["joining_peak_mib"] / joined["data_mib"], 1.5, 1.2))
    return figures


def _figures_of_growth(small: Results, large: Results, growth: float) -> list[Figure]:
    steps = [step for step in large if step in small and step != "reference-restore"]
    linear = 1.2 * growth, growth
    figures = [Figure(f"Time of {step}", large[step]["seconds"] / small[step]["seconds"], *linear)
               for step in steps]
    figures += [Figure(f"Peak memory of {step}",
                       peak_memory_mib(large[step]) / peak_memory_mib(small[step]), *linear)
                for step in steps]
    before = _pauses(small)
    for title, seconds in _pauses(large).items():
        if title in before:
            # In way A, the cluster copies the graph to two nodes during the downtime.
            limits = linear if title.endswith("way A") else (2, 1.1)
            figures.append(Figure(title, seconds / before[title], *limits))
    return figures


def read_results(file: Path) -> tuple[int, Results]:
    try:
        content = json.loads(file.read_text())
        return content["nodes"], content["steps"]
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise Impossible(f"{file} is not the results.json of a campaign: {error}") from error


def compare(small_file: Path, large_file: Path) -> bool:
    """Returns whether every requirement is met."""
    (small_nodes, small), (large_nodes, large) = read_results(small_file), read_results(large_file)
    if large_nodes <= small_nodes:
        raise Impossible(f"{large_file} must have more nodes than {small_file}")
    print(f"{large_nodes:,} nodes against {small_nodes:,}:\n")
    met = report(_figures_of_growth(small, large, large_nodes / small_nodes))
    print(f"At {large_nodes:,} nodes:\n")
    peak = max(map(peak_memory_mib, large.values()), default=0)
    met &= report([*_figures_of_one_size(large),
                   Figure("Peak memory of a process, MiB", peak, NODE_MEMORY_BYTES / MIB, None)])
    problems = problems_of(small) + problems_of(large)
    for problem in problems:
        print(f"FAILED {problem}")
    return met and not problems
