"""The steps of the campaign, what each needs and leaves, and the progress that survives a kill.

An *asset* is something on disk in a known state, such as a folder that has been restored and not
yet started. The progress lists an asset only while it is intact: a step gives up the assets that it
changes before it begins, and gains its product when it has finished. After an interruption, the
steps that make a missing asset therefore run again, and files that no asset owns are deleted.
"""

import dataclasses
import json
import os
import shutil
from pathlib import Path
from typing import Any, Callable

MIB = 1 << 20
GIB = 1 << 30

# The assets that keep each file or folder.
OWNERS: dict[str, set[str]] = {
    "csv": {"csv"},
    "source": {"source"},
    "snapshot": {"snapshot"},
    "standard": {"restored", "copy", "switched"},
    "cluster": {"shadow", "promoted", "cluster"},
    "clients": {"source", "cluster"},
    "scratch": set(),
}
_STANDARD = "snapshot restored copy switched"
_LIVE = "shadow promoted cluster"

# For the estimate of the disk space. A replica with the first constraint and index has 138 bytes
# for each of 200,000 nodes; the rest allows for the longer ids of a larger graph.
_REPLICA_BYTES_PER_NODE = 170
_FIXED_BYTES = 2 * GIB  # Raft logs, reserves, and the free space below which nodes refuse writes


class Impossible(Exception):
    """The arguments do not fit the progress or the machine."""


@dataclasses.dataclass(frozen=True)
class Step:
    """Each list of assets is separated by spaces."""
    name: str
    replicas: float  # the estimated peak of the whole folder, in units of one replica
    needs: str = ""
    makes: str = ""
    clears: str = ""  # deleted before the step
    changes: str = ""  # needed, and unusable once the step has begun
    frees: str = ""  # deleted after the step


STEPS = [
    Step("generate", 0.4, makes="csv"),
    Step("load", 3.0, "csv", "source", clears=f"key {_STANDARD} {_LIVE}", frees="csv"),
    Step("source-constraint", 2.0, "source", "key"),
    Step("source-index", 2.0, "source"),
    Step("single-index", 2.2, "source key"),
    Step("single-constraint", 2.8, "source key"),
    Step("single-backup", 2.4, "source key"),
    Step("single-reports", 3.0, "source"),
    Step("snapshot", 1.6, "source key", "snapshot", clears=_STANDARD),
    Step("verify", 1.6, "snapshot"),
    Step("reference-restore", 4.0, "snapshot"),
    Step("restore", 4.0, "snapshot", "restored", clears="copy switched"),
    Step("start", 5.0, "source key snapshot", "copy", changes="restored"),
    Step("switch", 4.6, "source key", "switched", changes="copy"),
    Step("check-standard", 4.6, "source switched", frees=_STANDARD),
    Step("backfill", 5.0, "source key", "shadow", clears=f"{_STANDARD} {_LIVE}"),
    Step("check-live", 4.3, "source shadow", clears="promoted"),
    Step("cutover", 4.3, "source key shadow", "promoted"),
    Step("finalize", 4.3, "promoted", "cluster", frees="source key shadow promoted"),
    Step("index", 4.0, "cluster"),
    Step("constraint", 5.3, "cluster"),
    Step("backup", 4.8, "cluster"),
    Step("replace", 5.0, "cluster"),
    Step("reports", 5.5, "cluster"),
    Step("check", 4.5, "cluster"),
]
_MAKER = {step.makes: step for step in STEPS if step.makes}
_SOURCE_STEPS = "generate load source-constraint source-index"
_LIVE_STEPS = f"{_SOURCE_STEPS} backfill check-live cutover finalize"
# Each run has a folder of its own, and begins with a new source.
RUNS = {name: steps.split() for name, steps in {
    "standard": f"{_SOURCE_STEPS} snapshot verify reference-restore restore start switch "
                "check-standard",
    "live": f"{_LIVE_STEPS} check",
    "single": f"{_SOURCE_STEPS} single-index single-constraint single-backup single-reports",
    "cluster": f"{_LIVE_STEPS} index constraint backup replace reports check",
}.items()}


def disk_estimate(nodes: int, steps: list[Step]) -> int:
    replicas = max((step.replicas for step in steps), default=0)
    return _FIXED_BYTES + round(replicas * _REPLICA_BYTES_PER_NODE * nodes)


def _missing(step: Step, assets: set[str]) -> list[str]:
    return [asset for asset in f"{step.needs} {step.changes}".split() if asset not in assets]


def _after(step: Step, assets: set[str]) -> set[str]:
    lost = f"{step.clears} {step.changes} {step.frees}".split()
    return assets - set(lost) | set(step.makes.split())


class Progress:
    """The content of FOLDER/results.json, which is replaced atomically after each change."""

    def __init__(self, folder: Path, nodes: int, seed: int) -> None:
        self.folder = folder
        self.file = folder / "results.json"
        stored = json.loads(self.file.read_text()) if self.file.exists() else {}
        if stored and (stored["nodes"], stored["seed"]) != (nodes, seed):
            raise Impossible(f"{folder} holds {stored['nodes']} nodes of seed {stored['seed']}; "
                             "pass the same values, or --restart to delete it")
        self.nodes = nodes
        self.seed = seed
        self.assets: set[str] = set(stored.get("assets", []))
        self.results: dict[str, dict[str, Any]] = stored.get("steps", {})

    def remaining(self, skipped: set[str]) -> list[Step]:
        """Returns the steps after the last finished one, and first those that they depend on."""
        last = max((i for i, step in enumerate(STEPS) if step.name in self.results), default=-1)
        steps: list[Step] = []
        assets = self.assets

        def add(step: Step) -> None:
            nonlocal assets
            while missing := _missing(step, assets):
                add(_MAKER[missing[0]])
            steps.append(step)
            assets = _after(step, assets)

        for step in STEPS[last + 1:]:
            if step.name not in skipped:
                add(step)
        return steps

    def only(self, names: list[str]) -> list[Step]:
        """Returns the named steps in their order, whether or not they have run before."""
        steps = [step for step in STEPS if step.name in names]
        assets = self.assets
        for step in steps:
            if missing := _missing(step, assets):
                raise Impossible(f"the step {step.name} needs what {_MAKER[missing[0]].name} "
                                 "makes; add that step to --only")
            assets = _after(step, assets)
        return steps

    def run(self, step: Step, action: Callable[[], dict[str, Any]],
            release: Callable[[str], None]) -> None:
        """Records the result of `action`. `release` is called before a folder is deleted."""
        self.assets -= set(f"{step.clears} {step.makes}".split())
        # The results of the later steps would describe an earlier product.
        for outdated in STEPS[STEPS.index(step):] if step.makes else [step]:
            self.results.pop(outdated.name, None)
        self._save()
        self.sweep(release)
        self.assets -= set(step.changes.split())
        self._save()
        self.results[step.name] = action()
        self.assets = _after(step, self.assets)
        self._save()
        self.sweep(release)

    def sweep(self, release: Callable[[str], None]) -> None:
        for name, owners in OWNERS.items():
            if not owners & self.assets and (self.folder / name).exists():
                release(name)
                shutil.rmtree(self.folder / name)

    def _save(self) -> None:
        steps = {step.name: self.results[step.name] for step in STEPS if step.name in self.results}
        write_atomically(self.file, {"nodes": self.nodes, "seed": self.seed,
                                     "assets": sorted(self.assets), "steps": steps})


def write_atomically(file: Path, content: object) -> None:
    partial = file.with_suffix(".partial")
    with open(partial, "w") as out:
        json.dump(content, out, indent=1)
        out.flush()
        os.fsync(out.fileno())
    partial.replace(file)
