"""The shop of prod/testing/shop as scripts for the clients, and the check of their history."""

from typing import Any, Iterator

from history import COMMITTED, FAILED, Attempt, Script
from prod.testing.shop import model

ORDER, PAYMENT, STOCKTAKING = KINDS = ("order", "payment", "stocktaking")
SETUP = tuple(statement.cypher for statement in model.SETUP)

_STEPS = {name: statement.cypher for name, statement in model.STEPS.items()}


def place(order: str, basket: dict[str, Any], attempt: Attempt) -> Script:
    attempt.facts.update(order=order, wrote=False, lines=[])
    if not (yield _STEPS["open"], {"order": order, "customer": basket["customer"],
                                   "receipt": attempt.number}):
        return
    attempt.facts["wrote"] = True
    total = 0
    for product, quantity in basket["items"]:
        rows = yield _STEPS["take"], {"order": order, "product": product, "quantity": quantity}
        for price, in rows:
            attempt.facts["lines"].append([product, quantity])
            total += price * quantity
    yield _STEPS["close"], {"order": order, "total": total}


def pay(order: str, attempt: Attempt) -> Script:
    attempt.facts.update(order=order, wrote=False)
    for total, in (yield _STEPS["claim"], {"order": order}):
        attempt.facts["wrote"] = True
        yield _STEPS["record"], {"order": order, "amount": total, "receipt": attempt.number}


def take_stock(product: int, at_once: bool, attempt: Attempt) -> Script:
    match = "MATCH (p:Product {id: $product})"
    sales = f"{match} OPTIONAL MATCH (p)<-[l:INCLUDES]-() RETURN"
    parameters = {"product": product}
    if at_once:
        [[stock, sold]] = yield f"{sales} p.stock, sum(l.quantity)", parameters
    else:
        [[stock]] = yield f"{match} RETURN p.stock", parameters
        [[sold]] = yield f"{sales} sum(l.quantity)", parameters
    attempt.facts["stock"] = [product, stock, sold]


def read_tables(attempt: Attempt) -> Script:
    attempt.facts["shop"] = {}
    for name, statement in model.TABLES.items():
        attempt.facts["shop"][name] = yield statement.cypher, {}


def _ledger(attempts: list[Attempt]) -> model.Ledger:
    def effects(kind: str) -> list[model.Effect]:
        return [model.Effect(each.facts["order"], each.number, each.outcome == COMMITTED,
                             each.facts.get("lines", []))
                for each in attempts
                if each.kind == kind and each.outcome != FAILED and each.facts["wrote"]]

    committed = [each for each in attempts if each.outcome == COMMITTED]
    placed_at: dict[str, float] = {}
    for each in committed:
        if each.kind == ORDER:
            placed_at.setdefault(each.facts["order"], each.completed)
    # A payment that began before its order was acknowledged may rightly have found nothing.
    settled = {each.facts["order"] for each in committed if each.kind == PAYMENT
               and placed_at.get(each.facts["order"], each.invoked) < each.invoked}
    return model.Ledger(effects(ORDER), effects(PAYMENT), {*placed_at}, settled)


def check_shop(attempts: list[Attempt], final: Attempt) -> Iterator[str]:
    for attempt in attempts:
        # A transaction reads one state of the graph even if it does not commit.
        if "stock" in attempt.facts:
            for anomaly in model.check_product(*attempt.facts["stock"]):
                yield f"a read saw that {anomaly}: {attempt}"
    yield from model.check(final.facts["shop"], _ledger(attempts))
