"""A shop: its catalogue, its statements in Cypher and SQL, and its invariants.

`bench/run shop` and the black-box campaign run it. It has two transactions:

    place   open, then take for each item, then close     An item that is sold out is left out.
    pay     claim, then record

Each ends without an effect if its first statement returns no row, so it is safe to repeat. Every
attempt stores a receipt, which is a number of its own. The invariants can therefore tell which
attempt has taken effect. No constraint enforces one payment or one outbox entry for an order.
"""

import collections
import dataclasses
import random
from typing import Any, Iterator

Rows = list[list[Any]]

CUSTOMERS = 1000
PRODUCTS = 1000
POPULAR = 5  # the first products
SCARCE = 10  # the next ones, which sell out
_POPULAR_SHARE = 0.25  # of the items
_SCARCE_SHARE = 0.05
_SCARCE_STOCK = 4
_AMPLE_STOCK = 1_000_000_000
_ITEMS_MAX = 3
_QUANTITY_MAX = 3


@dataclasses.dataclass(frozen=True)
class Statement:
    """Both forms have parameters by name."""

    cypher: str
    sql: str


_STOCK = (f"CASE WHEN id >= {POPULAR} AND id < {POPULAR + SCARCE} "
          f"THEN {_SCARCE_STOCK} ELSE {_AMPLE_STOCK} END")

SETUP = (
    Statement("CREATE CONSTRAINT FOR (c:Customer) REQUIRE c.id IS UNIQUE",
              "CREATE TABLE customers (id int PRIMARY KEY)"),
    Statement("CREATE CONSTRAINT FOR (p:Product) REQUIRE p.id IS UNIQUE",
              "CREATE TABLE products (id int PRIMARY KEY, price int, stock int) "
              "WITH (fillfactor = 50)"),
    Statement("CREATE CONSTRAINT FOR (o:Order) REQUIRE o.id IS UNIQUE",
              "CREATE TABLE orders (id text COLLATE \"C\" PRIMARY KEY, customer int, state text, "
              "total int, receipt int) WITH (fillfactor = 70);"
              "CREATE TABLE lines (order_id text COLLATE \"C\", product int, quantity int, "
              "PRIMARY KEY (order_id, product));"
              "CREATE TABLE payments (order_id text, amount int, receipt int);"
              "CREATE TABLE outbox (order_id text, total int)"),
    Statement(f"UNWIND range(0, {CUSTOMERS - 1}) AS id CREATE (:Customer {{id: id}})",
              f"INSERT INTO customers SELECT generate_series(0, {CUSTOMERS - 1})"),
    Statement(f"UNWIND range(0, {PRODUCTS - 1}) AS id "
              f"CREATE (:Product {{id: id, price: 100 + id, stock: {_STOCK}}})",
              f"INSERT INTO products SELECT id, 100 + id, {_STOCK} "
              f"FROM generate_series(0, {PRODUCTS - 1}) AS id"),
)

# Adds orders of the past, which the invariants ignore.
ARCHIVE = Statement(
    "UNWIND range(1, $count) AS i CREATE (:Order {id: randomUUID(), state: 'archived'})",
    "INSERT INTO orders (id, state) SELECT gen_random_uuid(), 'archived' "
    "FROM generate_series(1, $count)")

STEPS = {
    "open": Statement(
        "MATCH (c:Customer {id: $customer}) WHERE NOT EXISTS { (:Order {id: $order}) } "
        "CREATE (c)-[:PLACED]->(:Order {id: $order, state: 'open', receipt: $receipt}) RETURN 1",
        "INSERT INTO orders (id, customer, state, receipt) SELECT $order, id, 'open', $receipt "
        "FROM customers WHERE id = $customer ON CONFLICT DO NOTHING RETURNING 1"),
    "take": Statement(
        "MATCH (o:Order {id: $order}), (p:Product {id: $product}) WHERE p.stock >= $quantity "
        "SET p.stock = p.stock - $quantity CREATE (o)-[:INCLUDES {quantity: $quantity}]->(p) "
        "RETURN p.price",
        "WITH taken AS (UPDATE products SET stock = stock - $quantity "
        "WHERE id = $product AND stock >= $quantity RETURNING id, price), "
        "line AS (INSERT INTO lines SELECT $order, id, $quantity FROM taken) "
        "SELECT price FROM taken"),
    "close": Statement(
        "MATCH (o:Order {id: $order}) SET o.total = $total "
        "CREATE (:Outbox {orderId: $order, total: $total})",
        "WITH closed AS (UPDATE orders SET total = $total WHERE id = $order RETURNING id, total) "
        "INSERT INTO outbox SELECT id, total FROM closed"),
    "claim": Statement(
        "MATCH (o:Order {id: $order}) WHERE o.state = 'open' SET o.state = 'paid' RETURN o.total",
        "UPDATE orders SET state = 'paid' WHERE id = $order AND state = 'open' RETURNING total"),
    "record": Statement(
        "CREATE (:Payment {orderId: $order, amount: $amount, receipt: $receipt})",
        "INSERT INTO payments VALUES ($order, $amount, $receipt)"),
}

# What `check` needs to know of the database.
TABLES = {
    "products": Statement("MATCH (p:Product) RETURN p.id, p.stock",
                          "SELECT id, stock FROM products"),
    "orders": Statement(
        "MATCH (o:Order) WHERE o.state <> 'archived' RETURN o.id, o.state, o.total, o.receipt",
        "SELECT id, state, total, receipt FROM orders WHERE state <> 'archived'"),
    "lines": Statement("MATCH (o:Order)-[l:INCLUDES]->(p:Product) RETURN o.id, p.id, l.quantity",
                       "SELECT order_id, product, quantity FROM lines"),
    "payments": Statement("MATCH (p:Payment) RETURN p.orderId, p.amount, p.receipt",
                          "SELECT order_id, amount, receipt FROM payments"),
    "outbox": Statement("MATCH (e:Outbox) RETURN e.orderId, e.total",
                        "SELECT order_id, total FROM outbox"),
}


def opening_stock(product: int) -> int:
    return _SCARCE_STOCK if POPULAR <= product < POPULAR + SCARCE else _AMPLE_STOCK


def price(product: int) -> int:
    return 100 + product


def draw_basket(chance: random.Random) -> dict[str, Any]:
    """The items are pairs of a product and a quantity. Their order rules out deadlocks."""
    groups = chance.choices(
        (range(POPULAR), range(POPULAR, POPULAR + SCARCE), range(POPULAR + SCARCE, PRODUCTS)),
        (_POPULAR_SHARE, _SCARCE_SHARE, 1 - _POPULAR_SHARE - _SCARCE_SHARE),
        k=chance.randint(1, _ITEMS_MAX))
    products = sorted({chance.choice(group) for group in groups})
    return {"customer": chance.randrange(CUSTOMERS),
            "items": [[product, chance.randint(1, _QUANTITY_MAX)] for product in products]}


@dataclasses.dataclass
class Effect:
    """An attempt that has written, and that has committed or may have."""

    order: str
    receipt: int
    acknowledged: bool  # otherwise its outcome is unknown
    lines: Rows = dataclasses.field(default_factory=list)  # the items that a placement has taken


@dataclasses.dataclass
class Ledger:
    """What the clients know."""

    placements: list[Effect]
    payments: list[Effect]
    present: set[str]  # further orders that must exist
    settled: set[str]  # further orders that must be paid


def _by_order(rows: Rows) -> dict[str, Rows]:
    groups = collections.defaultdict(list)
    for order, *rest in rows:
        groups[order].append(rest)
    return dict(groups)


def check_product(product: int, stock: int, sold: int) -> Iterator[str]:
    if stock < 0:
        yield f"the stock of product {product} is negative: {stock}"
    if stock + sold != opening_stock(product):
        yield (f"the stock of product {product} is not conserved: {stock} are left and {sold} "
               f"are sold, of {opening_stock(product)}")


def _check_stock(tables: dict[str, Rows]) -> Iterator[str]:
    if sorted(product for product, _ in tables["products"]) != list(range(PRODUCTS)):
        yield "the catalogue has lost or gained a product"
    sold: collections.Counter[int] = collections.Counter()
    for _, product, quantity in tables["lines"]:
        sold[product] += quantity
    for product, stock in tables["products"]:
        yield from check_product(product, stock, sold[product])


def _check_orders(tables: dict[str, Rows]) -> Iterator[str]:
    orders, lines, payments, outbox = (
        _by_order(tables[name]) for name in ("orders", "lines", "payments", "outbox"))
    for order in sorted({*lines, *payments, *outbox} - {*orders}):
        yield f"order {order} does not exist, but has a line, a payment or an outbox entry"
    for order, [(state, total, _), *copies] in orders.items():
        if copies:
            yield f"order {order} exists more than once"
        worth = sum(price(product) * quantity for product, quantity in lines.get(order, []))
        if total != worth:
            yield f"order {order} has the total {total}, but its lines add up to {worth}"
        amounts = [amount for amount, _ in payments.get(order, [])]
        if amounts != ([total] if state == "paid" else []):
            yield f"order {order} of {total} is {state}, but has the payments {amounts}"
        if outbox.get(order) != [[total]]:
            yield f"order {order} of {total} has the outbox entries {outbox.get(order, [])}"


def _check_effects(what: str, effects: list[Effect], rows: Rows) -> Iterator[str]:
    stored = {(row[0], row[-1]) for row in rows}
    for effect in effects:
        if effect.acknowledged and (effect.order, effect.receipt) not in stored:
            yield f"an acknowledged {what} is lost: {effect}"
    for order, receipt in sorted(stored - {(each.order, each.receipt) for each in effects}):
        yield f"a refused {what} was applied: order {order}, receipt {receipt}"


def _check_ledger(tables: dict[str, Rows], ledger: Ledger) -> Iterator[str]:
    yield from _check_effects("order", ledger.placements, tables["orders"])
    yield from _check_effects("payment", ledger.payments, tables["payments"])
    receipts = {order: receipt for order, _, _, receipt in tables["orders"]}
    lines = _by_order(tables["lines"])
    for effect in ledger.placements:
        stored = sorted(lines.get(effect.order, []))
        if receipts.get(effect.order) == effect.receipt and stored != effect.lines:
            yield f"an order has the lines {stored}, which its client did not write: {effect}"
    for order in sorted(ledger.present - {*receipts}):
        yield f"a client found order {order}, but it does not exist"
    paid = {order for order, state, _, _ in tables["orders"] if state == "paid"}
    for order in sorted(ledger.settled - paid):
        yield f"a client found order {order} paid, but it is not"


def check(tables: dict[str, Rows], ledger: Ledger) -> Iterator[str]:
    """Yields the anomalies. `tables` has the rows of TABLES, read after the last write."""
    yield from _check_stock(tables)
    yield from _check_orders(tables)
    yield from _check_ledger(tables, ledger)
