// The clients of procedures_test.py. Each URL is that of one node.
import assert from 'node:assert/strict';
import { connect, fails, run, urls, valueOf } from './application.mjs';
import { neo4j } from './packages.mjs';

const FAILED = 'ClientError.Procedure.ProcedureCallFailed';
const count = (driver, label) => valueOf(driver, `MATCH (n:${label}) RETURN count(n)`);
const recordOf = async (driver, text) => {
  const session = driver.session();
  try {
    return (await session.run(text)).records[0].toObject();
  } finally {
    await session.close();
  }
};

await run({
  // What a procedure reads is validated like any other read, so no merge or increment is lost.
  async merges() {
    const nodes = urls.map((url) => connect(url));
    const client = async (driver) => {
      for (let i = 0; i < 20; ++i) {
        await driver.executeQuery(
          `CALL apoc.merge.node(['Tag'], {name: $name}) YIELD node AS tag
           CALL apoc.merge.node(['Page'], {number: $page}, {uses: 0}) YIELD node AS page
           CALL apoc.merge.relationship(page, 'HAS', {}, {}, tag) YIELD rel
           CALL apoc.cypher.doIt('SET page.uses = page.uses + 1', {page: page}) YIELD value
           FINISH`, { name: `t${i % 5}`, page: BigInt(i % 2) });
      }
    };
    await Promise.all([...nodes, ...nodes, ...nodes].map(client));
    assert.deepEqual([await count(nodes[0], 'Tag'), await count(nodes[1], 'Page')], [5n, 2n]);
    assert.equal(await valueOf(nodes[0], 'MATCH ()-[r:HAS]->() RETURN count(r)'), 10n);
    assert.equal(await valueOf(nodes[1], 'MATCH (p:Page) RETURN sum(p.uses)'), 120n);
  },

  async batches() {
    const driver = connect();
    const made = await recordOf(driver, `CALL apoc.periodic.iterate('UNWIND range(0, 999) AS i RETURN i',
      'CREATE (:Item {i: i, x: 1 / (i - 250)})', {batchSize: 100})`);
    assert.deepEqual([made.batches, made.failedBatches, made.committedOperations], [10n, 1n, 900n]);
    assert.equal(await count(driver, 'Item'), 900n);
    await recordOf(driver, `CALL apoc.periodic.iterate('MATCH (n:Item) WHERE n.i < 500 RETURN n',
      'SET n:Low', {batchSize: 64})`);
    assert.equal(await count(driver, 'Low'), 400n);
    const deleted = await recordOf(driver, `CALL apoc.periodic.commit(
      'MATCH (n:Item) WITH n LIMIT $limit DELETE n RETURN count(*)', {limit: 400})`);
    assert.deepEqual([deleted.updates, await count(driver, 'Item')], [900n, 0n]);
  },

  async transactions() {
    const driver = connect();
    const session = driver.session();
    const transaction = session.beginTransaction();
    await transaction.run(`CALL apoc.create.node(['Draft'], {})`);
    await transaction.run(`CALL apoc.periodic.iterate('MATCH (d:Draft) RETURN d', 'CREATE (:Draft)', {})`);
    const seen = await transaction.run(`CALL apoc.cypher.run('MATCH (d:Draft) RETURN count(d) AS n', {})`);
    assert.deepEqual(seen.records[0].get(0), { n: 2n });
    await transaction.rollback();
    await session.close();
    await assert.rejects(valueOf(driver, `CREATE (:Draft) WITH * CALL apoc.util.validate(true, 'no %d', [7]) FINISH`),
      { code: `Neo.${FAILED}`, message: /RuntimeException: no 7$/ });
    assert.equal(await count(driver, 'Draft'), 0n);
  },

  async options() {
    const driver = connect();
    const warnings = async (config) => (await driver.executeQuery(
      `CALL apoc.meta.data($config) YIELD label RETURN count(*)`, { config }))
      .summary.notifications.map((one) => one.description);
    assert.deepEqual(await warnings({ sample: 10 }), []);
    assert.match((await warnings({ samples: 10 })).join(), /apoc.meta.data ignores the option 'samples'/);
  },

  async schema() {
    const driver = connect();
    await valueOf(driver, `CALL apoc.schema.assert({Page: ['number', 'uses']}, {Book: ['isbn']}, true)`);
    assert.deepEqual(
      await valueOf(driver, `CALL apoc.schema.nodes() YIELD label, properties WITH * ORDER BY label, properties
                             RETURN collect(DISTINCT label + '.' + properties[0])`),
      ['Book.isbn', 'Page.number', 'Page.uses']);
    await fails(valueOf(driver, 'CREATE (:Book {isbn: 1}), (:Book {isbn: 1})'),
      'ClientError.Schema.ConstraintValidationFailed');
  },

  async limits() {
    const driver = connect();
    const session = driver.session();
    for (const text of ['CALL apoc.util.sleep(600000)', `CALL apoc.periodic.commit('WITH 1 AS n LIMIT 1 RETURN n')`,
      `CALL apoc.cypher.run('UNWIND range(1, 99999) AS a UNWIND range(1, 99999) AS b RETURN max(a % b)', {})`]) {
      await assert.rejects(session.run(text, {}, { timeout: 300 }), { code: /TransactionTimedOut/ }, text);
    }
    for (const text of [`RETURN size(apoc.text.repeat('x', 60000000))`,
      `CALL apoc.cypher.run('UNWIND range(1, 99999) AS a UNWIND range(1, 99) AS b RETURN a, b', {})`]) {
      await assert.rejects(session.run(text), /query\.memory_budget/, text);
    }
    const batches = 'UNWIND [1, 2, 3, 4, 0] AS i CALL (i) { CREATE (:Part {x: 1 / i}) } IN TRANSACTIONS OF 2 ROWS';
    for (const config of [{}, { timeout: 7200000 }]) {
      await assert.rejects(session.run(batches, {}, config),
        { code: /ArithmeticError/, message: /^Committed: 2 batches with 4 rows\. / });
    }
    assert.equal(await count(driver, 'Part'), 8n);
    await session.close();
  },

  async roles() {
    const [reader, writer] = ['bo', 'cy'].map((name) => connect(urls[0], neo4j.auth.basic(name, 'a password')));
    assert.deepEqual(await valueOf(reader, `CALL apoc.cypher.run('RETURN 1 AS x', {})`), { x: 1n });
    for (const call of [`create.node(['X'], {})`, `cypher.doIt('CREATE (:X)', {})`, `load.json('file:///x.json')`,
      `periodic.iterate('RETURN 1 AS i', 'CREATE (:X)', {})`, `schema.assert({}, {})`]) {
      await fails(valueOf(reader, `CALL apoc.${call}`), 'ClientError.Security.Forbidden');
    }
    await fails(valueOf(reader, `CALL apoc.cypher.run('CREATE (:X)', {})`), FAILED);
    await fails(valueOf(reader, `CALL apoc.when(true, 'CALL apoc.create.node(["X"], {})')`), FAILED);
    await fails(valueOf(writer, `CALL apoc.cypher.doIt('SHOW USERS', {})`), FAILED);
    assert.equal(await count(reader, 'X'), 0n);
  },
});
