// The shop of bench/compare_orders, on GraphDB and on PostgreSQL.
//
//   node orders_runner.mjs orders OPTIONS_AS_JSON
//
// The statements and the baskets come from prod/testing/shop/model.py, which also judges the tables
// and the ledger in the JSON that this program prints.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, Servers, isTransient, load, neo4j, takeTurns, times } from './bolt_cluster.mjs';

const options = JSON.parse(process.argv[3]);
const shop = JSON.parse(readFileSync(options.shop, 'utf8'));

// The defaults of neo4j-driver for a managed transaction.
const RETRY = { firstDelayMs: 1000, multiplier: 2, jitter: 0.2, totalMs: 30_000 };
const SERIALIZATION_FAILURE = '40001';
const DEADLOCK = '40P01';
const WARM_UP_SECONDS = 2;
const PAUSE_MS = 300;  // in which the last transactions of a turn end
const ARCHIVE_BATCH = 5000;

// A database has `transact(client, work)`, which calls `work(run)` once for each attempt.
// `run(statement, parameters)` returns the rows as arrays.
class Graph extends Cluster {
  static async rows(target, { cypher }, parameters = {}) {
    const typed = Object.entries(parameters).map(([name, value]) =>
      [name, typeof value === 'number' ? neo4j.int(value) : value]);
    const { records } = await target.run(cypher, Object.fromEntries(typed));
    return records.map(record => [...record.values()]);
  }

  once(statement, parameters) {
    return this.inSession(0, session => Graph.rows(session, statement, parameters));
  }

  transact(client, work) {
    return this.inSession(client, session => session.executeWrite(transaction =>
      work((statement, parameters) => Graph.rows(transaction, statement, parameters))));
  }

  isConflict(error) { return isTransient(error); }

  ready() { return this.awaitConstraints(); }
}

class Postgres extends Servers {
  constructor({ address, pids }) {
    super(pids);
    this.prepared = new Map();
    this.pool = new (load('pg').Pool)({ connectionString: `postgres://bench@${address}/postgres`,
                                        max: options.clients, idleTimeoutMillis: 0 });
  }

  // A statement with parameters has a name, so each connection prepares it once.
  async rows(target, { sql }, parameters) {
    if (!parameters) return (await target.query({ text: sql, rowMode: 'array' })).rows;
    if (!this.prepared.has(sql)) {
      const names = [...new Set(sql.match(/(?<=\$)\w+/g))];
      const text = sql.replace(/\$(\w+)/g, (_, name) => `$${names.indexOf(name) + 1}`);
      this.prepared.set(sql, { names, text, name: `statement${this.prepared.size}` });
    }
    const { names, text, name } = this.prepared.get(sql);
    const values = names.map(each => parameters[each]);
    return (await target.query({ name, text, values, rowMode: 'array' })).rows;
  }

  once(statement, parameters) { return this.rows(this.pool, statement, parameters); }

  async attempt(work) {
    const connection = await this.pool.connect();
    let open = true;
    try {
      await connection.query('BEGIN ISOLATION LEVEL SERIALIZABLE');
      const result = await work((...call) => this.rows(connection, ...call));
      open = false;
      await connection.query('COMMIT');
      return result;
    } finally {
      if (open) await connection.query('ROLLBACK');
      connection.release();
    }
  }

  async transact(client, work) {
    let firstFailure;
    for (let delay = RETRY.firstDelayMs; ; delay *= RETRY.multiplier) {
      try {
        return await this.attempt(work);
      } catch (error) {
        firstFailure ??= performance.now();
        if (!this.isConflict(error) || performance.now() - firstFailure > RETRY.totalMs) throw error;
      }
      await sleep(delay * (1 + RETRY.jitter * (2 * Math.random() - 1)));
    }
  }

  isConflict(error) { return [SERIALIZATION_FAILURE, DEADLOCK].includes(error.code); }

  ready() { return this.pool.query('VACUUM ANALYZE'); }

  close() { return this.pool.end(); }
}

// Each returns its effect, or null if it had nothing to do.
async function place(run, order, receipt, { customer, items }) {
  if ((await run(shop.steps.open, { order, customer, receipt })).length === 0) return null;
  const lines = [];
  let total = 0;
  for (const [product, quantity] of items) {
    for (const [price] of await run(shop.steps.take, { order, product, quantity })) {
      lines.push([product, quantity]);
      total += price * quantity;
    }
  }
  await run(shop.steps.close, { order, total });
  return { order, receipt, lines };
}

async function pay(run, order, receipt) {
  const [claimed] = await run(shop.steps.claim, { order });
  if (!claimed) return null;
  await run(shop.steps.record, { order, amount: claimed[0], receipt });
  return { order, receipt };
}

class TurnIsOver extends Error {}

class Shop {
  constructor(database) {
    this.database = database;
    this.ledger = { placements: [], payments: [] };
    this.baskets = 0;
    this.receipts = 0;
    this.clients = [];
  }

  async setUp() {
    for (const statement of shop.setup) await this.database.once(statement);
    for (let count = 0; count < options.archived; count += ARCHIVE_BATCH) {
      await this.database.once(shop.archive, { count: ARCHIVE_BATCH });
    }
    await this.database.ready();
  }

  // A client that waits for a retry when the turn ends gives its order up, unless it is placed.
  async order(client, turn) {
    const order = randomUUID();
    const basket = shop.baskets[this.baskets++ % shop.baskets.length];
    const begin = performance.now();
    const placed = await this.database.transact(client, run => {
      if (turn.over) throw new TurnIsOver();
      ++turn.attempts;
      return place(run, order, ++this.receipts, basket);
    });
    assert(placed, `the new order ${order} exists already`);
    this.ledger.placements.push(placed);
    ++turn.commits;
    const paid = await this.database.transact(client, run => {
      ++turn.attempts;
      return pay(run, order, ++this.receipts);
    });
    assert(paid, `the acknowledged order ${order} is missing or paid already`);
    this.ledger.payments.push(paid);
    ++turn.commits;
    if (!turn.over) turn.latencies.push(performance.now() - begin);
  }

  async serve(client, turn) {
    while (!turn.over) {
      await this.order(client, turn).catch(error => {
        if (this.database.isConflict(error)) ++turn.failed;
        else if (!(error instanceof TurnIsOver)) throw error;
      });
    }
  }

  async turn(seconds) {
    const turn = { over: false, attempts: 0, commits: 0, failed: 0, latencies: [] };
    const used = await this.database.measure(async () => {
      this.clients.push(...times(options.clients, client => this.serve(client, turn)));
      await sleep(seconds * 1000);
      turn.over = true;
    });
    await sleep(PAUSE_MS);
    return Object.assign(turn, used);
  }

  async finish() {
    await Promise.all(this.clients);
    const tables = {};
    for (const [name, statement] of Object.entries(shop.tables)) {
      tables[name] = await this.database.once(statement);
    }
    await this.database.close();
    return { tables, ledger: this.ledger };
  }
}

const shops = [new Graph(options.clusters[0]), new Postgres(options.postgres)]
  .map(database => new Shop(database));
for (const one of shops) await one.setUp();
for (const one of shops) await one.turn(WARM_UP_SECONDS);
const turns = await takeTurns(shops, round => round < options.rounds,
                              one => one.turn(options.seconds));
const ends = await Promise.all(shops.map(one => one.finish()));
console.log(JSON.stringify(ends.map((end, place) => ({ ...end, turns: turns[place] }))));
