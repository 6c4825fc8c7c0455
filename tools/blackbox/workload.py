"""The transactions that the clients run, whatever their driver.

A script is a generator that yields statements and receives their rows. It keeps what it wrote and
read in the facts of its attempt, for checks.py. It takes the values that it writes from the number
of the attempt, so no two attempts write the same value.
"""

import dataclasses
import functools
import random
import threading
from typing import Any, Callable

import aging
import shopping
from history import Attempt, Rows, Script
from prod.testing.launcher.nodes import Failure
from prod.testing.shop import model

ACCOUNTS = 10
OPENING_BALANCE = 100
KINDS = ("list", "transfer", "audit", "merge", *shopping.KINDS)
SETUP = (
    "CREATE CONSTRAINT FOR (l:List) REQUIRE l.key IS UNIQUE",
    "CREATE CONSTRAINT FOR (u:User) REQUIRE u.name IS UNIQUE",
    f"UNWIND range(0, {ACCOUNTS - 1}) AS id "
    f"CREATE (:Account {{id: id, balance: {OPENING_BALANCE}}})",
    *shopping.SETUP,
)

_WEIGHTS = {"list": 8, "transfer": 2, "audit": 1, "merge": 2, shopping.ORDER: 4,
            shopping.PAYMENT: 3, shopping.STOCKTAKING: 1}
_CHURN_WEIGHT = 4
_MAY_ONLY_READ = ("list", "audit", shopping.STOCKTAKING)
_SEVERAL_STATEMENTS = (shopping.ORDER, shopping.PAYMENT)
_STEPS_MAX = 4  # of a list transaction
# The window of lists in use moves on, so lists stay short however long the round is.
_LISTS_IN_USE = 8
_APPENDS_PER_LIST = 12
_MERGES_PER_NAME = 4
_AMOUNT_MAX = 60
_ORDERS_TO_PAY = 4  # the latest ones, so that payments compete with each other and with the order


@dataclasses.dataclass(frozen=True)
class Transaction:
    kind: str
    writes: bool
    script: Callable[[Attempt], Script]


def _only_row(attempt: Attempt, rows: Rows) -> list[Any]:
    if len(rows) != 1:
        raise Failure(f"a statement returned the rows {rows} instead of one row: {attempt}")
    return rows[0]


def _list_statement(steps: list[list[Any]]) -> tuple[str, dict[str, Any]]:
    """The statement returns one row, with a column for each read after a constant one."""
    clauses, parameters, columns = [], {}, ["done"]
    for i, (action, key, value) in enumerate(steps):
        parameters[f"key{i}"] = key
        kept = ", ".join(columns)
        if action == "append":
            parameters[f"value{i}"] = value
            clauses.append(f"MERGE (l:List {{key: $key{i}}}) "
                           f"SET l.items = coalesce(l.items, []) + $value{i} WITH {kept}")
        else:
            clauses.append(f"OPTIONAL MATCH (l:List {{key: $key{i}}}) "
                           f"WITH {kept}, coalesce(l.items, []) AS read{i}")
            columns.append(f"read{i}")
    return f"WITH true AS done {' '.join(clauses)} RETURN {', '.join(columns)}", parameters


def _use_lists(plan: list[tuple[str, int]], at_once: bool, attempt: Attempt) -> Script:
    steps: list[list[Any]] = [
        [action, key, attempt.number * _STEPS_MAX + i if action == "append" else None]
        for i, (action, key) in enumerate(plan)]
    attempt.facts["steps"] = steps
    for group in [steps] if at_once else [[step] for step in steps]:
        row = _only_row(attempt, (yield _list_statement(group)))
        for step, items in zip([step for step in group if step[0] == "r"], row[1:], strict=True):
            step[2] = items


def _transfer(order: dict[str, int], at_once: bool, attempt: Attempt) -> Script:
    """A relationship records each payment, so that the final balances can be recomputed."""
    attempt.facts.update(order)
    parameters = {**order, "attempt": attempt.number}
    match = "MATCH (a:Account {id: $payer}), (b:Account {id: $payee})"
    record = "CREATE (a)-[:PAID {attempt: $attempt, amount: $amount}]->(b)"
    if at_once:
        rows = yield (f"{match} WHERE a.balance >= $amount "
                      "SET a.balance = a.balance - $amount, b.balance = b.balance + $amount "
                      f"{record} RETURN count(*)", parameters)
        attempt.facts["paid"] = _only_row(attempt, rows)[0] > 0
        return
    payer, payee = _only_row(attempt, (yield f"{match} RETURN a.balance, b.balance", parameters))
    attempt.facts["paid"] = payer >= order["amount"]
    if attempt.facts["paid"]:
        update = "MATCH (a:Account {id: $id}) SET a.balance = $balance"
        yield update, {"id": order["payer"], "balance": payer - order["amount"]}
        yield update, {"id": order["payee"], "balance": payee + order["amount"]}
        yield f"{match} {record}", parameters


def _audit(at_once: bool, attempt: Attempt) -> Script:
    balances = []
    for low, high in [(0, ACCOUNTS)] if at_once else [(0, 3), (3, ACCOUNTS)]:
        rows = yield ("MATCH (a:Account) WHERE a.id >= $low AND a.id < $high "
                      "RETURN a.balance ORDER BY a.id", {"low": low, "high": high})
        balances += [balance for balance, in rows]
    attempt.facts["balances"] = balances


def _merge(name: int, attempt: Attempt) -> Script:
    attempt.facts["name"] = name
    rows = yield ("MERGE (u:User {name: $name}) ON CREATE SET u.creator = $attempt "
                  "RETURN u.creator", {"name": name, "attempt": attempt.number})
    attempt.facts["creator"] = _only_row(attempt, rows)[0]


def _read_everything(attempt: Attempt) -> Script:
    yield from _audit(True, attempt)
    attempt.facts["lists"] = yield "MATCH (l:List) RETURN l.key, l.items", {}
    attempt.facts["users"] = yield "MATCH (u:User) RETURN u.name, u.creator", {}
    attempt.facts["payments"] = yield (
        "MATCH (a)-[p:PAID]->(b) RETURN p.attempt, a.id, b.id, p.amount", {})
    yield from shopping.read_tables(attempt)


FINAL_READ = Transaction("final", False, _read_everything)


class Workload:
    """Chooses transactions for all clients. Thread-safe."""

    def __init__(self, seed: int, aged: bool = False) -> None:
        self._weights = {**_WEIGHTS, aging.CHURN: _CHURN_WEIGHT if aged else 0}
        self._random = random.Random(seed)
        self._appends = 0
        self._merges = 0
        self._orders = 0
        self._lock = threading.Lock()

    def choose(self, at_once: bool, may_write: bool) -> Transaction:
        """With `at_once`, the transaction is a single statement."""
        with self._lock:
            kinds = [kind for kind in self._weights if (may_write or kind in _MAY_ONLY_READ)
                     and not (at_once and kind in _SEVERAL_STATEMENTS)]
            kind, = self._random.choices(kinds, [self._weights[kind] for kind in kinds])
            if kind in shopping.KINDS:
                return self._visit_shop(kind, at_once)
            if kind == aging.CHURN:
                node = self._random.randrange(aging.NODES)
                return Transaction(kind, True, functools.partial(aging.churn, node))
            if kind == "list":
                plan = self._plan_lists(may_write)
                return Transaction(kind, any(action == "append" for action, _ in plan),
                                   functools.partial(_use_lists, plan, at_once))
            if kind == "transfer":
                payer, payee = self._random.sample(range(ACCOUNTS), 2)
                amount = self._random.randint(1, _AMOUNT_MAX)
                order = {"payer": payer, "payee": payee, "amount": amount}
                return Transaction(kind, True, functools.partial(_transfer, order, at_once))
            if kind == "audit":
                return Transaction(kind, False, functools.partial(_audit, at_once))
            self._merges += 1
            name = self._merges // _MERGES_PER_NAME
            return Transaction(kind, True, functools.partial(_merge, name))

    def _visit_shop(self, kind: str, at_once: bool) -> Transaction:
        if kind == shopping.ORDER:
            self._orders += 1
            basket = model.draw_basket(self._random)
            return Transaction(kind, True,
                               functools.partial(shopping.place, str(self._orders), basket))
        if kind == shopping.PAYMENT:
            order = self._orders - self._random.randrange(_ORDERS_TO_PAY)
            return Transaction(kind, True, functools.partial(shopping.pay, str(order)))
        product = self._random.randrange(model.POPULAR + model.SCARCE)
        return Transaction(kind, False, functools.partial(shopping.take_stock, product, at_once))

    def _plan_lists(self, may_write: bool) -> list[tuple[str, int]]:
        first = self._appends // _APPENDS_PER_LIST
        plan = [(self._random.choice(("append", "r")) if may_write else "r",
                 first + self._random.randrange(_LISTS_IN_USE))
                for _ in range(self._random.randint(1, _STEPS_MAX))]
        self._appends += sum(action == "append" for action, _ in plan)
        return plan
