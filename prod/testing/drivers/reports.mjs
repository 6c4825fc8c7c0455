// The clients of reports_test.py. Each URL is that of one node.
import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { connect, eventually, fails, run, urls, valueOf } from './application.mjs';

const nodes = urls.map((url) => connect(url));
const ACCOUNTS = 3000;
const TOTALS = `MATCH (a:Account)-[:AT]->(b:Branch)
                RETURN count(*) AS accounts, sum(a.balance) AS total`;
const RICHEST = 'MATCH (a:Account)-[:AT]->() RETURN a ORDER BY a.balance DESC LIMIT 3';
const ORDERS = 20000;
// Each with what its profile shows.
const NEWEST_ORDER = [
  ['MATCH (o:Order) RETURN o.number ORDER BY o.number DESC LIMIT 1', /descending/],
  [`MATCH (o:Order) RETURN min(o.number) + ${ORDERS - 1}`, /IndexScan/],
  ['MATCH ()-[:LAST]->(o) RETURN o.number', /RelationshipTypeScan/],
  [`CALL db.index.fulltext.queryNodes('notes', 'order') YIELD node RETURN node.number LIMIT 1`, /Call/],
  [`MATCH (o:Order) WITH o.note + o.number AS key, collect(o.number) AS numbers
    RETURN max(numbers[0]) + count(*) - ${ORDERS}`, /on disk/],
];
const some = (count) => BigInt(Math.floor(Math.random() * count));
const operators = (plan) => [plan.operatorType, ...plan.children.flatMap(operators)];
const isCached = ({ summary }) => operators(summary.profile).some((name) => name.includes('Cached'));

// A new node may need a moment before its shards can list changes.
const awaitCache = (driver) => eventually(async () => isCached(await driver.executeQuery(`PROFILE ${TOTALS}`)));

await run({
  async create() {
    await valueOf(nodes[0], 'CREATE CONSTRAINT FOR (a:Account) REQUIRE a.id IS UNIQUE');
    await valueOf(nodes[0], 'CREATE CONSTRAINT FOR (b:Branch) REQUIRE b.id IS UNIQUE');
    await valueOf(nodes[0], `UNWIND range(0, 99) AS id CREATE (b:Branch {id: id, accounts: 30}) WITH b
                             UNWIND range(0, 29) AS i CREATE (:Account {id: 30 * b.id + i, balance: 100})-[:AT]->(b)`);
  },

  // Every report sees whole transactions, and all that were acknowledged before it began.
  async besideWrites() {
    await Promise.all(nodes.map(awaitCache));
    const end = Date.now() + 4000;
    let cached = 0;
    const write = async (driver) => {
      while (Date.now() < end) {
        await driver.executeQuery(
          `MATCH (a:Account {id: $a})-[at:AT]->(old), (c:Account {id: $c}), (new:Branch {id: $b})
           SET a.balance = a.balance - 1 SET c.balance = c.balance + 1
           SET old.accounts = old.accounts - 1 SET new.accounts = new.accounts + 1
           DELETE at CREATE (a)-[:AT]->(new)`, { a: some(ACCOUNTS), b: some(100), c: some(ACCOUNTS) });
      }
    };
    const read = async (driver, i) => {
      for (let stamp = BigInt(Date.now()); Date.now() < end; ++stamp) {
        await nodes[(i + 1) % nodes.length].executeQuery(
          'MATCH (a:Account {id: $id}) SET a.stamp = $stamp', { id: BigInt(i), stamp });
        const result = await driver.executeQuery(
          `PROFILE MATCH (a:Account)-[:AT]->(b:Branch)
           WITH b, count(*) AS accounts, sum(a.balance) AS total,
                max(CASE a.id WHEN $id THEN a.stamp END) AS stamp
           RETURN sum(accounts), sum(total), max(abs(accounts - b.accounts)), max(stamp)`,
          { id: BigInt(i) }, { routing: 'READ' });
        assert.deepEqual([...result.records[0].values()], [3000n, 300000n, 0n, stamp]);
        cached += isCached(result) ? 1 : 0;
      }
    };
    await Promise.all([...nodes.map(write), ...nodes.map(read)]);
    assert.ok(cached > 0);
  },

  // The orders have consecutive numbers, and the last one alone has a relationship of the type LAST.
  async createOrders() {
    const session = nodes[0].session();
    for (const text of [
      'CREATE INDEX FOR (o:Order) ON (o.number)',
      'CREATE FULLTEXT INDEX notes FOR (o:Order) ON EACH [o.note]',
      `UNWIND range(1, ${ORDERS + 5000}) AS i CALL (i) { CREATE (:Order {number: i, note: 'an old order'}) } IN TRANSACTIONS`,
      'MATCH (o:Order) WHERE o.number <= 5000 CALL (o) { DELETE o } IN TRANSACTIONS',
      `MATCH (o:Order {number: ${ORDERS + 5000}}) SET o.note = 'order' CREATE (o)-[:LAST]->(o)`,
    ]) await session.run(text);
  },

  // Writers replace the oldest order by a new one, and readers find the newest in several ways.
  async besideOrders() {
    await Promise.all(nodes.map(awaitCache));
    const end = Date.now() + 4000;
    const write = async (session) => {
      do {
        await session.executeWrite(async (tx) => {
          await tx.run(`MATCH (o)-[last:LAST]->() DELETE last SET o.note = 'an old order'
                        CREATE (next:Order {number: o.number + 1, note: 'order'})-[:LAST]->(next)`);
          await tx.run('MATCH (o:Order) WITH o ORDER BY o.number LIMIT 1 DELETE o');
        });
      } while (Date.now() < end);
    };
    const compare = async (tx) => {
      const newest = new Set();
      for (const [text, shown] of NEWEST_ORDER) {
        const { records, summary } = await tx.run(`PROFILE ${text}`);
        assert.equal(records.length, 1, text);
        assert.match(inspect(summary.profile, { depth: null }), shown);
        newest.add(records[0].get(0));
      }
      assert.equal(newest.size, 1);
    };
    const read = async (session) => {
      do await session.executeRead(compare); while (Date.now() < end);
    };
    await Promise.all([write, read].flatMap((client) => nodes.map((driver) => client(driver.session()))));
  },

  // A transaction that writes after a report conflicts only with a change of what it has read.
  async readThenWrite() {
    await awaitCache(nodes[0]);
    for (const report of [TOTALS, RICHEST]) {
      for (const [other, conflicts] of [['CREATE (:Marker)', false], ['MATCH (a:Account {id: 5}) SET a.x = rand()', true]]) {
        const session = nodes[0].session();
        const transaction = session.beginTransaction();
        assert.ok(isCached(await transaction.run(`PROFILE ${report}`)), report);
        await valueOf(nodes[1], other);
        await transaction.run('CREATE (:Marker)');
        await (conflicts ? fails(transaction.commit(), 'TransientError.Transaction.Outdated') : transaction.commit());
        await session.close();
      }
    }
    const transaction = nodes[0].session().beginTransaction();
    await transaction.run('CREATE (:Account {id: -1})-[:AT]->(:Branch {id: -1})');
    assert.equal((await transaction.run(TOTALS)).records[0].get('accounts'), 3001n);
    await transaction.rollback();
  },
});
