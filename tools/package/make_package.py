#!/usr/bin/env python3
"""Builds the single files, the Debian package and the container images from compiled programs."""

import argparse
import hashlib
import os
import pathlib
import shutil
import sys
import tempfile

import bundle
import image

HERE = pathlib.Path(__file__).absolute().parent
REPOSITORY = HERE.parent.parent
LICENSE = REPOSITORY / "LICENSE"
UNITS = (REPOSITORY / "prod/server/graphdb.service",
         REPOSITORY / "prod/server/graphdb-milestone2.service",
         REPOSITORY / "prod/proxy/graphdb-write-proxy.service")

CONTROL = """\
Package: graphdb
Version: {version}
Architecture: {architecture}
Maintainer: GraphDB maintainers <maintainers@graphdb.invalid>
Installed-Size: {kibibytes}
Depends: ca-certificates, libc6 (>= {libc}), libgcc-s1, libstdc++6 (>= {libstdcxx}), passwd, tzdata
Recommends: tzdata-legacy
Section: database
Priority: optional
Description: distributed graph database
 This package contains the server graphdb, the command-line client graphdb-cli,
 the migration proxy graphdb-write-proxy, the deterministic simulator
 graphdb-sim, and systemd units for a cluster node, a single node and the proxy.
"""


def put(path: pathlib.Path, content: bytes, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
    path.chmod(mode)


class SingleFile:
    """Writes the file when it is constructed."""

    def __init__(self, path: pathlib.Path, launcher: pathlib.Path,
                 programs: dict[str, pathlib.Path]) -> None:
        self.path = path
        self.libraries = bundle.write_bundle(path, launcher, programs, LICENSE)

    def write_checksum(self) -> pathlib.Path:
        checksum = self.path.with_name(self.path.name + ".sha256")
        digest = hashlib.sha256(self.path.read_bytes()).hexdigest()
        put(checksum, f"{digest}  {self.path.name}\n".encode())
        return checksum


def write_deb(folder: pathlib.Path, server: SingleFile, simulator: SingleFile, version: str,
              architecture: str) -> pathlib.Path:
    """The package holds the files that `graphdb install --prefix /usr` would write below /usr."""
    stage = folder / "stage"
    put(stage / "usr/bin/graphdb", server.path.read_bytes(), 0o755)
    (stage / "usr/bin/graphdb-cli").symlink_to("graphdb")
    (stage / "usr/bin/graphdb-write-proxy").symlink_to("graphdb")
    put(stage / "usr/bin/graphdb-sim", simulator.path.read_bytes(), 0o755)
    for name, file in ("copyright", server), ("copyright.graphdb-sim", simulator):
        put(stage / "usr/share/doc/graphdb" / name,
            bundle.notices(LICENSE, (library.package for library in file.libraries)))
    for unit in UNITS:
        put(stage / "usr/lib/systemd/system" / unit.name,
            unit.read_bytes().replace(b"/usr/local/bin", b"/usr/bin"))
    for path in image.MONITORING:
        put(stage / "usr/share/graphdb" / path.name, path.read_bytes())
    kibibytes = sum(path.lstat().st_size for path in stage.rglob("*")) // 1024
    control = CONTROL.format(version=version, architecture=architecture, kibibytes=kibibytes,
                             libc=bundle.run("getconf", "GNU_LIBC_VERSION").split()[-1],
                             libstdcxx=bundle.run("/usr/bin/g++", "-dumpversion").strip())
    put(stage / "DEBIAN/control", control.encode())
    for script in ("postinst", "prerm", "postrm"):
        put(stage / "DEBIAN" / script, (HERE / "debian" / script).read_bytes(), 0o755)
    deb = folder / f"graphdb_{version}_{architecture}.deb"
    bundle.run("dpkg-deb", "--root-owner-group", "-Zzstd", "--build", stage, deb)
    return deb


def make_package(arguments: argparse.Namespace) -> None:
    architecture = bundle.run("dpkg", "--print-architecture").strip()
    version = bundle.run(arguments.cli, "--version").split()[-1]
    arguments.folder.mkdir(parents=True, exist_ok=True)
    # The files get their final names only when all of them are complete.
    with tempfile.TemporaryDirectory(dir=arguments.folder, prefix=".package-") as scratch:
        folder = pathlib.Path(scratch)
        programs = {"graphdb": arguments.server, "graphdb-cli": arguments.cli,
                    "graphdb-write-proxy": arguments.proxy}
        server = SingleFile(folder / f"graphdb-linux-{architecture}", arguments.launcher, programs)
        simulator = SingleFile(folder / f"graphdb-sim-linux-{architecture}", arguments.launcher,
                               {"graphdb-sim": arguments.sim})
        for file in (server.path, server.write_checksum(),
                     simulator.path, simulator.write_checksum(),
                     write_deb(folder, server, simulator, version, architecture),
                     image.write_image(folder, programs, LICENSE, version, architecture),
                     image.write_simulator_image(folder, simulator.path, arguments.launcher,
                                                 LICENSE, version, architecture),
                     *image.write_deployments(folder, version)):
            print(shutil.move(file, arguments.folder / file.name))


def program(text: str) -> pathlib.Path:
    path = pathlib.Path(text).absolute()
    if not path.is_file() or not os.access(path, os.X_OK):
        raise argparse.ArgumentTypeError(f"{text!r} is not an executable file")
    return path


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--launcher", type=program, required=True, help="//prod/install:launcher")
    parser.add_argument("--server", type=program, required=True, help="//:graphdb")
    parser.add_argument("--cli", type=program, required=True, help="//:graphdb-cli")
    parser.add_argument("--proxy", type=program, required=True, help="//:graphdb-write-proxy")
    parser.add_argument("--sim", type=program, required=True, help="//:graphdb-sim")
    parser.add_argument("folder", type=pathlib.Path, help="where the files are written")
    arguments = parser.parse_args()
    os.umask(0o022)
    try:
        make_package(arguments)
    except (bundle.PackageError, OSError) as error:
        print(f"package: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
