// The clients of past_test.py. Each URL is that of one node.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, run, urls, valueOf } from './application.mjs';

const nodes = urls.map((url) => connect(url));
const TOTALS = 'MATCH (a:Account) RETURN sum(a.balance) AS total, sum(a.moves) AS moves';
const at = (moment) => ({ metadata: { 'graphdb.at': moment } });
const some = (count) => BigInt(Math.floor(Math.random() * count));

async function transfer(driver, times) {
  for (let i = 0; i < times; ++i) {
    await driver.executeQuery(
      `MATCH (a:Account {id: $a}), (b:Account {id: $b})
       SET a.balance = a.balance - 1, a.moves = a.moves + 1 SET b.balance = b.balance + 1`,
      { a: some(20), b: some(20) });
  }
}

await run({
  async besideWrites() {
    await valueOf(nodes[0], 'UNWIND range(0, 19) AS id CREATE (:Account {id: id, balance: 5, moves: 0})');
    const moments = [];
    for (let round = 0; round < 4; ++round) {
      await Promise.all(nodes.map((driver) => transfer(driver, 5)));
      await sleep(5);
      moments.push(new Date().toISOString());
      await sleep(5);
    }
    const read = async (driver) => {
      const session = driver.session();
      for (const [round, moment] of moments.entries()) {
        const expected = { total: 100n, moves: BigInt(5 * nodes.length * (round + 1)) };
        assert.deepEqual((await session.run(TOTALS, {}, at(moment))).records[0].toObject(), expected);
        const { records } = await session.executeRead((tx) => tx.run(TOTALS), at(moment));
        assert.deepEqual(records[0].toObject(), expected);
      }
      await assert.rejects(session.run('CREATE ()', {}, at(moments[0])), /past can only be read/);
      await assert.rejects(session.run(TOTALS, {}, at('yesterday')), /moment to read at/);
      await session.close();
    };
    await Promise.all(nodes.flatMap((driver) => [read(driver), transfer(driver, 20)]));
    await valueOf(nodes[0], 'MATCH (a:Account) DELETE a');
  },
});
