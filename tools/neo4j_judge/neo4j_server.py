"""A real Neo4j Community server on loopback, as the reference for campaigns.

    with Neo4jServer(folder) as server:
        server.start()
        print("bolt://" + server.address)

By default it needs no login. It has no APOC. Maven fetches its jars into ~/.cache/graphdb-peers on
first use. They are under the GPL, so Neo4j only ever runs as a separate process.
"""

import os
import re
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

from prod.testing.launcher.nodes import Failure, free_address

VERSION = "5.26.30"
OLDEST_VERSION, NEWEST_VERSION = "4.4.44", "2026.10.2"
_JAVA_RELEASES = {"4": (17, 11), "5": (21, 17)}
_JAVA_RELEASES_OF_NEWEST = (25, 21)
_START_SECONDS_MAX = 600
_PROJECT = """<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>local</groupId><artifactId>reference</artifactId><version>1</version>
  <dependencies><dependency>
    <groupId>org.neo4j</groupId><artifactId>neo4j</artifactId><version>{version}</version>
  </dependency></dependencies>
</project>
"""
_OPENED_PACKAGES = ("java.lang", "java.nio", "java.io", "sun.nio.ch")


def _require(program: str, package: str) -> None:
    if not shutil.which(program):
        raise Failure(f"Neo4j needs the program {program}; install the Debian package {package}")


def _java_for(version: str) -> str:
    """Returns the newest installed Java that this release of Neo4j runs on."""
    wanted = _JAVA_RELEASES.get(version.partition(".")[0], _JAVA_RELEASES_OF_NEWEST)
    for major in wanted:
        for release in sorted(Path("/usr/lib/jvm").glob("*/release")):
            if re.search(rf'^JAVA_VERSION="{major}\b', release.read_text(), re.MULTILINE):
                return str(release.parent / "bin" / "java")
    raise Failure(f"Neo4j {version} needs Java {' or '.join(map(str, wanted))} in /usr/lib/jvm")


def _name_in(version: str, setting: str) -> str:
    if not version.startswith("4."):
        return setting
    return (setting.replace("server.bolt.", "dbms.connector.bolt.")
            .replace("server.http.", "dbms.connector.http.").replace("server.", "dbms.")
            .replace("db.tx_log.", "dbms.tx_log."))


def jars(version: str = VERSION) -> Path:
    """Returns the folder of Neo4j's jars, and fetches them if it is missing."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    library = cache / "graphdb-peers" / f"neo4j-{version}" / "lib"
    if not library.is_dir():
        _require("mvn", "maven")
        library.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=library.parent) as project:
            (Path(project) / "pom.xml").write_text(_PROJECT.format(version=version))
            result = subprocess.run(
                ["mvn", "-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=lib"],
                cwd=project, capture_output=True, text=True, check=False)
            if result.returncode != 0:
                raise Failure(f"Maven cannot fetch Neo4j {version}: {result.stdout[-2000:]}")
            (Path(project) / "lib").rename(library)
    return library


class Neo4jServer:
    """One server, which keeps its config, data and logs in `folder`.

    `settings` and `java_options` may be changed before the start. Leaving the `with` block kills
    the server.
    """

    def __init__(self, folder: Path, version: str = VERSION) -> None:
        self.version = version
        self.home = folder.resolve()
        self.address = free_address("127.0.0.1")  # of Bolt
        self.log_file = self.home / "console.log"
        self._server_log = self.home / "logs" / "neo4j.log"
        self.process: subprocess.Popen[bytes] | None = None
        # The optimizing compiler costs more time than it saves in a run of a few minutes.
        self.java_options = ["-Xms1g", "-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                             "-XX:ReservedCodeCacheSize=256m"]
        self.settings = {
            "server.default_listen_address": "127.0.0.1",
            "server.default_advertised_address": "127.0.0.1",
            "server.bolt.listen_address": self.address,
            "server.bolt.advertised_address": self.address,
            "server.http.enabled": "false",
            "server.memory.pagecache.size": "256m",
            "db.tx_log.preallocate": "false",
            "dbms.security.auth_enabled": "false",
            # Without these two, the server and its drivers report their use to other hosts.
            "dbms.usage_report.enabled": "false",
            "client.allow_telemetry": "false",
        }
        if version.startswith("20"):
            # These contact other hosts, too.
            self.settings["dbms.fleet_manager.enabled"] = "false"
            self.settings["server.fleet_discovery.enabled"] = "false"

    def __enter__(self) -> "Neo4jServer":
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        self.kill()

    def launch(self) -> None:
        """Starts the process, and does not wait for it."""
        main = "Neo4jCommunity" if self.version.startswith("20") else "CommunityEntryPoint"
        config = self.home / "conf"
        config.mkdir(parents=True, exist_ok=True)
        (config / "neo4j.conf").write_text("".join(
            f"{_name_in(self.version, name)}={value}\n" for name, value in self.settings.items()))
        self._server_log.unlink(missing_ok=True)
        command = [
            _java_for(self.version), *self.java_options,
            *(f"--add-opens=java.base/{name}=ALL-UNNAMED" for name in _OPENED_PACKAGES),
            "-cp", f"{jars(self.version)}/*", f"org.neo4j.server.{main}",
            f"--home-dir={self.home}", f"--config-dir={config}"]
        with open(self.log_file, "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log)

    def log(self) -> str:
        return "".join(file.read_text(errors="replace")
                       for file in (self.log_file, self._server_log) if file.exists())

    def wait_ready(self) -> None:
        assert self.process is not None
        deadline = time.monotonic() + _START_SECONDS_MAX
        while "Started." not in (log := self.log()):
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise Failure(f"Neo4j has not started:\n{log[-2000:]}")
            time.sleep(0.2)

    def start(self) -> None:
        self.launch()
        self.wait_ready()

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
