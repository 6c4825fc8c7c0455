"""All suites by name."""

from bench.suites import (aged, answers, drivers, graph, gray, live_migration, migration,
                          neo4j_move, neo4j_speed, operations, orders, points, queries, schema,
                          search, shop, statements, writes)

# The tables of docs/performance.md, in its order.
PUBLISHED = {suite.name: suite for suite in (
    neo4j_speed.NEO4J, points.ETCD, points.LOOPS, writes.KEYED, shop.SHOP, graph.GRAPH,
    queries.QUERIES, search.SEARCH, migration.MIGRATION, live_migration.LIVE_MIGRATION,
    neo4j_move.NEO4J_MOVE, operations.REPAIR, gray.GRAY, operations.BACKUP, drivers.SIMULATED)}
SUITES = PUBLISHED | {suite.name: suite for suite in (
    points.CPU, writes.CONTENTION, orders.ORDERS, queries.CACHE, queries.LARGE,
    statements.SMALL_WORK, statements.SPILL, drivers.BOLT, drivers.OVERLOAD, operations.SCRUB,
    aged.AGED, schema.SCHEMA, answers.ANSWERS)}
