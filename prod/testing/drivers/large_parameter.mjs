// large_parameter.mjs URL: a parameter above the budget fails once, and the session stays usable.
import assert from 'node:assert/strict';
import { neo4j } from './packages.mjs';

const driver = neo4j.driver(process.argv[2], undefined, { maxTransactionRetryTime: 2000 });
const session = driver.session();
for (const s of ['x'.repeat(9 << 20), new Array(1_000_000).fill(0.5)]) {
  let attempts = 0;
  const work = (tx) => {
    ++attempts;
    return tx.run('RETURN size($s)', { s });
  };
  await assert.rejects(session.executeWrite(work),
    { code: /^Neo\.ClientError\./, message: /query\.memory_budget/ });
  assert.equal(attempts, 1);
  assert.equal((await session.run('RETURN "ok"')).records[0].get(0), 'ok');
}
await session.close();
await driver.close();
