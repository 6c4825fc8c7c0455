// The clients of serve_test.py: node serve.mjs CASE URL.
import assert from 'node:assert/strict';

import { neo4j } from '../../prod/testing/drivers/packages.mjs';

const [name, url] = process.argv.slice(2);
const driver = neo4j.driver(url, neo4j.auth.basic('any', 'thing'),
  { disableLosslessIntegers: true, maxTransactionRetryTime: 300_000 });
const value = async (text, parameters) =>
  (await driver.executeQuery(text, parameters)).records[0]?.get(0);

const cases = {
  async concurrent() {
    await value('CREATE CONSTRAINT IF NOT EXISTS FOR (n:Item) REQUIRE n.key IS UNIQUE');
    await Promise.all([...'abcdefgh'].map(async (client) => {
      for (let i = 0; i < 5; ++i) await value('MERGE (:Item {key: $key})', { key: client + i });
    }));
    assert.equal(await value('MATCH (n:Item) RETURN count(n)'), 40);
  },
  async large() {
    const text = 'x'.repeat(3 << 20);
    assert.equal(await value('RETURN $text', { text }), text);
    await value('UNWIND range(1, 15000) AS i CREATE (:Row {i: i})');
    assert.equal((await driver.executeQuery('MATCH (n:Row) RETURN n')).records.length, 15000);
    await assert.rejects(value('RETURN "\x1b[2J" +'), { code: 'Neo.ClientError.Statement.SyntaxError' });
  },
  // While a transaction is open, the database's clock is never ahead of the client's.
  async clock() {
    assert.ok(Math.abs(await value('RETURN timestamp()') - Date.now()) < 600_000);
    const tx = driver.session().beginTransaction();
    await tx.run('CREATE (:Open)');
    const [wall, virtual] = [performance.now(), await value('RETURN timestamp()')];
    await driver.session().run('UNWIND range(1, 200) AS i CALL { CREATE () } IN TRANSACTIONS OF 1 ROW');
    assert.ok(await value('RETURN timestamp()') - virtual <= performance.now() - wall + 150);
    await tx.commit();
  },
};

await cases[name]();
await driver.close();
