"""The server under test, and how the programs that use it are started."""

import dataclasses
import json
import os
import subprocess
from pathlib import Path
from typing import Any

from prod.testing.launcher.nodes import Failure
from prod.testing.libraries import packages

_SECONDS_MAX = 3600
# The short-lived JVMs start faster without the optimizing compiler.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Duser.home=."]
_NO_TELEMETRY = {"TELEMETRY_DISABLED": "1", "DO_NOT_TRACK": "1", "LANGSMITH_TRACING": "false",
                 "LITELLM_LOCAL_MODEL_COST_MAP": "True", "HF_HUB_OFFLINE": "1"}


@dataclasses.dataclass(frozen=True)
class Target:
    address: str  # of Bolt
    folder: Path  # the home and working folder of the programs
    size: int  # the number of embeddings
    is_neo4j: bool  # which has no APOC here
    statement_checks: bool  # whether a statement that violates a constraint fails at once

    @property
    def url(self) -> str:
        return f"neo4j://{self.address}"

    def attempt(self, *command: object, stdin: str = "",
                capture: bool = True) -> subprocess.CompletedProcess[str]:
        """The program gets none of the caller's variables, such as keys for language models."""
        self.folder.mkdir(exist_ok=True)
        env = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "LC_ALL": "C.UTF-8",
               "PYTHONPATH": str(packages.HERE / "python"), "LOG_LEVEL": "ERROR",
               "LIBRARIES_URL": self.url, "LIBRARIES_SIZE": str(self.size),
               "LIBRARIES_APOC": "" if self.is_neo4j else "1",
               "LIBRARIES_STATEMENT_CHECKS": "1" if self.statement_checks else "", **_NO_TELEMETRY}
        return subprocess.run([str(word) for word in command], cwd=self.folder, env=env, text=True,
                              input=stdin, capture_output=capture, timeout=_SECONDS_MAX,
                              check=False)

    def run(self, *command: object) -> None:
        """Runs a program that reports its own results."""
        if status := self.attempt(*command, capture=False).returncode:
            raise Failure(f"{Path(str(command[0])).name} exited with status {status}")

    def rows(self, statement: str) -> Any:
        return json.loads(self._python("print(json.dumps(common.rows(input())))", statement))

    def empty(self) -> None:
        """Removes all data, constraints and indexes."""
        self._python("common.empty_the_server()")

    def _python(self, code: str, stdin: str = "") -> str:
        result = self.attempt(packages.python("driver") / "python", "-c",
                              f"import common, json; {code}", stdin=stdin)
        if result.returncode != 0:
            raise Failure(result.stderr)
        return result.stdout
