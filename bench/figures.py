"""Figures: their statistics, their required and target values, and their tables."""

import dataclasses
import math
import statistics
from typing import Callable, Iterable, NamedTuple, Sequence, TypeVar

Side = TypeVar("Side")
Sample = TypeVar("Sample")


class Bar(NamedTuple):
    required: float | None = None
    target: float | None = None
    at_least: bool = False  # Otherwise the limits are upper ones.


@dataclasses.dataclass
class Figure:
    """One row of a table. The limits apply to `value`, which is infinite if the work failed."""
    title: str
    value: float
    required: float | None = None
    target: float | None = None
    at_least: bool = False
    cells: dict[str, str] = dataclasses.field(default_factory=dict)  # by column
    is_detail: bool = False

    def missed(self) -> bool:
        if self.required is None:
            return False
        if self.at_least:
            return not self.required <= self.value < math.inf
        return not self.value <= self.required

    def also(self, cells: dict[str, str]) -> "Figure":
        return dataclasses.replace(self, cells=self.cells | cells)

    def detail(self) -> "Figure":
        """A detail is printed, but the manual shows it only if it misses its requirement."""
        return dataclasses.replace(self, is_detail=True)


def text(value: float, unit: str = "") -> str:
    if not math.isfinite(value):
        return "failed"
    if unit == "ms" and not 1 <= value < 1000:
        value, unit = (value * 1000, "µs") if value < 1 else (value / 1000, "s")
    decimals = 0 if isinstance(value, int) or value >= 100 else 1 if value >= 10 else 2
    return f"{value:,.{decimals}f}{unit if unit.startswith('/') else ' ' + unit}".rstrip()


def _divide(ours: float, theirs: float) -> float:
    """A comparison with a baseline that did no work has failed."""
    return ours / theirs if 0 < theirs < math.inf else math.inf


def amount(title: str, value: float, unit: str = "", bar: Bar = Bar()) -> Figure:
    return Figure(title, value, *bar, cells={"Measured": text(value, unit)})


def ratio(title: str, value: float, bar: Bar = Bar()) -> Figure:
    return Figure(title, value, *bar, cells={"Ratio": text(value)})


def compare(title: str, ours: float, theirs: float, unit: str, bar: Bar = Bar()) -> Figure:
    return ratio(title, _divide(ours, theirs), bar).also(
        {"Measured": text(ours, unit), "Baseline": text(theirs, unit)})


def medians(title: str, ours: Iterable[float], theirs: Iterable[float], unit: str,
            bar: Bar = Bar()) -> Figure:
    return compare(title, statistics.median(ours), statistics.median(theirs), unit, bar)


def median_ratio(ours: Iterable[float], theirs: Iterable[float]) -> float:
    """Returns the median of the ratios within each round, or infinity if a turn failed."""
    ratios = [_divide(one, other) for one, other in zip(ours, theirs, strict=True)]
    return math.inf if math.inf in ratios else statistics.median(ratios)


def paired(title: str, ours: Sequence[float], theirs: Sequence[float], unit: str,
           bar: Bar = Bar()) -> Figure:
    """Shows the median of each side, and the median of the ratios within each round."""
    return ratio(title, median_ratio(ours, theirs), bar).also(
        {"Measured": text(statistics.median(ours), unit),
         "Baseline": text(statistics.median(theirs), unit)})


def summary(title: str, ratios: Sequence[float], mean: Bar = Bar(),
            worst: Bar = Bar()) -> list[Figure]:
    return [ratio(f"{title}, geometric mean", statistics.geometric_mean(ratios), mean),
            ratio(f"{title}, worst", max(ratios), worst)]


def quantile(values: Iterable[float], share: float) -> float:
    ordered = sorted(values)
    return ordered[int(len(ordered) * share)] if ordered else math.inf


def standard_error(ratios: Sequence[float]) -> dict[str, str]:
    """Returns a cell for the mean of independent ratios."""
    if len(ratios) < 2:
        return {}
    return {"Standard error": f"{statistics.stdev(ratios) / math.sqrt(len(ratios)):.3f}"}


def take_turns(sides: Sequence[Side], rounds: int,
               turn: Callable[[Side], Sample]) -> list[list[Sample]]:
    """Returns the samples of each side. Every other round has the opposite order, so that a drift
    in the machine's speed favors no side."""
    samples: list[list[Sample]] = [[] for _ in sides]
    for number in range(rounds):
        for place in sorted(range(len(sides)), reverse=number % 2 == 1):
            samples[place].append(turn(sides[place]))
    return samples


def markdown(titles: list[str], rows: list[list[str]]) -> str:
    """Returns a table whose first column is aligned left, and the others right."""
    head, *body = (f"| {' | '.join(row)} |\n" for row in [titles, *rows])
    return f"{head}|---|{'--:|' * (len(titles) - 1)}\n{''.join(body)}"


def print_markdown(titles: list[str], rows: list[list[str]]) -> None:
    print(markdown(titles, rows), flush=True)


def table(figures: list[Figure], judged: bool = False) -> str:
    """Returns a table with the columns that some figure fills."""
    rows = [dict(figure.cells) or {"Measured": text(figure.value)} for figure in figures]
    for figure, row in zip(figures, rows):
        if judged and figure.required is not None:
            row["Required"] = f"{figure.required:g}{' (missed)' if figure.missed() else ''}"
        if judged and figure.target is not None:
            row["Target"] = f"{figure.target:g}"
    places = {"Measured": -3, "Baseline": -2, "Ratio": -1, "Required": 1, "Target": 2}
    columns = sorted(dict.fromkeys(column for row in rows for column in row),
                     key=lambda column: places.get(column, 0))
    return markdown(["Figure", *columns],
                    [[figure.title, *(row.get(column, "") for column in columns)]
                     for figure, row in zip(figures, rows)])


def report(figures: list[Figure], judged: bool = True) -> bool:
    """Prints the figures, and returns whether all requirements are met."""
    if figures:
        print(table(figures, judged), flush=True)
    return not (judged and any(figure.missed() for figure in figures))
