#!/usr/bin/env python3
"""Copies a program and writes a commit into the field that core/base/build_commit.h reserves."""

import argparse
import pathlib
import re
import sys

LABEL = b"@(#)graphdb-commit="
FIELD_BYTES = 80


def field(commit: str) -> bytes:
    return (LABEL + commit.encode()).ljust(FIELD_BYTES, b"\0")


def stamped(program: bytes, commit: str) -> bytes:
    if not re.fullmatch(r"([0-9a-f]{7,40}|unknown)(-dirty)?", commit):
        raise ValueError(f"got the commit {commit!r}, expected 7 to 40 hexadecimal digits")
    if field("") not in program:
        raise ValueError("it has no blank field for the commit; use the file that Bazel built")
    return program.replace(field(""), field(commit))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit", help="a hash or 'unknown', optionally followed by -dirty")
    parser.add_argument("program", type=pathlib.Path)
    parser.add_argument("copy", type=pathlib.Path)
    arguments = parser.parse_args()
    try:
        content = stamped(arguments.program.read_bytes(), arguments.commit)
        arguments.copy.unlink(missing_ok=True)
        arguments.copy.write_bytes(content)
        arguments.copy.chmod(0o755)
    except (ValueError, OSError) as error:
        print(f"cannot stamp {arguments.program}: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
