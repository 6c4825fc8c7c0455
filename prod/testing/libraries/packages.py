"""Installs the libraries from npm, PyPI and Maven Central into ~/.cache/graphdb/libraries.

Each function installs only what is missing, or what has changed since it was installed.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Callable

from prod.testing.launcher.nodes import Failure

HERE = Path(__file__).resolve().parent
_CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "graphdb/libraries"
_UV = "uv==0.14.1"

# The libraries need different versions of the driver, so each has an environment of its own.
_PYTHON = {
    "driver": "neo4j==6.4.1",
    "mcp": "mcp-neo4j-cypher==0.6.0",
    "langchain": "langchain-neo4j==0.11.0 langchain-core==1.9.9 neo4j==6.4.1",
    "llamaindex": "llama-index-graph-stores-neo4j==0.8.0 llama-index-core==0.14.26 "
                  "llama-index-vector-stores-neo4jvector==0.7.0 neo4j==5.28.8",
    "graphrag": "neo4j-graphrag==1.22.0 neo4j==6.4.1",
    "neomodel": "neomodel==7.1.0 neo4j==6.1.0",
    # It does not support Python 3.15, which is why .python-version names 3.14.
    "cognee": "cognee[neo4j]==1.6.6 neo4j==5.28.8",
    "cartography": "cartography==0.143.0 neo4j==6.4.1",
}


def _run(folder: Path, package: str, *command: object) -> None:
    """`package` is the Debian package that has the program."""
    words = [str(word) for word in command]
    if not shutil.which(words[0]):
        raise Failure(f"there is no program {words[0]}; install the Debian package {package}")
    result = subprocess.run(words, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True, check=False)
    if result.returncode != 0:
        raise Failure(f"{' '.join(words)} failed; it needs the Debian package {package}:\n"
                      f"{result.stdout[-3000:]}")


def _installed(name: str, request: str, install: Callable[[Path], None]) -> Path:
    folder = _CACHE / name
    stamp = folder / "installed.txt"
    if not stamp.exists() or stamp.read_text() != request:
        print(f"installing {name}", flush=True)
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        install(folder)
        stamp.write_text(request)
    return folder


def npm() -> Path:
    """Returns the folder whose node_modules has the packages of package.json."""
    def install(folder: Path) -> None:
        shutil.copy(HERE / "package.json", folder)
        _run(folder, "npm", "npm", "install", "--no-audit", "--no-fund", "--ignore-scripts",
             "--legacy-peer-deps")
    return _installed("npm", (HERE / "package.json").read_text(), install)


def _uv() -> Path:
    def install(folder: Path) -> None:
        _run(folder, "python3-venv", sys.executable, "-m", "venv", ".")
        _run(folder, "python3-venv", folder / "bin/pip", "install", _UV)
    return _installed("uv", _UV, install) / "bin/uv"


def python(name: str) -> Path:
    """Returns the folder with the programs of a virtual environment."""
    def install(folder: Path) -> None:
        uv = [_uv(), "--system-certs", "--no-python-downloads", "--cache-dir", _CACHE / "uv/cache"]
        _run(folder, "python3", *uv, "venv", "--python", sys.executable, ".")
        _run(folder, "python3", *uv, "pip", "install", "--python", folder / "bin/python",
             *_PYTHON[name].split())
    return _installed(f"python-{name}", f"{_PYTHON[name]}\n{sys.version}", install) / "bin"


def jars(project: str) -> str:
    """Returns the class path of the dependencies of PROJECT/pom.xml."""
    def install(folder: Path) -> None:
        shutil.copy(HERE / project / "pom.xml", folder)
        _run(folder, "maven", "mvn", "-q", "-B", "dependency:copy-dependencies",
             "-DoutputDirectory=lib")
    return f"{_installed(project, (HERE / project / 'pom.xml').read_text(), install)}/lib/*"


def java_tests() -> str:
    """Returns the class path of the compiled sources in java/ and of their libraries."""
    libraries = jars("java")
    sources = sorted((HERE / "java").rglob("*.java"))

    def install(folder: Path) -> None:
        _run(folder, "default-jdk-headless", "javac", "-J-XX:TieredStopAtLevel=1", "-parameters",
             "--release", "25", "-proc:none", "-cp", libraries, "-d", ".", *sources)
    request = "".join(file.read_text() for file in [HERE / "java/pom.xml", *sources])
    return f"{_installed('java-classes', request, install)}:{libraries}"
