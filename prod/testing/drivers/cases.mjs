// cases.mjs CASE URL...: what an application does with the driver. drivers_test.py runs the servers.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, drivers, eventually, fails, handOver, run as runCase, urls } from './application.mjs';
import { loadNeogma, neo4j } from './packages.mjs';

const driver = connect();
const one = async (text, parameters, using = driver) =>
  (await using.executeQuery(text, parameters)).records[0]?.get(0);
const others = async () => (await driver.session().run('SHOW TRANSACTIONS')).records.length - 1;

const cases = {
  async types() {
    const t = neo4j.types;
    const storable = [
      true, 0n, -16n, -17n, 127n, 128n, -129n, 32768n, 2n ** 31n, 2n ** 63n - 1n, -(2n ** 63n),
      1.5, -0, NaN, Infinity, '', 'é東😀\0', 'x'.repeat(70000), Int8Array.of(0, -1, 5),
      Array.from({ length: 300 }, (_, i) => BigInt(i)),
      new t.Date(-44n, 3n, 15n), new t.LocalTime(23n, 59n, 59n, 999999999n),
      new t.Time(1n, 2n, 3n, 4n, -19800n), new t.LocalDateTime(1969n, 12n, 31n, 23n, 59n, 59n, 1n),
      new t.DateTime(2024n, 2n, 29n, 12n, 0n, 0n, 5n, 3600n),
      // The same local time, before and after the clocks go back.
      new t.DateTime(2023n, 10n, 29n, 2n, 30n, 0n, 0n, 7200n, 'Europe/Berlin'),
      new t.DateTime(2023n, 10n, 29n, 2n, 30n, 0n, 0n, 3600n, 'Europe/Berlin'),
      new t.Duration(14n, -3n, 5n, 6n), new t.Point(7203n, 1, 2), new t.Point(4979n, 13.4, 52.5, 34),
    ];
    for (const v of [...storable, null, [], {}, { a: [1n, { b: null }], '': 'x' }]) {
      assert.deepEqual(await one('RETURN $v', { v }), v);
    }
    await one('CREATE ()');
    await driver.session().run('CREATE INDEX IF NOT EXISTS FOR (n:T) ON (n.v)');
    for (const v of storable.filter((each) => each.length !== 70000)) {
      const id = await one('CREATE (n:T {v: $v}) RETURN elementId(n)', { v });
      const node = await one('MATCH (n) WHERE elementId(n) = $id RETURN n', { id });
      assert.deepEqual([node.elementId, node.labels, node.properties], [id, ['T'], { v }]);
      const found = await one('MATCH (n:T {v: $v}) RETURN collect(elementId(n))', { v });
      assert.equal(found.includes(id), !Number.isNaN(v), `${v}`);
    }
    const path = await one('CREATE p = (:A)-[:R {w: 1}]->(:B)<-[:S]-(:C) RETURN p');
    const [first, second] = path.segments;
    assert.deepEqual([path.start.labels, path.end.labels], [['A'], ['C']]);
    assert.deepEqual(first.relationship.properties, { w: 1n });
    assert.equal(second.relationship.startNodeElementId, path.end.elementId);
  },

  async summaries() {
    const session = driver.session();
    const { summary } = await session.run('CREATE (:S {a: 1})-[:R]->()');
    const { nodesCreated, relationshipsCreated, propertiesSet } = summary.counters.updates();
    assert.deepEqual([nodesCreated, relationshipsCreated, propertiesSet], [2, 1, 1]);
    assert.equal(summary.queryType, 'w');
    const explained = await session.run('EXPLAIN MATCH (s:S)-->(t) RETURN t');
    assert.deepEqual([explained.records.length, explained.summary.plan.children.length], [0, 1]);
    const profiled = await session.run('PROFILE UNWIND [1, 2] AS i RETURN i');
    assert.equal(profiled.summary.profile.rows, 2);
    assert.match((await driver.getServerInfo()).agent, /GraphDB/);
    assert.ok(await one('CALL dbms.components() YIELD versions RETURN versions[0]'));
    assert.ok((await one('CALL db.labels() YIELD label RETURN collect(label)')).includes('S'));
  },

  async errors() {
    const session = driver.session();
    await fails(session.run('RETRN 1'), 'ClientError.Statement.SyntaxError');
    await fails(session.run('RETURN $absent'), 'ClientError.Statement.ParameterMissing');
    await fails(session.run('RETURN 1 / 0'), 'ClientError.Statement.ArithmeticError');
    await fails(session.executeRead((tx) => tx.run('CREATE ()')), 'ClientError.Statement.AccessMode');
    await fails(driver.session({ database: 'other' }).run('RETURN 1'),
      'ClientError.Database.DatabaseNotFound');
    await fails(session.run('UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b RETURN sum(b)',
      {}, { timeout: 200 }), 'ClientError.Transaction.TransactionTimedOutClientConfiguration');
    let deep = [];
    for (let i = 0; i < 200; ++i) deep = [deep];
    await assert.rejects(session.run('RETURN $deep', { deep }), /bolt.nesting_max/);
    await session.run('CREATE CONSTRAINT IF NOT EXISTS FOR (u:U) REQUIRE u.k IS UNIQUE');
    await fails(session.executeWrite((tx) => tx.run('CREATE (:U {k: 1}), (:U {k: 1})')),
      'ClientError.Schema.ConstraintValidationFailed');
  },

  async transactions() {
    const id = await one('CREATE (c:C {id: randomUUID(), n: 0}) RETURN c.id');
    const add = (tx) => tx.run('MATCH (c:C {id: $id}) SET c.n = c.n + 1', { id });
    const [a, b, c] = [0, 1, 2].map(() => driver.session().beginTransaction());
    for (const tx of [a, b, c]) await add(tx);
    await c.rollback();
    await a.commit();
    await assert.rejects(b.commit(), { retriable: true });
    assert.equal(await one('MATCH (c:C {id: $id}) RETURN c.n', { id }), 1n);
    // Results that are open at the same time.
    const counts = await driver.session({ fetchSize: 10 }).executeRead(async (tx) => {
      const all = [3000, 5].map((n) => tx.run(`UNWIND range(1, ${n}) AS i RETURN i`));
      return (await Promise.all(all)).map((result) => result.records.length);
    });
    assert.deepEqual(counts, [3000, 5]);
    const batched = await driver.session().run(
      'UNWIND range(1, 25) AS i CALL (i) { CREATE (:B {i: i}) } IN TRANSACTIONS OF 10 ROWS');
    assert.equal(batched.summary.counters.updates().nodesCreated, 25);
    const after = await driver.session().run(`MATCH (b:B {i: 1}) UNWIND range(1, $n) AS i
      CALL { MATCH (x:B {i: 1}) SET x.n = coalesce(x.n, 0) + 1 } IN TRANSACTIONS OF 1 ROW
      MATCH (c:B {n: 3}) RETURN toString(sum(b.n + c.i))`, { n: 3 });
    assert.equal(after.records[0].get(0), '12');
    await driver.session().run('MATCH (b:B) WHERE b.i > 0 DELETE b');  // for the next driver
  },

  // While the reader pauses, the statement is still running instead of being buffered.
  async streaming() {
    let next = 0n;
    const text = 'UNWIND range(0, 99) AS a UNWIND range(0, 999) AS b RETURN a * 1000 + b, $pad';
    for await (const record of driver.session().run(text, { pad: 'x'.repeat(600) })) {
      assert.equal(record.get(0), next++);
      if (next !== 5000n) continue;
      await sleep(2000);
      assert.equal(await others(), 1);
    }
    assert.equal(next, 100000n);
  },

  async cancellation() {
    const endless = 'UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b RETURN sum(b)';
    const session = driver.session();
    const running = session.run(`CREATE (:Cancelled) WITH 1 AS one ${endless}`).catch((e) => e);
    await eventually(async () => (await others()) === 1);
    await session.close();
    assert.match((await running).code, /Terminated/);
    await eventually(async () => (await others()) === 0);

    const deserter = connect();
    await deserter.session().beginTransaction().run('CREATE (:Cancelled)');
    assert.equal(await others(), 1);
    await deserter.close();
    await eventually(async () => (await others()) === 0);
    assert.equal(await one('MATCH (n:Cancelled) RETURN count(n)'), 0n);
  },

  async bookmarks() {
    const direct = urls.slice(1).map((url) => connect(url));
    const id = await one('CREATE (c:M {id: randomUUID(), n: 0}) RETURN c.id');
    let bookmarks = [];
    for (let n = 1n; n <= 30n; ++n) {
      const session = direct[Number(n) % direct.length].session({ bookmarks });
      const { records } = await session.executeWrite((tx) =>
        tx.run('MATCH (c:M {id: $id}) SET c.n = c.n + 1 RETURN c.n', { id }));
      assert.equal(records[0].get(0), n);
      assert.notDeepEqual(session.lastBookmarks(), bookmarks);
      bookmarks = session.lastBookmarks();
    }
    const seen = new Set();
    for (let i = 0; i < 30; ++i) seen.add((await driver.executeQuery('RETURN 1')).summary.server.address);
    assert.equal(seen.size, direct.length);
  },

  async neogma() {
    const { Neogma, ModelFactory } = loadNeogma();
    const neogma = new Neogma({ url: urls[0], username: '', password: '' });
    drivers.push(neogma.driver);
    const schema = { id: { type: 'string', required: true }, age: { type: 'number' } };
    const Orders = ModelFactory({ label: 'Order', schema, primaryKeyField: 'id' }, neogma);
    const Users = ModelFactory({ label: 'User', schema, primaryKeyField: 'id',
      relationships: { Orders: { model: Orders, direction: 'out', name: 'PLACED' } } }, neogma);
    await Users.createOne({ id: 'ada', age: 36, Orders: { properties: [{ id: 'o1' }, { id: 'o2' }] } });
    await Users.createMany([{ id: 'bo', age: 7 }, { id: 'cy', age: 50 }], { merge: true });
    const ada = await Users.findOne({ where: { id: 'ada' } });
    ada.age = 37;
    await ada.save();
    const orders = await ada.findRelationships({ alias: 'Orders' });
    assert.deepEqual(orders.map((order) => order.target.id).sort(), ['o1', 'o2']);
    await assert.rejects(neogma.getTransaction(null, async (session) => {
      await Users.createOne({ id: 'undone' }, { session });
      throw new Error('roll back');
    }), /roll back/);
    assert.equal(await Users.delete({ where: { id: 'bo' }, detach: true }), 1);
    const users = await Users.findMany({ order: [['age', 'DESC']] });
    assert.deepEqual(users.map((user) => [user.id, user.age]), [['cy', 50], ['ada', 37]]);
  },

  // Writes until the test has done its damage. A transaction whose outcome is unknown may or may
  // not have committed; every other one has its effect exactly once.
  async writes() {
    let over = false;
    const run = await one('RETURN randomUUID()');
    const [acknowledged, unknown] = [[], []];
    let next = 0n;
    const write = async () => {
      const n = next++;
      const session = driver.session();
      try {
        await session.executeWrite(async (tx) => {
          await tx.run('CREATE (:W {run: $run, n: $n})', { run, n });
          await tx.run('CREATE (:V {run: $run, n: $n})', { run, n });
        });
        acknowledged.push(n);
      } catch (error) {
        assert.match(error.code, /TransactionCommitFailed/, error.message);
        unknown.push(n);
      }
      await session.close();
    };
    await write();
    const writers = [0, 1, 2, 3].map(async () => {
      for (; !over; await sleep(5)) await write();
      await write();
    });
    await handOver();
    over = true;
    await Promise.all(writers);
    const written = (label) =>
      one(`MATCH (x:${label} {run: $run}) WITH x ORDER BY x.n RETURN collect(x.n)`, { run });
    const found = await written('W');
    assert.deepEqual(await written('V'), found);
    assert.deepEqual(found.filter((n) => !unknown.includes(n)), acknowledged.sort((a, b) => Number(a - b)));
    assert.equal(new Set(found).size, found.length);
    assert.ok(acknowledged.length > 20 && unknown.length <= 4, `${unknown.length} unknown`);
  },

  async security() {
    const folder = process.env.CERTIFICATES;
    const tls = { encrypted: true, trust: 'TRUST_CUSTOM_CA_SIGNED_CERTIFICATES',
      trustedCertificates: [`${folder}/ca.crt`] };
    const as = (user, password) => connect(urls[0], neo4j.auth.basic(user, password), tls).session();
    await as('ada', 'correct horse é').run('CREATE (:Secret)');
    await fails(as('ada', 'wrong').run('RETURN 1'), 'ClientError.Security.Unauthorized');
    await fails(connect(urls[0], undefined, tls).session().run('RETURN 1'),
      'ClientError.Security.Unauthorized');
    const reader = as('bo', 'a reader');
    assert.ok((await reader.run('MATCH (s:Secret) RETURN s')).records.length > 0);
    await fails(reader.run('CREATE ()'), 'ClientError.Security.Forbidden');
    await fails(reader.executeWrite((tx) => tx.run('CREATE ()')), 'ClientError.Security.Forbidden');
    await assert.rejects(driver.session().run('RETURN 1'), { code: 'ServiceUnavailable' });
  },
};

await runCase(cases);
