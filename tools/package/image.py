"""Writes the container images as OCI archives, and the files that deploy them.

An image has one layer. It is assembled from the programs and from this machine's Debian packages,
so building it needs neither a container engine nor a registry.
"""

import gzip
import hashlib
import io
import json
import pathlib
import re
import shutil
import tarfile
from typing import Any

import bundle

SOURCES = pathlib.Path(__file__).absolute().parent / "containers"
MONITORING = [SOURCES.parents[2] / "prod/metrics/monitoring" / name
              for name in ("alerts.yaml", "dashboard.json")]
USER = 10001
STATE = "/var/lib/graphdb"
SCRATCH = "/var/tmp"
# For the scripts of the image, and for an operator's shell and `kubectl cp`.
TOOLS = ("bash", "cat", "curl", "df", "env", "ls", "mkdir", "mv", "rm", "sleep", "sort", "sync",
         "tar")
ZONES = pathlib.Path("/usr/share/zoneinfo")
# It describes the common terminals, for the line editor of `graphdb-cli shell`.
TERMINALS_PACKAGE = "ncurses-base"
# The machine's own list of authorities may have private ones, which must not enter the image.
AUTHORITIES = pathlib.Path("/usr/share/ca-certificates/mozilla")
MEDIA = "application/vnd.oci.image."


class Archive:
    """A tar file whose bytes depend only on what is added to it."""

    def __init__(self) -> None:
        self._entries: dict[str, tuple[tarfile.TarInfo, bytes]] = {}

    def _add(self, path: str, kind: bytes, mode: int, content: bytes = b"") -> tarfile.TarInfo:
        name = path.lstrip("/")
        if (parent := name.rpartition("/")[0]) and parent not in self._entries:
            self.folder(parent)
        entry = tarfile.TarInfo(name)
        entry.type, entry.mode, entry.size = kind, mode, len(content)
        self._entries[name] = entry, content
        return entry

    def folder(self, path: str, mode: int = 0o755) -> tarfile.TarInfo:
        return self._add(path, tarfile.DIRTYPE, mode)

    def file(self, path: str, content: bytes, mode: int = 0o644) -> None:
        self._add(path, tarfile.REGTYPE, mode, content)

    def link(self, path: str, target: str) -> None:
        self._add(path, tarfile.SYMTYPE, 0o777).linkname = target

    def to_bytes(self) -> bytes:
        out = io.BytesIO()
        with tarfile.open(fileobj=out, mode="w") as tar:
            for _, (entry, content) in sorted(self._entries.items()):
                tar.addfile(entry, io.BytesIO(content))
        return out.getvalue()


def _add_system(root: Archive, programs: list[pathlib.Path]) -> list[str]:
    """Adds the tools, the libraries and the data. Returns the packages that they come from."""
    tools = [pathlib.Path(shutil.which(name, path="/usr/bin:/bin") or name) for name in TOOLS]
    libraries = {name for program in programs + tools
                 for name in re.findall(r"(/\S+) \(0x", bundle.list_libraries(program))}
    for tool in tools:
        root.file(f"/bin/{tool.name}", tool.read_bytes(), 0o755)
    root.link("/bin/sh", "bash")
    for name in libraries:
        root.file(name, bundle.packaged_file(name).read_bytes(), 0o755)
    for path in ZONES.rglob("*"):
        if path.is_symlink():
            root.link(str(path), str(path.readlink()))
        elif path.is_file():
            root.file(str(path), path.read_bytes())
    for name in bundle.run("dpkg-query", "--listfiles", TERMINALS_PACKAGE).splitlines():
        if entry := re.search(r"/terminfo/./[^/]+$", name):
            root.file(f"/etc{entry[0]}", pathlib.Path(name).read_bytes())
    root.file("/etc/ssl/certs/ca-certificates.crt",
              b"\n".join(path.read_bytes() for path in sorted(AUTHORITIES.glob("*.crt"))))
    files = [*map(bundle.packaged_file, tools), *map(bundle.packaged_file, libraries)]
    return sorted({*bundle.packages_of(files), "ca-certificates", TERMINALS_PACKAGE, "tzdata"})


def _base_folder(programs: list[pathlib.Path], own_license: pathlib.Path) -> Archive:
    root = Archive()
    packages = _add_system(root, programs)
    root.file("/usr/share/doc/graphdb/copyright", bundle.notices(own_license, packages))
    # Vulnerability scanners read these two.
    root.file("/etc/os-release", pathlib.Path("/etc/os-release").read_bytes())
    root.file("/var/lib/dpkg/status", bundle.run("dpkg-query", "--status", *packages).encode())
    root.file("/etc/passwd", f"graphdb:x:{USER}:{USER}::{STATE}:/bin/sh\n".encode())
    root.file("/etc/group", f"graphdb:x:{USER}:\n".encode())
    root.file("/etc/nsswitch.conf", b"hosts: files dns\n")
    for name in ("dev", "proc", "run", "sys"):
        root.folder(name)
    for name in ("tmp", SCRATCH):
        root.folder(name, 0o1777)
    return root


def _root_folder(programs: dict[str, pathlib.Path], own_license: pathlib.Path) -> bytes:
    root = _base_folder(list(programs.values()), own_license)
    for name, path in programs.items():
        root.file(f"/usr/local/bin/{name}", bundle.without_debug_info(path), 0o755)
    for name in ("graphdb-entrypoint", "graphdb-probe", "graphdb-zone"):
        root.file(f"/usr/local/bin/{name}", (SOURCES / name).read_bytes(), 0o755)
    root.file("/usr/local/lib/graphdb-restore.sh", (SOURCES / "graphdb-restore.sh").read_bytes())
    for path in MONITORING:
        root.file(f"/usr/local/share/graphdb/{path.name}", path.read_bytes())
    root.link("/etc/graphdb/config.yaml", f"{STATE}/config.yaml")
    state = root.folder(STATE, 0o770)
    state.uid = state.gid = USER
    return root.to_bytes()


def _digest(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


def _path_of(digest: str) -> str:
    return "blobs/" + digest.replace(":", "/")


def _runtime_settings(version: str) -> dict[str, Any]:
    second = 10**9
    return {"User": f"{USER}:{USER}", "Env": ["PATH=/usr/local/bin:/bin", f"TMPDIR={SCRATCH}"],
            "Entrypoint": ["graphdb-entrypoint"], "Cmd": ["node"], "WorkingDir": STATE,
            "Volumes": {STATE: {}},
            "ExposedPorts": {f"{port}/tcp": {} for port in (7000, 7687, 9000, 9464)},
            "Healthcheck": {"Test": ["CMD", "graphdb-probe", "ready"], "Interval": 5 * second,
                            "Timeout": 5 * second, "StartPeriod": 120 * second},
            "Labels": {"org.opencontainers.image.title": "GraphDB",
                       "org.opencontainers.image.version": version}}


def write_image(folder: pathlib.Path, programs: dict[str, pathlib.Path], own_license: pathlib.Path,
                version: str, architecture: str) -> pathlib.Path:
    return _write_archive(folder, "graphdb", _root_folder(programs, own_license),
                          _runtime_settings(version), version, architecture)


def write_simulator_image(folder: pathlib.Path, single_file: pathlib.Path, launcher: pathlib.Path,
                          own_license: pathlib.Path, version: str,
                          architecture: str) -> pathlib.Path:
    """It holds the single file, so that an application's image can copy the program from it."""
    root = _base_folder([launcher], own_license)
    root.file("/usr/local/bin/graphdb-sim", single_file.read_bytes(), 0o755)
    server = _runtime_settings(version)
    settings = {**{key: server[key] for key in ("User", "Env", "Labels")}, "WorkingDir": SCRATCH,
                "Entrypoint": ["graphdb-sim"], "Cmd": ["--help"], "ExposedPorts": {"7687/tcp": {}}}
    return _write_archive(folder, "graphdb-sim", root.to_bytes(), settings, version, architecture)


def _write_archive(folder: pathlib.Path, image: str, root: bytes, settings: dict[str, Any],
                   version: str, architecture: str) -> pathlib.Path:
    archive = Archive()

    def store(content: bytes, kind: str) -> dict[str, Any]:
        archive.file(_path_of(_digest(content)), content)
        return {"mediaType": MEDIA + kind, "digest": _digest(content), "size": len(content)}

    layer = store(gzip.compress(root, compresslevel=3, mtime=0), "layer.v1.tar+gzip")
    config = store(json.dumps({
        "architecture": architecture, "os": "linux", "config": settings,
        "rootfs": {"type": "layers", "diff_ids": [_digest(root)]}}).encode(), "config.v1+json")
    manifest = store(json.dumps({"schemaVersion": 2, "mediaType": MEDIA + "manifest.v1+json",
                                 "config": config, "layers": [layer]}).encode(), "manifest.v1+json")
    manifest["annotations"] = {"org.opencontainers.image.ref.name": version,
                               "io.containerd.image.name": f"docker.io/library/{image}:{version}"}
    config_path, layer_path = (_path_of(one["digest"]) for one in (config, layer))
    # Docker's classic image store reads manifest.json instead of the index.
    for name, content in {
            "oci-layout": {"imageLayoutVersion": "1.0.0"},
            "index.json": {"schemaVersion": 2, "manifests": [manifest]},
            "manifest.json": [{"Config": config_path, "RepoTags": [f"{image}:{version}"],
                               "Layers": [layer_path]}]}.items():
        archive.file(name, json.dumps(content).encode())
    output = folder / f"{image}-image-{version}-{architecture}.tar"
    output.write_bytes(archive.to_bytes())
    return output


def write_deployments(folder: pathlib.Path, version: str) -> list[pathlib.Path]:
    """Writes the Compose file and the Helm chart."""
    def filled(path: pathlib.Path) -> bytes:
        return path.read_bytes().replace(b"@VERSION@", version.encode())

    compose = folder / "compose.yaml"
    compose.write_bytes(filled(SOURCES / compose.name))
    archive = Archive()
    for path in (SOURCES / "chart").rglob("*"):
        if path.is_file():
            archive.file(f"graphdb/{path.relative_to(SOURCES / 'chart')}", filled(path))
    chart = folder / f"graphdb-chart-{version}.tgz"
    chart.write_bytes(gzip.compress(archive.to_bytes(), mtime=0))
    return [compose, chart]
