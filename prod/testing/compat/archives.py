"""Stores files and folders without details of the machine that wrote them, and unpacks them."""

import contextlib
import json
import lzma
import os
import socket
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any, Iterator

from prod.testing.launcher.nodes import Failure, attempt

_HOST_NAME = "fixture"


def hide_host_and_user() -> None:
    """Starts the script again in a namespace, because table files and migrations record both."""
    if socket.gethostname() == _HOST_NAME:
        return
    prefix = ["unshare", "--map-root-user", "--uts", "sh", "-c",
              f'hostname {_HOST_NAME} && exec "$@"', "sh"]
    if attempt(*prefix, "true").returncode == 0:
        os.execvp(prefix[0], [*prefix, sys.executable, *sys.argv])
    print("warning: cannot create a user namespace, so the files will name this host and user;"
          " do not commit them", file=sys.stderr)


@contextlib.contextmanager
def scratch_folder() -> Iterator[Path]:
    """Enters an empty folder, and yields an absolute path to it that is the same in every run.

    A cluster stores the path of its backup, and so finds the backup again wherever it is unpacked.
    """
    with (tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as folder,
          contextlib.chdir(folder)):
        yield Path("/proc/self/cwd")


def _read_portable(file: Path) -> bytes:
    content = file.read_bytes()
    if os.getcwdb() in content:
        raise Failure(f"{file} names the scratch folder {os.getcwd()}")
    return content


def compress(file: Path, out: Path) -> None:
    (out / f"{file.name}.xz").write_bytes(lzma.compress(_read_portable(file)))


def decompress(archive: Path, folder: Path) -> Path:
    file = folder / archive.stem
    file.write_bytes(lzma.decompress(archive.read_bytes()))
    return file


def pack(folder: Path, archive: Path) -> None:
    def without_machine_details(member: tarfile.TarInfo) -> tarfile.TarInfo | None:
        name = Path(member.name).name
        if name in ("config.yaml", "stderr.log", "LOG") or name.startswith("LOG.old"):
            return None
        if member.isfile():
            _read_portable(folder / member.name)
        member.uid = member.gid = member.mtime = 0
        member.uname = member.gname = ""
        return member

    with tarfile.open(archive, "w:xz") as tar:
        for home in sorted(folder.iterdir()):
            tar.add(home, home.name, filter=without_machine_details)


def unpack(archive: Path, folder: Path) -> None:
    with tarfile.open(archive) as tar:
        # Python 3.11.2 has no filters, and Python 3.12 warns unless one is chosen.
        setattr(tar, "extraction_filter", getattr(tarfile, "tar_filter", None))
        tar.extractall(folder)


def read_expected(fixtures: Path) -> Any:
    return json.loads(lzma.decompress((fixtures / "expected.json.xz").read_bytes()))
