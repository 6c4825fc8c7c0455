"""Draws the latency of the clients during each step of a campaign, with gnuplot."""

import shutil
import subprocess
from pathlib import Path

from plan import Impossible
from report import GUIDE_P99_MS, read_results

_COLUMNS = 2
_PANEL_PIXELS = 440, 230
_STYLE = """
set logscale y
set yrange [0.5:3000]
set ylabel 'slowest request, ms'
set xlabel 'seconds since the step began'
set key top left horizontal samplen 1
set grid ytics
set border 3
set tics nomirror
"""


def plot(results_file: Path, picture: Path) -> None:
    nodes, results = read_results(results_file)
    timelines = {name: result["timeline"] for name, result in results.items()
                 if "timeline" in result}
    if not timelines:
        raise Impossible(f"{results_file} has no step with clients")
    if not shutil.which("gnuplot"):
        raise Impossible("gnuplot is not installed; on Debian, install gnuplot-nox")
    columns = min(len(timelines), _COLUMNS)
    rows = -(-len(timelines) // columns)
    script = [f"set terminal svg size {_PANEL_PIXELS[0] * _COLUMNS},{_PANEL_PIXELS[1] * rows + 30} "
              "font 'sans-serif,11' background 'white' noenhanced", _STYLE,
              f"set multiplot layout {rows},{columns} title '{nodes:,} nodes. Dashed lines are "
              "the limits for the 99th percentile; the step runs in the shaded time.'"]
    for name, timeline in timelines.items():
        points = "\n".join(" ".join(f"{float(value):.4g}" for value in point)
                           for point in timeline["points"])
        script += [f"$points << END\n{points}\nEND", f"set title '{name}'",
                   f"set object 1 rectangle from 0, graph 0 to {float(timeline['seconds'])}, "
                   "graph 1 behind fillcolor '#eeeeee' fillstyle solid noborder",
                   "plot $points using 1:3 with lines linecolor '#d55e00' title 'writes', "
                   "$points using 1:2 with lines linecolor '#0072b2' title 'reads', "
                   f"{GUIDE_P99_MS['writes']} dashtype 2 linecolor '#d55e00' notitle, "
                   f"{GUIDE_P99_MS['reads']} dashtype 2 linecolor '#0072b2' notitle"]
    drawn = subprocess.run(["gnuplot"], input="\n".join([*script, "unset multiplot\n"]).encode(),
                           capture_output=True)
    if drawn.returncode != 0:
        raise Impossible(f"gnuplot failed: {drawn.stderr.decode(errors='replace').strip()}")
    picture.write_bytes(drawn.stdout)
