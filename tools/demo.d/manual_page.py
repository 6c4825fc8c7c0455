"""Reads the commands of a manual page and compares their output, for readme_test.sh.

  manual_page.py split PAGE SCRATCH   writes SCRATCH/steps/NNN.*; prints the default client address
  manual_page.py match STEP           compares STEP.output with STEP.expected

The conventions for pages are at the head of readme_test.sh.
"""

import dataclasses
import pathlib
import random
import re
import socket
import sys
from collections.abc import Iterator

_FOLDER = re.compile(r"(?<![\w.~}/])/(?:etc/graphdb|var/lib/graphdb|var/log|backup|tmp)\b")
_PORT = re.compile(r":([79]\d\d)(?=\d\b|\$)")
_HERE_DOCUMENT = re.compile(r"(?<!<)<<-?\s*['\"]?(\w+)")
_NUMBER = r"\d+(?:[.,]\d+)*"
_UNIT = r"(?:[nmu]?s|min|h|[kKMGT]i?B|B|bytes)\b"
_VARIABLE = [
    (re.compile(r"\b[0-9a-f]{16,}\b"), "HEX"),
    (re.compile(r"\b\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d)?(?:\.\d+)?Z?)?"), "DATE"),
    (re.compile(r"\b\d\d:\d\d:\d\d(?:\.\d+)?"), "TIME"),
    (re.compile(r"(timestamp\W{1,3})\d+(?: to \d+)?", re.I), r"\1N"),
    (re.compile(rf"(?<![\w.]){_NUMBER} ?{_UNIT}(?: {_NUMBER} ?{_UNIT})*"), "AMOUNT"),
    (re.compile(r"(?<![\w.])\d+\.\d+(?!\.?\d)"), "DECIMAL"),
]


@dataclasses.dataclass
class Step:
    line: int
    command: str
    expected: list[str] = dataclasses.field(default_factory=list)
    numbers_vary: bool = False
    hidden: bool = False


def _read_command(first: str, lines: Iterator[tuple[int, str]]) -> str:
    command = first
    while command.endswith("\\"):
        command += "\n" + next(lines, (0, ""))[1]
    here = _HERE_DOCUMENT.search(command)
    if here:
        for _, line in lines:
            command += "\n" + line
            if line == here.group(1):
                return command
        raise ValueError(f"the here-document of '{first}' has no line '{here.group(1)}'")
    return command


def _read_block(block: list[tuple[int, str]], numbers_vary: bool) -> list[Step]:
    steps: list[Step] = []
    lines = iter(block)
    for number, line in lines:
        if line.startswith("$ "):
            steps.append(Step(number, _read_command(line[2:], lines), numbers_vary=numbers_vary))
        elif steps:
            steps[-1].expected.append(line)
        else:
            raise ValueError(f"line {number}: a console block must start with '$ '")
    return steps


def read_steps(text: str) -> list[Step]:
    steps: list[Step] = []
    marks: set[str] = set()
    lines = enumerate(text.split("\n"), 1)
    for number, line in lines:
        stripped = line.strip()
        if hidden := re.fullmatch(r"<!-- test: (.*) -->", stripped):
            steps.append(Step(number, hidden.group(1), hidden=True))
        elif mark := re.fullmatch(r"<!-- (not run(?=: \S)|numbers vary).* -->", stripped):
            marks.add(mark.group(1))
        elif stripped.startswith("```"):
            indent = line[:line.index("`")]
            block = []
            for inner_number, inner in lines:
                if inner.strip() == "```":
                    break
                block.append((inner_number, inner.removeprefix(indent)))
            if stripped == "```console" and "not run" not in marks:
                steps += _read_block(block, "numbers vary" in marks)
            marks.clear()
    return steps


def _is_free(port: int) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def _free_decades(prefixes: set[str]) -> dict[str, int]:
    """Maps the first three digits of each port to those of ten free, non-ephemeral ports."""
    candidates = random.SystemRandom().sample(range(2000, 3200), 1200)
    free = (decade for decade in candidates if all(_is_free(decade * 10 + i) for i in range(10)))
    return {prefix: next(free) for prefix in prefixes}


def split(page: pathlib.Path, scratch: pathlib.Path) -> str:
    text = page.read_text()
    decades = _free_decades({"900", *_PORT.findall(text)})
    text = _PORT.sub(lambda port: f":{decades[port.group(1)]}", text)
    text = _FOLDER.sub(lambda folder: f"{scratch}{folder.group()}", text)
    text = re.sub(r"\b10\.0\.(?=\d+\.[\d$])", "127.0.", text)
    steps = read_steps(re.sub(r"\b0\.0\.0\.0\b", "127.0.0.1", text))
    if not steps:
        raise ValueError("the page has no command to run")
    (scratch / "steps").mkdir()
    for index, step in enumerate(steps):
        files = {"line": str(step.line), "command": step.command,
                 "expected": "\n".join(step.expected)}
        if step.numbers_vary:
            files["numbers_vary"] = ""
        if step.hidden:
            files["hidden"] = ""
        if index + 1 < len(steps) and steps[index + 1].command == "echo $?":
            files["may_fail"] = ""
        for suffix, content in files.items():
            (scratch / "steps" / f"{index:03}.{suffix}").write_text(content)
    return f"127.0.0.1:{decades['900']}0"


def _normalize(text: str, numbers_vary: bool) -> list[str]:
    lines = []
    for line in text.split("\n"):
        line = " ".join(line.split())
        for pattern, name in _VARIABLE:
            line = pattern.sub(name, line)
        if numbers_vary:
            line = re.sub(f"DECIMAL|{_NUMBER}", "N", line)
        if line:
            lines.append(line)
    return lines


def matches(expected: str, output: str, numbers_vary: bool) -> bool:
    """Tells whether the output ends with the expected lines."""
    pattern = "^"
    for line in _normalize(expected, numbers_vary):
        if line == "...":
            pattern += r"(?:.*\n)*?"
        else:
            pattern += ".*".join(map(re.escape, re.split(r"<[a-z][a-z -]*>", line))) + r"\n"
    text = "".join(line + "\n" for line in _normalize(output, numbers_vary))
    return re.search(pattern + r"\Z", text, re.M) is not None


def main(command: str, *paths: str) -> int:
    if command == "split":
        try:
            print(split(pathlib.Path(paths[0]), pathlib.Path(paths[1])))
        except (OSError, ValueError) as error:
            print(f"{paths[0]}: {error}", file=sys.stderr)
            return 1
        return 0
    expected = pathlib.Path(paths[0] + ".expected").read_text()
    output = pathlib.Path(paths[0] + ".output").read_text(errors="replace")
    if matches(expected, output, pathlib.Path(paths[0] + ".numbers_vary").exists()):
        return 0
    print(f"--- expected at the end of the output\n{expected}")
    return 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
