"""Gray failures of real nodes: each keeps running, but does not work well."""

import contextlib
import struct
import threading
from pathlib import Path
from typing import Iterator, Sequence

from prod.testing.launcher.nodes import Cluster, Node, run

_PORTS_MAX = 4  # as in gray.c


class GrayFaults:
    """Create it before the nodes start. One fault may be active at a time."""

    def __init__(self, cluster: Cluster) -> None:
        self._nodes = cluster.nodes
        self._folder = cluster.folder
        library = self._folder / "gray.so"
        run("clang-19", "-shared", "-fPIC", "-O1", "-Wall", "-Werror", "-o", library,
            Path(__file__).with_name("gray.c"))
        for node in self._nodes:
            self._plan_file(node).touch()
            self._plan(node)
            node.env |= {"LD_PRELOAD": str(library), "GRAY_PLAN": str(self._plan_file(node))}

    @contextlib.contextmanager
    def slow_disk(self, victim: Node, sync_ms: int = 200) -> Iterator[None]:
        self._plan(victim, sync_ms=sync_ms)
        yield
        self._plan(victim)

    @contextlib.contextmanager
    def wrong_clock(self, victim: Node, offset_s: int) -> Iterator[None]:
        self._plan(victim, offset_s=offset_s)
        yield
        self._plan(victim)

    @contextlib.contextmanager
    def lost_frames(self, victim: Node) -> Iterator[None]:
        """Frames above 1,400 bytes are lost between the victim and its peers."""
        others = [node for node in self._nodes if node is not victim]
        self._plan(victim, lossy=others)
        for node in others:
            self._plan(node, lossy=[victim])
        yield
        for node in self._nodes:
            self._plan(node)

    @contextlib.contextmanager
    def freezes(self, victim: Node, seconds: float = 2) -> Iterator[None]:
        """The victim is frozen for that long, and then runs for as long."""
        ended = threading.Event()

        def alternate() -> None:
            while not ended.is_set():
                with victim.paused():
                    ended.wait(seconds)
                ended.wait(seconds)
        thread = threading.Thread(target=alternate, daemon=True)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()

    def _plan_file(self, node: Node) -> Path:
        return self._folder / f"{node.name}.plan"

    def _plan(self, node: Node, sync_ms: int = 0, offset_s: int = 0,
              lossy: Sequence[Node] = ()) -> None:
        ports = [int(each.raft.split(":")[1]) for each in lossy] + [0] * (_PORTS_MAX - len(lossy))
        with open(self._plan_file(node), "r+b") as file:  # the node has mapped it
            file.write(struct.pack(f"{2 + _PORTS_MAX}q", sync_ms, offset_s, *ports))
