// The clients of proxy_test.py. Every URL is that of a write proxy.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, fails, handOver, run, urls, valueOf } from './application.mjs';
import { neo4j } from './packages.mjs';

const CREATE = 'CREATE (:W {run: $run, n: $n})-[:R]->(:V)';

async function managedWrite(session, parameters) {
  const execute = session.executeWrite ?? session.writeTransaction;
  await execute.call(session, async (tx) => {
    await tx.run(CREATE, parameters);
    await sleep(10);
  });
}

// Writes until the test has acted. No write may fail, and each has its effect exactly once. One
// session makes all writes of a writer, so each request carries the bookmark of the one before.
async function writeUntilHandedBack(writers) {
  const id = await valueOf(connect(), 'RETURN randomUUID()');
  let [over, next] = [false, 0n];
  const running = writers.map(async ({ driver, write }) => {
    const session = driver.session();
    for (let last = false; !last; await sleep(5)) {
      last = over;
      const parameters = { run: id, n: next++ };
      await write(session, parameters);
    }
  });
  await Promise.race([handOver(), ...running]);
  over = true;
  await Promise.all(running);
  const found = await valueOf(connect(urls.at(-1)),
    'MATCH (w:W {run: $id})-[:R]->(:V) WITH w ORDER BY w.n RETURN collect(w.n)', { id });
  assert.deepEqual(found, Array.from({ length: Number(next) }, (_, i) => BigInt(i)));
}

async function autoCommitWrite(session, parameters) {
  await session.run(CREATE, parameters);
  const { records } = await session.run('MATCH (w:W {run: $run, n: $n}) RETURN count(w)', parameters);
  assert.equal(records[0].get(0), 1n);
}

await run({
  async writes() {
    const onNewConnection = async (_, parameters) => {
      const driver = connect();
      await valueOf(driver, CREATE, parameters);
      await driver.close();
      await sleep(50);
    };
    await writeUntilHandedBack([
      ...urls.flatMap((url) => [managedWrite, autoCommitWrite].map((write) => ({ driver: connect(url), write }))),
      { driver: connect(), write: onNewConnection },
    ]);
  },

  async managedWrites() {
    await writeUntilHandedBack([0, 1, 2].map(() => ({ driver: connect(), write: managedWrite })));
  },

  // A transaction that is open during a cutover has no effect, and may be run again.
  async openTransaction() {
    const driver = connect();
    const tx = driver.session().beginTransaction();
    await tx.run('CREATE (:Interrupted)');
    await handOver();
    await assert.rejects(tx.commit(), { retriable: true });
    assert.equal(await valueOf(driver, 'MATCH (n:Interrupted) RETURN count(n)'), 0n);
  },

  async logins() {
    const as = (user, password) => connect(urls[0], neo4j.auth.basic(user, password));
    await valueOf(as('ada', 'correct horse'), 'CREATE ()');
    await fails(valueOf(as('bo', 'only a reader'), 'CREATE ()'), 'ClientError.Security.Forbidden');
    await fails(valueOf(as('ada', 'wrong'), 'RETURN 1'), 'ClientError.Security.Unauthorized');
    // The proxy's own login is not lent to a client that has none.
    await fails(valueOf(connect(), 'RETURN 1'), 'ClientError.Security.Unauthorized');
  },
});
