"""When two servers have given the same answer to a statement."""

import math
from typing import Any, Callable, TypedDict

# Lucene computes scores in single precision.
_SCORE_TOLERANCE = 1e-5


class Answer(TypedDict):
    rows: list[list[Any]]
    counters: dict[str, int]


Agreement = Callable[[Answer, Answer], bool]


def equal(one: Answer, other: Answer) -> bool:
    """The rows must have the same order, unless client/turns.mjs has replaced them by a digest."""
    return one == other


def same_ranking(one: Answer, other: Answer) -> bool:
    """The rows are ids with scores, the best first. Equal scores may have any order, so the ids
    that tie for the last place may differ."""
    def close(score: float, another: float) -> bool:
        return math.isclose(score, another, rel_tol=_SCORE_TOLERANCE)

    ours, theirs = ({key: score for key, score in answer["rows"]} for answer in (one, other))
    return (len(ours) == len(theirs) == len(one["rows"]) == len(other["rows"])
            and all(map(close, ours.values(), theirs.values()))
            and all(close(score, second.get(key, min(second.values())))
                    for first, second in ((ours, theirs), (theirs, ours))
                    for key, score in first.items()))


def same_length(one: Answer, other: Answer) -> bool:
    """For an approximate search, whose quality `recall` measures."""
    return len(one["rows"]) == len(other["rows"])


def anything(one: Answer, other: Answer) -> bool:
    return True


def recall(exact: list[Answer], approximate: list[Answer]) -> float:
    """Returns the share of the exact answers' ids that the approximate ones have."""
    found = [row[0] in {each[0] for each in other["rows"]}
             for one, other in zip(exact, approximate, strict=True) for row in one["rows"]]
    return sum(found) / len(found)
