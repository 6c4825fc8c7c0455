"""Writes the single-file distribution, whose layout is described in prod/install/bundle.h."""

import dataclasses
import pathlib
import re
import subprocess
import tempfile
from typing import Iterable

# Every Debian system has these packages. All other libraries are carried in the file.
BASE_PACKAGES = ("libc6", "libgcc-s1", "libstdc++6")
# These are compiled into the programs, so the dynamic linker does not report them.
COMPILED_IN_PACKAGES = ("libabsl-dev", "libcli11-dev", "libgrpc-dev", "libprotobuf-dev",
                        "libre2-dev", "librocksdb-dev", "nlohmann-json3-dev")
# Boost is compiled in too. The name of its package depends on the Debian release.
BOOST_HEADER = pathlib.Path("/usr/include/boost/version.hpp")
# These are compiled in from Debian 12, whichever versions are installed.
PINNED_PACKAGES = ("libicu-dev", "libstemmer-dev")


class PackageError(Exception):
    """A failure whose message is meant for the person who builds the package."""


@dataclasses.dataclass(frozen=True)
class Library:
    soname: str
    path: pathlib.Path
    package: str


def run(*command: str | pathlib.Path) -> str:
    """Returns the standard output of a command that must succeed."""
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        reason = (result.stderr or result.stdout).strip()
        raise PackageError(f"{' '.join(map(str, command))}: {reason}")
    return result.stdout


def packages_of(paths: list[pathlib.Path]) -> list[str]:
    """The Debian package of each file. dpkg may know a file of /usr/lib by its /lib name."""
    names = [str(path).removeprefix("/usr") for path in paths]
    # The exit status is always 1, because dpkg knows only one of each pair of names.
    listing = subprocess.run(["dpkg-query", "--search", *names, *map(str, paths)],
                             capture_output=True, text=True, check=False).stdout
    owners = {}
    for line in listing.splitlines():
        package, _, file = line.partition(": ")
        owners[file.removeprefix("/usr")] = package.split(":")[0]
    if unknown := [path for path, name in zip(paths, names) if name not in owners]:
        raise PackageError(f"{unknown[0]} is not from a Debian package, so its licence is unknown")
    return [owners[name] for name in names]


def list_libraries(program: pathlib.Path) -> str:
    """The output of ldd for Debian's libraries, even if the machine prefers a newer libstdc++."""
    return run("env", "LD_LIBRARY_PATH=/lib/x86_64-linux-gnu", "ldd", program)


def packaged_file(name: str | pathlib.Path) -> pathlib.Path:
    """Follows a link, except that of libstdc++, which a newer GCC redirects to its own file."""
    path = pathlib.Path(name)
    if path.name != "libstdc++.so.6":
        return path.resolve()
    listing = run("dpkg-query", "--listfiles", "libstdc++6")
    return pathlib.Path(re.findall(r"^.*/libstdc\+\+\.so\.6\.[\d.]+$", listing, re.MULTILINE)[0])


def carried_libraries(program: pathlib.Path) -> list[Library]:
    """The libraries that the program needs beyond the base packages, in the order of loading."""
    listing = list_libraries(program)
    if missing := re.findall(r"(\S+) => not found", listing):
        raise PackageError(f"{program} needs {', '.join(missing)}, which is not installed")
    found = re.findall(r"(\S+) => (\S+)", listing)
    paths = [packaged_file(path) for _, path in found]
    return [Library(soname, path, package)
            for (soname, _), path, package in zip(found, paths, packages_of(paths))
            if package not in BASE_PACKAGES]


def built_notice(path: str, target: str) -> str:
    for outputs in ".", "bazel-bin":  # in a test, and in a clone
        if (notice := pathlib.Path(outputs, path)).exists():
            return notice.read_text("utf-8")
    raise PackageError(f"the licences in {path} are missing; run tools/dev build //{target}")


def source_and_copyright(package: str) -> tuple[str, str]:
    if package not in PINNED_PACKAGES:
        source = run("dpkg-query", "--show", "--showformat=${source:Package}/${source:Version}/\n",
                     package).splitlines()[0]
        return source, pathlib.Path("/usr/share/doc", package, "copyright").read_text("utf-8")
    notice = built_notice(f"tools/third_party/notices/{package}", "tools/third_party:text_notices")
    source, _, text = notice.partition("\n")
    return source, text


def notices(own_license: pathlib.Path, packages: Iterable[str]) -> bytes:
    """GraphDB's licence, those of the Debian packages, and those of the console's libraries."""
    sections = [("GraphDB", own_license.read_text(encoding="utf-8"))]
    boost = packages_of([BOOST_HEADER])
    for package in sorted({*packages, *boost, *COMPILED_IN_PACKAGES, *PINNED_PACKAGES}):
        source, text = source_and_copyright(package)
        sections.append((f"{package}, unmodified from Debian\n"
                         f"Source code: https://snapshot.debian.org/package/{source}", text))
    for path in sorted(pathlib.Path("/usr/share/common-licenses").iterdir()):
        reference = re.compile(re.escape(str(path)) + r"(?![-\w]|\.\d)")
        if any(reference.search(text) for _, text in sections):
            sections.append((str(path), path.read_text(encoding="utf-8")))
    rule = "=" * 79
    of_debian = "".join(f"{rule}\n{title}\n{rule}\n\n{text}\n" for title, text in sections)
    return (of_debian + built_notice("prod/console/notices.txt", "prod/console:bundle")).encode()


def without_debug_info(program: pathlib.Path) -> bytes:
    """Symbols stay, so that a crash report still names functions."""
    with tempfile.TemporaryDirectory() as folder:
        copy = pathlib.Path(folder, "program")
        run("strip", "--strip-debug", "-o", copy, program)
        return copy.read_bytes()


def write_bundle(output: pathlib.Path, launcher: pathlib.Path,
                 programs: dict[str, pathlib.Path], own_license: pathlib.Path) -> list[Library]:
    """Writes one executable file for `programs`, of which the first is the default.

    Returns the libraries that the file carries.
    """
    if extra := carried_libraries(launcher):
        raise PackageError(f"the launcher must need only base libraries, not {extra[0].soname}")
    needs = {name: carried_libraries(path) for name, path in programs.items()}
    libraries = list(dict.fromkeys(library for needed in needs.values() for library in needed))
    members = {name: without_debug_info(path) for name, path in programs.items()}
    members |= {library.soname: library.path.read_bytes() for library in libraries}
    members["licenses"] = notices(own_license, (library.package for library in libraries))
    index = ""
    with output.open("wb") as file:
        file.write(without_debug_info(launcher))
        for name, content in members.items():
            sonames = "".join(" " + library.soname for library in needs.get(name, []))
            index += f"{name} {file.tell()} {len(content)}{sonames}\n"
            file.write(content)
        file.write(f"{index}graphdb-bundle {file.tell():016x}\n".encode())
    output.chmod(0o755)
    return libraries
