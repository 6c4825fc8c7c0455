"""All suites by name, in the order of docs/performance.md."""

from bench.suites import (aged, answers, drivers, graph, gray, live_migration, migration,
                          neo4j_move, neo4j_speed, operations, orders, points, queries, schema,
                          search, shop, statements, writes)

SUITES = {suite.name: suite for suite in (
    neo4j_speed.NEO4J,
    points.ETCD, points.CPU, points.LOOPS, writes.KEYED, writes.CONTENTION, shop.SHOP,
    orders.ORDERS, graph.GRAPH, queries.QUERIES, queries.CACHE, queries.LARGE,
    statements.SMALL_WORK, statements.SPILL, search.SEARCH, drivers.BOLT, drivers.OVERLOAD,
    migration.MIGRATION, live_migration.LIVE_MIGRATION, neo4j_move.NEO4J_MOVE, operations.REPAIR,
    operations.BACKUP, operations.SCRUB, aged.AGED, schema.SCHEMA, gray.GRAY, answers.ANSWERS,
    drivers.SIMULATED)}
