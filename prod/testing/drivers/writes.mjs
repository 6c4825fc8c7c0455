// The clients of writes_test.py. Each URL is that of one node.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, eventually, fails, run, urls, valueOf } from './application.mjs';

const nodes = urls.map((url) => connect(url));
const on = (i) => nodes[i % nodes.length];
const one = (text, parameters) => valueOf(on(0), text, parameters);
const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));
// Sanitizers make a server about ten times slower, so a large commit would cause elections.
const sized = (count) => (process.env.GRAPHDB_SANITIZED ? count / 20 : count);
const together = (count, client) => Promise.all(times(count, client));

async function constrain(label) {
  await one(`CREATE CONSTRAINT IF NOT EXISTS FOR (n:${label}) REQUIRE n.key IS UNIQUE`);
  await eventually(async () => await one(
    "SHOW CONSTRAINTS YIELD keyState WHERE keyState <> 'ONLINE' RETURN count(*)") === 0n);
}

// All transactions run their statement before any commits. None is repeated.
async function commitOverlapping(count, text, parametersOf) {
  const sessions = times(count, (i) => on(i).session());
  const transactions = sessions.map((session) => session.beginTransaction());
  await together(count, (i) => transactions[i].run(text, parametersOf(i)));
  const outcomes = await Promise.allSettled(transactions.map((each) => each.commit()));
  await together(count, (i) => sessions[i].close());
  return outcomes.filter(({ status }) => status === 'rejected').map(({ reason }) => reason.message);
}

// Twelve clients each run ten managed transactions. Resolves to the number of the driver's retries.
async function retriesOf(work) {
  let attempts = 0;
  await together(12, async (client) => {
    const session = on(client).session();
    for (let i = 0; i < 10; ++i) {
      await session.executeWrite((transaction) => {
        ++attempts;
        return work(transaction, client, i);
      });
    }
    await session.close();
  });
  return attempts - 120;
}

await run({
  async keys() {
    await one('UNWIND range(1, 3000) AS key CREATE (:User {key: key})');
    await constrain('User');
    await fails(one('CREATE (:User {key: 7.0})'), 'ClientError.Schema.ConstraintValidationFailed');
    await together(8, async (client) => {
      for (let key = 2991n; key <= 3010n; ++key) {
        await valueOf(on(client), 'MERGE (u:User {key: $key}) SET u.n = coalesce(u.n, 0) + 1', { key });
      }
    });
    assert.deepEqual(await one('MATCH (u:User) RETURN [count(u), sum(u.n)]'), [3010n, 160n]);
    assert.ok(await one('MATCH (u:User) RETURN max(id(u))') < 2n ** 53n);
    await one('MATCH (a:User {key: 1}), (b:User {key: 2}) SET a.key = 2, b.key = 1, a.moved = true');
    assert.equal(await one('MATCH (u:User {key: 2}) RETURN u.moved'), true);
    await one('MATCH (u:User) WHERE u.key > 100 DELETE u');
    await one('CREATE (:User {key: 500})');
    assert.equal(await one('UNWIND range(1, 3010) AS k MATCH (u:User {key: k}) RETURN count(u)'), 101n);
  },

  async mergesWithoutAnIndex() {
    const merge = 'UNWIND range(0, 49) AS key CALL (key) { MERGE (n:Chunk {key: key}) RETURN n } RETURN count(n)';
    for (const rival of [70n, 45n]) {
      await one('MATCH (n:Chunk) DELETE n');
      await one('UNWIND [2, 40, 40, 49] AS key CREATE (:Chunk {key: key})');
      const transaction = on(1).session().beginTransaction();
      assert.equal((await transaction.run(merge)).records[0].get(0), 51n);
      await one('CREATE (:Chunk {key: $rival})', { rival });
      await (rival < 50n ? fails(transaction.commit(), 'TransientError.Transaction.Outdated') : transaction.commit());
      assert.equal(await one('MATCH (n:Chunk) RETURN count(n)'), rival < 50n ? 5n : 52n);
    }
  },

  async disjointWriters() {
    await constrain('Unique');
    await one('CREATE INDEX FOR (n:Indexed) ON (n.key)');
    for (const label of ['Unique', 'Indexed']) {
      const load = `UNWIND $keys AS key MERGE (:${label} {key: key})`;
      assert.deepEqual(
        await commitOverlapping(3, load, () => ({ keys: times(5000, () => randomUUID()) })), []);
      assert.equal((await commitOverlapping(2, load, () => ({ keys: ['same'] }))).length > 0, true);
    }
    await one("CREATE (:Unique {key: 'hub'})");
    for (const merge of ['MERGE (h)-[:R]->(:Unique {key: $key})',
                         'MERGE (l:Unique {key: $key}) MERGE (h)-[:R]->(l)']) {
      const text = `MATCH (h:Unique {key: 'hub'}) ${merge}`;
      assert.deepEqual(await commitOverlapping(8, text, () => ({ key: randomUUID() })), []);
    }
    const pair = "MATCH (h:Unique {key: 'hub'})-[:R]->(l) RETURN collect(l.key)";
    const leaves = await one(pair);
    assert.equal(leaves.length, 16);
    const link = "MATCH (h:Unique {key: 'hub'}), (l:Unique {key: $key}) MERGE (h)-[:S]->(l)";
    assert.deepEqual(await commitOverlapping(8, link, (i) => ({ key: leaves[i] })), []);
    assert.equal((await commitOverlapping(2, link, () => ({ key: leaves[9] }))).length > 0, true);
  },

  async largeBesideSmall() {
    await one('CREATE INDEX FOR (n:Item) ON (n.id)');
    const items = sized(10000);
    await one(`UNWIND range(0, ${items - 1}) AS id CALL (id) { CREATE (:Item {id: id, hits: 0}) }
               IN 4 CONCURRENT TRANSACTIONS OF 700 ROWS`);
    let [running, hits] = [true, 0n];
    const small = together(4, async (client) => {
      for (; running; ++hits) {
        const id = BigInt(Math.floor(Math.random() * items));
        await valueOf(on(client), 'MATCH (n:Item {id: $id}) SET n.hits = n.hits + 1', { id });
      }
    });
    await eventually(() => hits > 20n);
    await valueOf(on(1), 'MATCH (n:Item) SET n.flag = true');
    running = false;
    await small;
    assert.deepEqual(await one('MATCH (n:Item) RETURN [count(n.flag), sum(n.hits)]'),
      [BigInt(items), hits]);
  },

  // A few retries are allowed, because a client on a busy machine can pause and lose its turn.
  async managedTakeTurns() {
    await constrain('Stock');
    await one('UNWIND range(0, 3) AS key CREATE (:Stock {key: key, sold: 0})');
    const sell = 'MATCH (s:Stock {key: $key}) SET s.sold = s.sold + 1';
    const sold = () => one('MATCH (s:Stock) RETURN sum(s.sold)');
    const onOneNode = await retriesOf((tx) => tx.run(`${sell} RETURN s.sold`, { key: 0n }));
    assert.ok(onOneNode <= 6, `${onOneNode} retries`);
    const inAnyOrder = await retriesOf(async (tx, client, i) => {
      await tx.run('CREATE (s:Sale) RETURN elementId(s)');
      for (const key of [client % 3, (client + 1 + (i % 2)) % 3]) await tx.run(sell, { key: BigInt(key) });
    });
    assert.ok(inAnyOrder <= 6, `${inAnyOrder} retries`);
    assert.deepEqual([await sold(), await one('MATCH (s:Sale) RETURN count(s)')], [360n, 120n]);

    // No node has seen these statements, and no two clients share one.
    await one('CREATE (:Stock {key: 4, hits: 0})');
    const differing = await retriesOf((tx, client, i) => tx.run(
      `MATCH (s:Stock {key: 4}) SET s.hits = s.hits + 1 RETURN s.hits AS ${'abcdefghijkl'[client]}${'abcdefghij'[i]}_`));
    assert.ok(differing <= 6, `${differing} retries`);
    assert.equal(await one('MATCH (s:Stock {key: 4}) RETURN s.hits'), 120n);

    // One thread interleaves two transactions.
    const sessions = times(2, () => on(0).session());
    const [first, second] = sessions.map((session) => session.beginTransaction());
    for (const each of [first, second]) await each.run(`${sell} RETURN s.sold`, { key: 3n });
    await first.commit();
    await assert.rejects(second.commit(), /node \d+ \(:Stock\)/);
    await together(2, (i) => sessions[i].close());
    assert.equal(await sold(), 361n);
  },

  // The slow statement loses its first attempt to the counter, and then has the node reserved.
  async waitsAreShown() {
    await one('CREATE (:Counter {n: 0})');
    const increment = 'MATCH (c:Counter) SET c.n = c.n + 1';
    let running = true;
    const slow = valueOf(on(0), `MATCH (c:Counter) UNWIND range(1, ${sized(4000)}) AS a
                                 UNWIND range(1, 5000) AS b
                                 WITH c, sum(a + b) AS total SET c.total = total`)
      .finally(() => { running = false; });
    const timeouts = [];
    const counter = (async () => {
      while (running) {
        const session = on(1).session();
        await session.run(increment, {}, { timeout: 700 }).catch((e) => timeouts.push(e.message));
        await session.close();
      }
    })();
    // The listings overlap, because each waits 0.8 s for the node that is down.
    const listings = [];
    let shown;
    while (running && !shown) {
      listings.push(one(`SHOW TRANSACTIONS YIELD status, conflicts, waitingFor
                         WHERE status STARTS WITH 'Blocked' RETURN [status, conflicts, waitingFor]`)
        .then((row) => { shown ??= row; }));
      await sleep(100);
    }
    await Promise.all([slow, counter, ...listings]);
    assert.ok(shown, 'no listing showed a blocked statement');
    assert.match(shown[0], /^Blocked by: \[node\d-transaction-\d+\]$/);
    assert.ok(shown[1] >= 1n);
    assert.match(shown[2], /^node \d+ on shard \d+$/);
    for (const message of timeouts) assert.match(message, /conflict|waited for/);
  },

  // With txn.check_constraints: statement. Of the clients that race for a key, one gets it.
  async duplicatesFailTheirStatement() {
    await constrain('Member');
    const outcomes = await together(6, (client) => on(client).session().executeWrite((transaction) =>
      transaction.run('CREATE (:Member {key: 1})').catch((error) => {
        throw Object.assign(error, { ofStatement: true });
      })).then(() => null, (error) => error));
    const errors = outcomes.filter((error) => error !== null);
    assert.equal(errors.length, 5);
    for (const { ofStatement, code, message } of errors) {
      assert.ok(ofStatement, message);
      assert.equal(code, 'Neo.ClientError.Schema.ConstraintValidationFailed');
      assert.match(message, /^Node\(\d+\) already exists with label `Member` and property `key` = 1/);
    }
    assert.equal(await one('MATCH (m:Member) RETURN count(m)'), 1n);
  },
});
