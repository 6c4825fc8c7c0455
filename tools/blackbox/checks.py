"""Judges a history that ends with the final read. Each check returns the anomalies it finds."""

import collections
from pathlib import Path
from typing import Any, Iterator

from history import COMMITTED, FAILED, UNKNOWN, Attempt
from prod.testing.launcher import nodes
from shopping import check_shop
from workload import ACCOUNTS, FINAL_READ, OPENING_BALANCE

_ANOMALIES_SHOWN_MAX = 10


def _edn(value: Any) -> str:
    if isinstance(value, list):
        return f"[{' '.join(map(_edn, value))}]"
    if isinstance(value, str):
        return f":{value}"
    return "nil" if value is None else str(value)


def _duplicates(values: list[Any]) -> list[Any]:
    return [value for value, count in collections.Counter(values).items() if count > 1]


def _list_history(attempts: list[Attempt], final: Attempt) -> str:
    """Returns Jepsen's EDN, in which the number of an attempt is its process.

    The final read becomes one transaction for each list, which keeps the checker's proofs short.
    """
    transactions = [(each.number, each, each.facts["steps"])
                    for each in attempts if each.kind == "list"]
    lists: dict[int, list[int]] = {key: [] for _, _, steps in transactions for _, key, _ in steps}
    lists.update(final.facts["lists"])
    transactions += [(len(attempts) + i, final, [["r", key, items]])
                     for i, (key, items) in enumerate(lists.items())]
    events = []
    for process, attempt, steps in transactions:
        asked = [[action, key, None if action == "r" else value] for action, key, value in steps]
        events.append((attempt.invoked, False, process, "invoke", asked))
        if attempt.outcome != UNKNOWN:
            events.append((attempt.completed, True, process, attempt.outcome, steps))
    return "".join(f"{{:process {process}, :type :{kind}, :f :txn, :value {_edn(steps)}}}\n"
                   for _, _, process, kind, steps in sorted(events))


def check_lists(attempts: list[Attempt], final: Attempt, simulator: Path,
                file: Path) -> Iterator[str]:
    """The simulator's checker decides whether the list transactions are strictly serializable."""
    for key in _duplicates([key for key, _ in final.facts["lists"]]):
        yield f"list {key} exists more than once"
    file.write_text(_list_history(attempts, final))
    verdict = nodes.attempt(simulator, "check", file, "--model", "append")
    if verdict.returncode != 0:
        yield f"{file}: {verdict.stdout}{verdict.stderr}".strip()


def check_bank(attempts: list[Attempt], final: Attempt) -> Iterator[str]:
    for attempt in attempts:
        # A transaction reads one state of the graph even if it does not commit.
        balances = attempt.facts.get("balances")
        if balances is not None and (len(balances) != ACCOUNTS or min(balances) < 0
                                     or sum(balances) != ACCOUNTS * OPENING_BALANCE):
            yield f"a read saw an impossible state of the accounts: {attempt}"
    paid = [number for number, _, _, _ in final.facts["payments"]]
    for number in _duplicates(paid):
        yield f"a transfer was applied more than once: {attempts[number]}"
    applied = set(paid)
    for attempt in attempts:
        if attempt.kind == "transfer" and attempt.outcome != UNKNOWN:
            expected = attempt.outcome == COMMITTED and attempt.facts["paid"]
            if expected and attempt.number not in applied:
                yield f"an acknowledged transfer is lost: {attempt}"
            if not expected and attempt.number in applied:
                yield f"a refused transfer was applied: {attempt}"
    balances = [OPENING_BALANCE] * ACCOUNTS
    for _, payer, payee, amount in final.facts["payments"]:
        balances[payer] -= amount
        balances[payee] += amount
    if balances != final.facts["balances"]:
        yield f"the balances are {final.facts['balances']}, but the payments add up to {balances}"


def check_merges(attempts: list[Attempt], final: Attempt) -> Iterator[str]:
    for name in _duplicates([name for name, _ in final.facts["users"]]):
        yield f"user {name} exists more than once"
    creators = dict(final.facts["users"])
    for name, number in creators.items():
        if attempts[number].outcome == FAILED or attempts[number].facts.get("name") != name:
            yield f"user {name} has a creator that cannot have created it: {attempts[number]}"
    for attempt in attempts:
        if attempt.kind == "merge" and attempt.outcome == COMMITTED:
            creator = creators.get(attempt.facts["name"])
            if attempt.facts["creator"] != creator:
                yield f"MERGE returned a user whose creator is {creator} in the end: {attempt}"


def check_history(attempts: list[Attempt], simulator: Path, folder: Path) -> None:
    """Raises Failure with the first anomalies."""
    final = attempts[-1]
    if final.kind != FINAL_READ.kind or final.outcome != COMMITTED:
        raise nodes.Failure(f"the final read has failed; the last attempt is {final}")
    anomalies = [*check_lists(attempts, final, simulator, folder / "lists.edn"),
                 *check_bank(attempts, final), *check_merges(attempts, final),
                 *check_shop(attempts, final)]
    if anomalies:
        raise nodes.Failure("\n".join([f"anomalies: {len(anomalies)}",
                                       *anomalies[:_ANOMALIES_SHOWN_MAX]]))
