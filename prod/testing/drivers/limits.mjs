// limits.mjs CASE URL...: what libraries send in one statement or transaction.
import assert from 'node:assert/strict';
import { neo4j } from './packages.mjs';

const [name, ...urls] = process.argv.slice(2);
const drivers = urls.map((url) => neo4j.driver(url, undefined, { disableLosslessIntegers: true }));

async function run(driver, text, parameters) {
  const session = driver.session();
  try {
    return (await session.run(text, parameters)).records;
  } finally {
    await session.close();
  }
}

const cases = {
  // The message has 11 MB, and so has the result.
  async embeddings() {
    const rows = Array.from({ length: 800 }, (_, id) => (
      { id, vector: Array.from({ length: 1536 }, (__, i) => id + i / 2048) }));
    for (const driver of drivers) {
      const records = await run(driver,
        'UNWIND $rows AS row CREATE (c:Chunk) SET c = row RETURN c.id, c.vector', { rows });
      assert.equal(records.length, rows.length);
      for (const record of records) assert.deepEqual(record.get(1), rows[record.get(0)].vector);
    }
    const [stored] = await run(drivers[0], 'MATCH (c:Chunk {id: 799}) RETURN collect(c.vector)');
    assert.deepEqual(stored.get(0), drivers.map(() => rows[799].vector));
  },

  // Two of these messages fit into the budget at most.
  async crowded() {
    const text = 'x'.repeat(10 << 20);
    const size = () => run(drivers[0], 'RETURN size($text)', { text });
    for (const outcome of await Promise.allSettled(Array.from({ length: 8 }, size))) {
      if (outcome.reason) {
        assert.equal(outcome.reason.code, 'Neo.TransientError.General.MemoryPoolOutOfMemoryError');
      } else {
        assert.equal(outcome.value[0].get(0), text.length);
      }
    }
    assert.equal((await size())[0].get(0), text.length);
    await assert.rejects(run(drivers[0], 'RETURN size($text)', { text: text.repeat(4) }),
      { code: 'Neo.ClientError.General.LimitExceeded', message: /query\.memory_budget/ });
  },

  async indexes() {
    for (let i = 0; i < 300; ++i) await run(drivers[0], `CREATE INDEX FOR (n:L${i}) ON (n.id)`);
    await run(drivers[0], 'CREATE CONSTRAINT one FOR (n:L7) REQUIRE n.name IS UNIQUE');
    await run(drivers[0], 'CREATE (:L7:L299 {id: 1, name: "a"})');
    await assert.rejects(run(drivers[0], 'CREATE (:L7 {name: "a"})'),
      { code: 'Neo.ClientError.Schema.ConstraintValidationFailed' });
  },
};

await cases[name]();
await Promise.all(drivers.map((driver) => driver.close()));
