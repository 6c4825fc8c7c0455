// The clients of sessions_test.py.
import assert from 'node:assert/strict';
import net from 'node:net';
import { connect, eventually, fails, handOver, run, urls, valueOf } from './application.mjs';
import { neo4j } from './packages.mjs';

const driver = connect();
const one = (text, parameters) => valueOf(driver, text, parameters);
const others = async () => (await driver.session().run('SHOW TRANSACTIONS')).records.length - 1;
const ENDLESS = 'UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b RETURN a, b';

async function readOneRow(result) {
  for await (const record of result) {
    assert.equal(record.get(0), 1n);
    break;
  }
  return result.summary();
}

// Passes everything on, but closes the first connection that commits instead of answering it.
async function startRelayThatLosesACommit() {
  const { hostname, port } = new URL(urls[0]);
  let armed = true;
  const relay = net.createServer((client) => {
    const server = net.connect(port, hostname);
    let cuts = false;
    client.on('data', (bytes) => {
      if (armed && bytes.includes(Buffer.of(0, 2, 0xb0, 0x12))) [armed, cuts] = [false, true];
      server.write(bytes);
    });
    server.on('data', (bytes) => (cuts ? client.destroy() : client.write(bytes)));
    client.on('error', () => {}).on('close', () => server.destroy());
    server.on('error', () => {}).on('close', () => client.destroy());
  });
  await new Promise((done) => relay.listen(0, '127.0.0.1', done).unref());
  return connect(`bolt://127.0.0.1:${relay.address().port}`);
}

await run({
  async bolt44() {
    const t = neo4j.types;
    const values = [
      1n, 1.5, 'é東', [1n, null], { a: 'b' }, new t.Date(2024n, 2n, 29n), new t.Point(7203n, 1, 2),
      new t.DateTime(2024n, 2n, 29n, 12n, 0n, 0n, 5n, 3600n),
      new t.DateTime(2023n, 10n, 29n, 2n, 30n, 0n, 0n, 3600n, 'Europe/Berlin'),
    ];
    for (const v of values) assert.deepEqual(await one('RETURN $v', { v }), v);
    const session = driver.session();
    const { records, summary } = await session.writeTransaction((tx) =>
      tx.run('CREATE p = (a:A {k: 1})-[r:R {w: 2}]->(:B)<-[:S]-(:C) RETURN a, r, p, id(a)'));
    const [node, relationship, path, id] = records[0].values();
    assert.equal(summary.server.protocolVersion, 4.4);
    assert.deepEqual([node.identity, node.labels, node.properties], [id, ['A'], { k: 1n }]);
    assert.deepEqual([relationship.start, relationship.properties], [id, { w: 2n }]);
    assert.equal(path.segments[1].relationship.start, path.end.identity);
    assert.equal(session.lastBookmark().length, 1);
    await fails(session.run('RETRN 1'), 'ClientError.Statement.SyntaxError');
    assert.equal((await session.run('UNWIND range(1, 2500) AS i RETURN i')).records.length, 2500);
  },

  async discard() {
    const session = driver.session({ fetchSize: 1 });
    assert.equal((await readOneRow(session.run(ENDLESS))).queryType, 'r');
    await eventually(async () => (await others()) === 0);

    const id = await one('RETURN randomUUID()');
    await session.executeWrite(async (tx) => {
      await tx.run('CREATE (:D {id: $id})', { id });
      await readOneRow(tx.run(ENDLESS));
      await readOneRow(tx.run('UNWIND range(1, 30000) AS i CREATE (:D {id: $id}) RETURN i', { id }));
    });
    await readOneRow(session.run(
      'UNWIND range(1, 30000) AS i CALL (i) { CREATE (:D {id: $id}) } IN TRANSACTIONS RETURN i', { id }));
    assert.equal(await one('MATCH (d:D {id: $id}) RETURN count(d)', { id }), 60001n);
  },

  async notifications() {
    const text = "LOAD CSV WITH HEADERS FROM 'file:///titled.csv' AS row RETURN row.name";
    const { records, summary } = await driver.session().run(text);
    assert.deepEqual(records.map((record) => record.get(0)), ['Ann']);
    assert.equal(summary.notifications.length, 1);
    assert.match(summary.notifications[0].code, /^Neo\.ClientNotification\./);
    assert.match(summary.notifications[0].description, /titled\.csv/);
    if (summary.gqlStatusObjects === undefined) return;
    assert.deepEqual(summary.gqlStatusObjects.map((each) => each.gqlStatus), ['01000', '00000']);
    const notificationFilter = { minimumSeverityLevel: 'OFF' };
    const quiet = [driver.session({ notificationFilter }),
      connect(urls[0], undefined, { notificationFilter }).session()];
    for (const session of quiet) assert.deepEqual((await session.run(text)).summary.notifications, []);
  },

  // Both results are stated in docs/developing/transactions.md.
  async lostCommit() {
    const id = await one('RETURN randomUUID()');
    await (await startRelayThatLosesACommit()).executeQuery('CREATE (:Paid {id: $id})', { id });
    assert.equal(await one('MATCH (p:Paid {id: $id}) RETURN count(p)', { id }), 2n);

    await one('CREATE (:Account {id: $id, cents: 0})', { id });
    await (await startRelayThatLosesACommit()).executeQuery(
      `MATCH (a:Account {id: $id})
       MERGE (d:Deposit {id: $id}) ON CREATE SET a.cents = a.cents + 500`, { id });
    assert.equal(await one('MATCH (a:Account {id: $id}) RETURN a.cents', { id }), 500n);
  },

  // The types, columns and statuses are those of Neo4j 5.26.
  async summaries() {
    const session = driver.session();
    const explained = [
      ['MATCH (n) RETURN n, 1 AS b', 'r', ['n', 'b']],
      ['MATCH (n) FINISH', 'r', []],
      ['CALL db.labels()', 'r', ['label']],
      ['SHOW INDEXES YIELD name', 'r', ['name']],
      ['UNWIND [1] AS i CALL { RETURN 1 AS a } IN TRANSACTIONS RETURN a', 'r', ['a']],
      ['MATCH (n) DETACH DELETE n', 'w', []],
      ['MERGE (n:X)', 'w', []],
      ['MATCH (n) REMOVE n:X', 'w', []],
      ['FOREACH (i IN [1] | CREATE ())', 'w', []],
      ['CYPHER 5 CREATE () FINISH', 'w', []],
      ['UNWIND [1] AS i CALL { CREATE () } IN TRANSACTIONS', 'w', []],
      ['MATCH (n) CALL db.create.setNodeVectorProperty(n, "v", [1.0])', 'w', []],
      ['CALL db.index.vector.createNodeIndex("v", "X", "v", 2, "cosine")', 'w', []],
      ['MATCH (n) SET n.a = 1 RETURN n.a', 'rw', ['n.a']],
      ['CALL { CREATE () } RETURN 1 AS a', 'rw', ['a']],
      ['RETURN 1 AS a UNION CREATE () RETURN 2 AS a', 'rw', ['a']],
      ['CREATE INDEX i FOR (n:X) ON (n.a)', 's', []],
      ['DROP INDEX i IF EXISTS', 's', []],
    ];
    for (const [text, type, columns] of explained) {
      const result = session.run(`EXPLAIN ${text}`);
      const keys = await result.keys();
      const { queryType, gqlStatusObjects: [{ gqlStatus }], plan } = await result.summary();
      assert.deepEqual([queryType, keys, gqlStatus, !!plan], [type, columns, '00001', true], text);
    }

    // No procedure that may write passes for a read.
    const { records } = await session.run('SHOW PROCEDURES YIELD name, mode, argumentDescription');
    const writing = records.filter((record) => ['WRITE', 'SCHEMA'].includes(record.get('mode')));
    assert.ok(writing.length > 20);
    for (const [name, , parameters] of writing) {
      const text = `EXPLAIN CALL ${name}(${parameters.map(() => '$p').join(', ')})`;
      assert.match((await session.run(text, { p: null })).summary.queryType, /w/, text);
    }
  },

  // The test stops a node. The driver must give it up at the first failure, although the sessions
  // name no database.
  async stoppedNode() {
    const attempt = () => driver.session().run('RETURN 1').then(() => 0, () => 1);
    for (let i = 0; i < 9; ++i) assert.equal(await attempt(), 0);
    await handOver();
    let failures = 0;
    for (let i = 0; i < 30; ++i) failures += await attempt();
    assert.ok(failures <= 1, `${failures} of 30 statements failed`);
  },

  // The test cuts the node of urls[0] off from the others.
  async cutOff() {
    await one('RETURN 1');
    await handOver();
    await eventually(() => connect().verifyConnectivity().then(() => false, () => true));
  },

  // The node that is down must not be in the table, or one of these statements would fail.
  async nodeDown() {
    const seen = new Set();
    for (let i = 0; i < 10; ++i) seen.add((await driver.session().run('RETURN 1')).summary.server.address);
    assert.equal(seen.size, 2);
  },
});
