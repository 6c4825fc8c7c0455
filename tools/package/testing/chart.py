"""Renders the Helm chart for tests."""

import json
import subprocess
from pathlib import Path
from typing import Any

import yaml  # type: ignore


class Refused(Exception):
    """Helm has refused the values."""


def render(chart: Path, release: str, values: dict[str, Any]) -> dict[str, Any]:
    """Returns the objects by their kind. The headless Service has the key "peers"."""
    result = subprocess.run(["helm", "template", release, chart, "--namespace=db", "--values=-"],
                            input=json.dumps(values), capture_output=True, text=True)
    if result.returncode:
        raise Refused(result.stderr)
    return {"peers" if item.get("spec", {}).get("clusterIP") == "None" else item["kind"]: item
            for item in yaml.safe_load_all(result.stdout) if item}
