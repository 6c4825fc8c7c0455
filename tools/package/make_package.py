#!/usr/bin/env python3
"""Builds the single file, the Debian package and the container image from compiled programs."""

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


def write_deb(folder: pathlib.Path, single_file: pathlib.Path, libraries: list[bundle.Library],
              arguments: argparse.Namespace, version: str, architecture: str) -> pathlib.Path:
    """The package holds the files that `graphdb install --prefix /usr` would write below /usr."""
    stage = folder / "stage"
    put(stage / "usr/bin/graphdb", single_file.read_bytes(), 0o755)
    (stage / "usr/bin/graphdb-cli").symlink_to("graphdb")
    (stage / "usr/bin/graphdb-write-proxy").symlink_to("graphdb")
    sim_libraries = bundle.write_bundle(stage / "usr/bin/graphdb-sim", arguments.launcher,
                                        {"graphdb-sim": arguments.sim}, LICENSE)
    for name, carried in ("copyright", libraries), ("copyright.graphdb-sim", sim_libraries):
        put(stage / "usr/share/doc/graphdb" / name,
            bundle.notices(LICENSE, (library.package for library in carried)))
    for unit in UNITS:
        put(stage / "usr/lib/systemd/system" / unit.name,
            unit.read_bytes().replace(b"/usr/local/bin", b"/usr/bin"))
    kibibytes = sum(path.lstat().st_size for path in stage.rglob("*")) // 1024
    control = CONTROL.format(version=version, architecture=architecture, kibibytes=kibibytes,
                             libc=bundle.run("getconf", "GNU_LIBC_VERSION").split()[-1],
                             libstdcxx=bundle.run("g++", "-dumpversion").strip())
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
        single_file = pathlib.Path(scratch, f"graphdb-linux-{architecture}")
        programs = {"graphdb": arguments.server, "graphdb-cli": arguments.cli,
                    "graphdb-write-proxy": arguments.proxy}
        libraries = bundle.write_bundle(single_file, arguments.launcher, programs, LICENSE)
        checksum = single_file.with_name(single_file.name + ".sha256")
        digest = hashlib.sha256(single_file.read_bytes()).hexdigest()
        put(checksum, f"{digest}  {single_file.name}\n".encode())
        folder = pathlib.Path(scratch)
        deb = write_deb(folder, single_file, libraries, arguments, version, architecture)
        container = image.write_image(folder, programs, LICENSE, version, architecture)
        deployments = image.write_deployments(folder, version)
        for file in (single_file, checksum, deb, container, *deployments):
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
