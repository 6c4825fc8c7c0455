"""Runs the unpacked image as an engine would, with namespaces, a bridge and a name server.

Call enter_namespaces() first. Nothing then reaches the machine's own network or mounts.
"""

import collections
import hashlib
import json
import os
import shlex
import signal
import socket
import struct
import subprocess
import sys
import tarfile
import threading
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Callable

GATEWAY = "10.77.0.1"
_ENTERED = "GRAPHDB_IN_TEST_NAMESPACES"


def enter_namespaces() -> bool:
    """Runs this program again in namespaces of its own. False if that is not allowed."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if os.environ.get(_ENTERED):
        return True
    unshare = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    trial = "ip link add br0 type bridge && ip link add name v0 type veth peer name v1"
    if subprocess.run([*unshare, "sh", "-c", trial], capture_output=True).returncode:
        return False
    os.environ[_ENTERED] = "1"
    os.execvp("unshare", [*unshare, sys.executable, "-B", *sys.argv])


def shell(script: str) -> None:
    subprocess.run(["sh", "-ec", script], check=True)


def wait_until(condition: Callable[[], bool], describe: Callable[[], str]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(describe())
        time.sleep(0.2)


def unpack(archive: Path, root: Path) -> Any:
    """Returns the image's settings. Every blob must match its digest."""
    with tarfile.open(archive) as tar:
        def read(name: str) -> bytes:
            member = tar.extractfile(name)
            assert member is not None, name
            return member.read()

        def blob(descriptor: Any) -> bytes:
            content = read("blobs/" + descriptor["digest"].replace(":", "/"))
            assert "sha256:" + hashlib.sha256(content).hexdigest() == descriptor["digest"]
            return content

        manifest = json.loads(blob(json.loads(read("index.json"))["manifests"][0]))
        root.mkdir()
        for layer in manifest["layers"]:
            subprocess.run(["tar", "-xzC", root, "--numeric-owner"], input=blob(layer), check=True)
        return json.loads(blob(manifest["config"]))["config"]


@dataclass
class Spec:
    host_name: str
    dns_name: str
    environment: dict[str, str]
    mounts: dict[str, Path]  # by their path in the container
    arguments: list[str] = field(default_factory=list)
    before: list["Spec"] = field(default_factory=list)  # the init containers of a pod


class Host:
    def __init__(self, archive: Path, folder: Path) -> None:
        self.folder = folder
        self.root = folder / "root"
        self.settings = unpack(archive, self.root)
        self.user, self.group = map(int, self.settings["User"].split(":"))
        self.addresses: dict[str, str] = {}
        self.cached: dict[str, str] = {}  # outdated addresses, which the name server prefers
        self.queries: collections.Counter[str] = collections.Counter()  # by name
        self.started = 0
        resolver = self.root / "etc/resolv.conf"
        resolver.write_text(f"nameserver {GATEWAY}\n")
        # Without an address of its own, the bridge would change it as containers come and go.
        shell(f"""mount -t tmpfs tmpfs /run; ip link set lo up
              ip link add br0 address 02:00:00:00:00:01 type bridge
              ip address add {GATEWAY}/24 dev br0; ip link set br0 up""")
        self._names = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._names.bind((GATEWAY, 53))
        threading.Thread(target=self._answer_names, daemon=True).start()

    def _answer_names(self) -> None:
        while True:
            query, client = self._names.recvfrom(512)
            labels, at = [], 12
            while query[at]:
                labels.append(query[at + 1:at + 1 + query[at]].decode())
                at += 1 + query[at]
            name = ".".join(labels).lower()
            self.queries[name] += 1
            address = self.cached.get(name) or self.addresses.get(name)
            record = b""
            if address and query[at + 1:at + 3] == b"\0\1":
                record = struct.pack("!HHHIH", 0xc00c, 1, 1, 1, 4) + socket.inet_aton(address)
            head = struct.pack("!HHHHH", 0x8180 if address else 0x8183, 1, bool(record), 0, 0)
            answer = query[:2] + head + query[12:at + 5] + record
            # Like a real server, it does not always answer in the order of the queries.
            delay = 0.05 if self.queries[name] % 3 == 0 else 0
            threading.Timer(delay, self._names.sendto, (answer, client)).start()

    def volume(self, name: str) -> Path:
        path = self.folder / "volumes" / name
        path.mkdir(parents=True, exist_ok=True)
        os.chown(path, self.user, self.group)
        return path


class Container:
    """Each has a new address, a read-only root folder, and the image's user."""

    def __init__(self, host: Host, spec: Spec) -> None:
        self.host, self.spec = host, spec
        host.started += 1
        self._network = name = f"c{host.started}"
        self.address = f"{GATEWAY[:-1]}{host.started + 1}"
        self._log = host.folder / f"{name}.log"
        self._environment = [*host.settings["Env"], *map("=".join, spec.environment.items())]
        shell(f"""ip netns add {name}; ip link add name {name} type veth peer name eth0 netns {name}
              ip link set {name} master br0 up; ip -n {name} address add {self.address}/24 dev eth0
              ip -n {name} link set eth0 up; ip -n {name} link set lo up""")
        command = [*host.settings["Entrypoint"], *(spec.arguments or host.settings["Cmd"])]
        with self._log.open("w") as log:
            self._process = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{name}", "unshare", "--mount", "--uts", "--pid",
                 "--fork", "--kill-child", "sh", "-ec", self._mounts(), "sh",
                 *self._confine(command)],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        host.addresses[spec.dns_name] = self.address

    def _mounts(self) -> str:
        for path in self.spec.mounts:
            (self.host.root / path[1:]).mkdir(parents=True, exist_ok=True)
        root = shlex.quote(str(self.host.root))
        binds = "".join(f"mount --bind {shlex.quote(str(source))} .{path}; "
                        for path, source in self.spec.mounts.items())
        return f"""hostname {self.spec.host_name}; mount --bind {root} {root}; cd {root}
            mount -t proc proc proc; mount -t tmpfs tmpfs dev; ln -s /proc/self/fd dev/fd
            for one in null urandom; do touch dev/$one; mount --bind /dev/$one dev/$one; done
            {binds}mount -o remount,bind,ro {root}; exec "$@" """

    def _confine(self, command: list[str]) -> list[str]:
        return ["chroot", f"--userspec={self.host.settings['User']}", "--groups=",
                str(self.host.root), "/bin/env", "-i", "-C", self.host.settings["WorkingDir"],
                *self._environment, *command]

    def pid(self) -> str:
        """Of its first process; empty if that is not running."""
        own = self._process.pid
        running = self._process.poll() is None
        return Path(f"/proc/{own}/task/{own}/children").read_text().strip() if running else ""

    def execute(self, *command: str,
                stderr: int = subprocess.STDOUT) -> subprocess.CompletedProcess[str]:
        enter = ["nsenter", "--net", "--mount", "--uts", "--pid", "--target", self.pid()]
        return subprocess.run([*enter, *self._confine(list(command))], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=stderr, text=True, timeout=150)

    def log(self) -> str:
        return self._log.read_text()

    def wait(self) -> int:
        """Returns its exit status. Its name and its address then cease to exist."""
        status = self._process.wait(timeout=60)
        if self.host.addresses.get(self.spec.dns_name) == self.address:
            del self.host.addresses[self.spec.dns_name]
            shell(f"ip link delete {self._network}")
        return status

    def stop(self, how: signal.Signals = signal.SIGTERM) -> int:
        if pid := self.pid():
            os.kill(int(pid), how)
        return self.wait()
