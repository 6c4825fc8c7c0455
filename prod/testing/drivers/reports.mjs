// The clients of reports_test.py. Each URL is that of one node.
import assert from 'node:assert/strict';
import { connect, eventually, fails, run, urls, valueOf } from './application.mjs';

const nodes = urls.map((url) => connect(url));
const ACCOUNTS = 3000;
const TOTALS = `MATCH (a:Account)-[:AT]->(b:Branch)
                RETURN count(*) AS accounts, sum(a.balance) AS total`;
const RICHEST = 'MATCH (a:Account)-[:AT]->() RETURN a ORDER BY a.balance DESC LIMIT 3';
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
