"""Reports where the time of a test run went, and which folders exceeded their budgets.

A budget is the sum of the elapsed times of a folder's tests, on two cores and with three tests at
once. It is only reported, because the speed and load of a machine must not fail a test.
The budgets are those of the gate, so tools/test --long exceeds them.
"""

import collections

# In seconds. A target counts towards the longest folder that contains it.
_BUDGETS = {
    "": 30,
    "core": 280,
    "prod": 230,
    "prod/testing": 190,
    "prod/testing/compat": 170,
    "prod/testing/drivers": 260,
    "prod/testing/loading": 180,
    "prod/testing/operations": 480,
    "scenarios": 360,
    "sim": 400,
    "tools": 260,
    "tools/demo.d": 350,
    "tools/lint": 620,
}
# For all tests of tools/test --quick together.
_QUICK_BUDGET = 450
_SLOWEST_SHOWN = 10


def _folder_of(label: str) -> str:
    package = label.removeprefix("//").split(":")[0] + "/"
    return max((folder for folder in _BUDGETS if package.startswith(folder + "/")),
               key=len, default="")


def _row(name: str, seconds: float, budget: int) -> str:
    return f"{seconds:7.0f} s of {budget:4} s  {name}{'  OVER BUDGET' if seconds > budget else ''}"


def time_lines(seconds: dict[str, float], quick: bool) -> list[str]:
    """Returns the lines for the given time of each target."""
    if not seconds:
        return []
    slowest = collections.Counter(seconds).most_common(_SLOWEST_SHOWN)
    lines = ["slowest targets:", *(f"{time:7.0f} s  {label}" for label, time in slowest),
             "time of the tests that ran, and its budget:"]
    folders: dict[str, float] = collections.defaultdict(float)
    for label, time in seconds.items():
        folders[_folder_of(label)] += time
    if not quick:
        lines += [_row(folder or "other folders", time, _BUDGETS[folder])
                  for folder, time in sorted(folders.items())]
    budget = _QUICK_BUDGET if quick else sum(_BUDGETS.values())
    return lines + [_row("total", sum(seconds.values()), budget)]
