// The shop, on GraphDB and on PostgreSQL. The statements and the baskets come from
// prod/testing/shop/model.py, which also judges the tables and the ledger that are returned.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection, DRIVER_RETRY as RETRY, statement as encoded } from './bolt.mjs';
import {
  forRounds, isTransient, load, rowsOf, takeTurns, threadClocksOf, timed, times,
} from './common.mjs';

const SERIALIZATION_FAILURE = '40001';
const DEADLOCK = '40P01';
const WARM_UP_SECONDS = 2;
const PAUSE_MS = 300;  // in which the last transactions of a turn end

// A database has `transact(client, work)`, which calls `work(run)` once for each attempt.
// `run(statement, parameters)` returns the rows as arrays.
class Graph {
  constructor(cluster, addresses) {
    this.cluster = cluster;
    this.pids = cluster.pids;
    this.pools = addresses.map(address => ({ address, idle: [] }));
  }

  once({ cypher }, parameters) {
    return this.cluster.inSession(0, session => rowsOf(session, cypher, parameters));
  }

  // The official driver would need more CPU time than the servers.
  async transact(client, work) {
    const { address, idle } = this.pools[client % this.pools.length];
    const connection = idle.pop() ?? await Connection.open(address);
    const run = async ({ cypher }, parameters) =>
      (await connection.run(encoded(cypher, parameters))).rows;
    try {
      return await connection.transact('write', () => work(run));
    } finally {
      if (connection.isOpen) idle.push(connection);
    }
  }

  isConflict(error) { return isTransient(error); }

  async ready() {
    const states = () => this.once({ cypher: 'SHOW CONSTRAINTS YIELD keyState' });
    while ((await states()).flat().includes('POPULATING')) await sleep(50);
  }
}

class Postgres {
  constructor({ addresses, pids }, clients) {
    this.pids = pids;
    this.prepared = new Map();
    this.pool = new (load('pg').Pool)({ connectionString: `postgres://bench@${addresses[0]}/postgres`,
                                        max: clients, idleTimeoutMillis: 0 });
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
}

// Each returns its effect, or null if it had nothing to do.
async function place(run, steps, order, receipt, { customer, items }) {
  if ((await run(steps.open, { order, customer, receipt })).length === 0) return null;
  const lines = [];
  let total = 0;
  for (const [product, quantity] of items) {
    for (const [price] of await run(steps.take, { order, product, quantity })) {
      lines.push([product, quantity]);
      total += price * quantity;
    }
  }
  await run(steps.close, { order, total });
  return { order, receipt, lines };
}

async function pay(run, steps, order, receipt) {
  const [claimed] = await run(steps.claim, { order });
  if (!claimed) return null;
  await run(steps.record, { order, amount: claimed[0], receipt });
  return { order, receipt };
}

class TurnIsOver extends Error {}

class Shop {
  constructor(database, model) {
    this.database = database;
    this.model = model;
    this.ledger = { placements: [], payments: [] };
    this.baskets = 0;
    this.receipts = 0;
    this.clients = [];
  }

  async setUp(archives) {
    for (const statement of this.model.setup) await this.database.once(statement);
    for (const count of archives) await this.database.once(this.model.archive, { count });
    await this.database.ready();
  }

  // A client that waits for a retry when the turn ends gives its order up, unless it is placed.
  async order(client, turn) {
    const order = randomUUID();
    const basket = this.model.baskets[this.baskets++ % this.model.baskets.length];
    const begin = performance.now();
    const placed = await this.database.transact(client, run => {
      if (turn.over) throw new TurnIsOver();
      ++turn.attempts;
      return place(run, this.model.steps, order, ++this.receipts, basket);
    });
    assert(placed, `the new order ${order} exists already`);
    this.ledger.placements.push(placed);
    ++turn.commits;
    const paid = await this.database.transact(client, run => {
      ++turn.attempts;
      return pay(run, this.model.steps, order, ++this.receipts);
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

  async turn(clients, seconds) {
    const turn = { over: false, attempts: 0, commits: 0, failed: 0, latencies: [] };
    const before = threadClocksOf(this.database.pids);
    const [ms] = await timed(() => {
      this.clients.push(...times(clients, client => this.serve(client, turn)));
      return sleep(seconds * 1000);
    });
    const used = [...threadClocksOf(this.database.pids)]
      .map(([thread, clock]) => clock - (before.get(thread) ?? 0));
    Object.assign(turn, { over: true, ms, cpu_ms: used.reduce((a, b) => a + b, 0),
                          busiest_ms: Math.max(...used) });
    await sleep(PAUSE_MS);
    return turn;
  }

  async finish() {
    await Promise.all(this.clients);
    const tables = {};
    for (const [name, statement] of Object.entries(this.model.tables)) {
      tables[name] = await this.database.once(statement);
    }
    return { tables, ledger: this.ledger };
  }
}

// Returns the results of the clusters, and then those of PostgreSQL if the job names it.
export async function shop(job, clusters) {
  const model = JSON.parse(readFileSync(job.model, 'utf8'));
  const databases = clusters.map((one, place) => new Graph(one, job.clusters[place].addresses));
  if (job.postgres) databases.push(new Postgres(job.postgres, job.clients));
  const shops = databases.map(database => new Shop(database, model));
  for (const one of shops) await one.setUp(job.archives);
  for (const one of shops) await one.turn(job.clients, WARM_UP_SECONDS);
  const turns = await takeTurns(shops, forRounds(job.rounds), one => one.turn(job.clients, job.seconds));
  const ends = await Promise.all(shops.map(one => one.finish()));
  return ends.map((end, place) => ({ ...end, turns: turns[place] }));
}
