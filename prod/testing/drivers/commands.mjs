// commands.mjs CASE URL: administrative commands and error codes as a driver sees them.
// commands_test.py runs the servers.
import assert from 'node:assert/strict';
import { neo4j } from './packages.mjs';

const [name, url] = process.argv.slice(2);
const drivers = [];
function open(database, user) {
  const auth = user && neo4j.auth.basic(user, 'a password');
  drivers.push(neo4j.driver(url, auth, { disableLosslessIntegers: true }));
  return drivers.at(-1).session({ database });
}
const graph = open('neo4j');
const rows = async (text, on = graph) => (await on.run(text)).records.map((r) => r.toObject());
const column = async (text, on) => (await rows(text, on)).map((row) => Object.values(row)[0]);
const fails = (text, code, gqlStatus, on = graph) =>
  assert.rejects(on.run(text), { code: `Neo.${code}`, gqlStatus }, text);

const cases = {
  async system() {
    const system = open('system');
    await graph.run('CREATE (:Payment)');
    for (const text of ['MATCH (n:Payment) DETACH DELETE n', 'CREATE ()', 'SHOW INDEXES',
      'RETURN count { (n) }', 'EXPLAIN MATCH (n) RETURN n', 'CREATE INDEX FOR (n:P) ON (n.x)',
      'CALL { MATCH (n) RETURN n } RETURN n']) {
      await fails(text, 'ClientError.Statement.SemanticError', '42N17', system);
    }
    await assert.rejects(system.executeWrite((tx) => tx.run('MATCH (n) DELETE n')), /system/);
    assert.deepEqual(await column('MATCH (n:Payment) RETURN count(n)'), [1]);
    assert.deepEqual(await rows('CALL db.labels()', system), []);
    assert.deepEqual(await column('CALL db.ping()', system), [true]);
    assert.deepEqual(await column('CALL dbms.components()', system), ['Neo4j Kernel']);
    assert.deepEqual(await column('SHOW DATABASES', system), ['neo4j', 'system']);
    assert.equal((await rows('SHOW TRANSACTIONS', system)).length, 1);
  },

  async listings() {
    const [home] = await rows('SHOW HOME DATABASE');
    assert.deepEqual(Object.keys(home), ['name', 'type', 'aliases', 'access', 'address', 'role',
      'writer', 'requestedStatus', 'currentStatus', 'statusMessage', 'constituents']);
    assert.deepEqual([home.name, home.access, `bolt://${home.address}`], ['neo4j', 'read-write', url]);
    assert.deepEqual(await column('SHOW DATABASES WHERE default'), ['neo4j']);
    assert.deepEqual(await column('SHOW DATABASE graphdb'), ['neo4j']);
    assert.deepEqual(await column('SHOW DATABASE other'), []);
    const functions = await rows('SHOW FUNCTIONS YIELD *');
    assert.deepEqual(functions.filter((f) => !f.description || !f.category), []);
    assert.equal(functions.find((f) => f.name === 'toUpper').signature,
      'toUpper(input :: STRING) :: STRING');
    assert.deepEqual(await column('SHOW USER DEFINED FUNCTIONS'),
      functions.map((f) => f.name).filter((name) => name.startsWith('apoc.')));
    const procedures = await rows('SHOW PROCEDURES EXECUTABLE YIELD name, argumentDescription, returnDescription');
    assert.ok(procedures.length >= 9);
    const needsNoArgument = (p) => p.argumentDescription.every((argument) => 'default' in argument);
    for (const each of procedures.filter((p) => p.returnDescription.length > 0 && needsNoArgument(p))) {
      const result = graph.run(`CALL ${each.name}()`);
      assert.deepEqual(await result.keys(), each.returnDescription.map((field) => field.name));
      await result;
    }
    assert.deepEqual(await column(`CALL dbms.listConfig('CACHE') YIELD name RETURN name`, graph),
      await column(`SHOW SETTINGS WHERE name CONTAINS 'cache'`, graph));
    for (const text of ['SHOW ROLES', 'USE other RETURN 1', 'CREATE DATABASE other']) {
      await assert.rejects(graph.run(text), /not supported/);
    }
  },

  async users() {
    const [ada, bo] = [open('system', 'ada'), open('neo4j', 'bo')];
    assert.deepEqual(await rows('SHOW USERS YIELD user, roles', ada),
      [{ user: 'ada', roles: ['admin'] }, { user: 'bo', roles: ['reader'] }]);
    await fails('SHOW USERS', 'ClientError.Security.Forbidden', '42NFF', bo);
    assert.deepEqual(await column('SHOW CURRENT USER', bo), ['bo']);
    assert.deepEqual(await column('CALL dbms.showCurrentUser()', bo), ['bo']);
  },

  async codes() {
    const index = (called, key) => `CREATE INDEX ${called} FOR (n:E) ON (n.${key})`;
    const unique = (called, key) => `CREATE CONSTRAINT ${called} FOR (n:E) REQUIRE n.${key} IS UNIQUE`;
    for (const text of ['CREATE (:E {d: 1})-[:R]->(:E {d: 1})', index('i', 'a'), unique('c', 'b')]) {
      await graph.run(text);
    }
    for (const [text, code, status] of [
      [index('i', 'a'), 'ClientError.Schema.EquivalentSchemaRuleAlreadyExists', '22N70'],
      [unique('c', 'b'), 'ClientError.Schema.EquivalentSchemaRuleAlreadyExists', '22N65'],
      [index('i', 'x'), 'ClientError.Schema.IndexWithNameAlreadyExists', '22N71'],
      [index('c', 'x'), 'ClientError.Schema.ConstraintWithNameAlreadyExists', '22N67'],
      [index('j', 'a'), 'ClientError.Schema.IndexAlreadyExists', '22N70'],
      [unique('j', 'b'), 'ClientError.Schema.ConstraintAlreadyExists', '22N65'],
      [index('j', 'b'), 'ClientError.Schema.ConstraintAlreadyExists', '22N74'],
      [unique('j', 'd'), 'DatabaseError.Schema.ConstraintCreationFailed', '50N11'],
      ['DROP INDEX nope', 'DatabaseError.Schema.IndexDropFailed', '50N10'],
      ['DROP CONSTRAINT nope', 'DatabaseError.Schema.ConstraintDropFailed', '50N12'],
      ['CREATE (:E {b: 1}), (:E {b: 1})', 'ClientError.Schema.ConstraintValidationFailed', '22N79'],
      ['MATCH (n:E)-->() DELETE n', 'ClientError.Schema.ConstraintValidationFailed', 'G1001'],
      ['RETURN 1 / 0', 'ClientError.Statement.ArithmeticError', '22012'],
      ['CALL nope()', 'ClientError.Procedure.ProcedureNotFound', '42001'],
      ["CALL db.awaitIndex('nope')", 'ClientError.Schema.IndexNotFound', '22N69'],
    ]) {
      await fails(text, code, status);
    }
    await fails('RETURN 1', 'ClientError.Database.DatabaseNotFound', '42N00', open('other'));
  },

  async largeIndex() {
    const prefix = 'p'.repeat(100);
    await graph.run(`UNWIND range(1, 110000) AS i CALL (i) {
      CREATE (:Page {url: '${prefix}' + i, n: i}) } IN TRANSACTIONS OF 2000 ROWS`);
    await graph.run("CREATE (:Page {url: 'a', n: -1}), (:Page {url: 'z', n: -2}), (:Page {n: -3})");
    const answers = async () => [
      await column('MATCH (p:Page) RETURN p.n ORDER BY p.url LIMIT 4'),
      await column('MATCH (p:Page) WHERE p.n < 3 RETURN p.n ORDER BY p.url SKIP 1 LIMIT 9')];
    const expected = [[-1, 1, 10, 100], [1, 2, -2, -3]];
    assert.deepEqual(await answers(), expected);
    const creation = open('neo4j').run('CREATE INDEX url FOR (p:Page) ON (p.url)').then(() => {});
    const state = () => column("SHOW INDEXES YIELD name, state WHERE name = 'url' RETURN state");
    while ((await state()).length === 0);
    // On a fast machine the index may be online already.
    await graph.run("CALL db.awaitIndex('url', 0)").then(
      async () => assert.deepEqual(await state(), ['ONLINE']),
      (error) => assert.equal(error.code, 'Neo.ClientError.Procedure.ProcedureTimedOut'));
    await graph.run('CALL db.awaitIndexes(300)');
    assert.deepEqual(await state(), ['ONLINE']);
    await creation;
    assert.deepEqual(await answers(), expected);
  },

  // The node has a budget of 16 MiB.
  async memory() {
    await graph.run('UNWIND range(1, 40) AS i CREATE (:M {i: i})-[:R]->()');
    const text = "reduce(s = 'ab', i IN range(1, 19) | s + s)";
    for (const statement of [
      'RETURN size([i IN range(1, 8) | range(1, 1000000)])',
      'RETURN size([i IN range(1, 40) | {a: range(1, 50000)}])',
      'RETURN size(reduce(a = [], i IN range(1, 40) | a + [range(1, 50000)]))',
      "RETURN size(reduce(s = 'ab', i IN range(1, 24) | s + s))",
      `RETURN size(split(${text}, ''))`,
      `RETURN size(replace(${text}, 'a', '${'x'.repeat(60)}'))`,
      'MATCH (m:M) WHERE size(range(m.i, 1000000)) > 0 RETURN count(m)',
      'MATCH (m:M) RETURN m.i, size(max(range(1, 50000)))',
      'RETURN size([(:M)-->() | range(1, 50000)])',
      'MATCH (m:M) SET m.list = range(1, 50000)',
    ]) {
      await assert.rejects(graph.run(statement), /query.memory_budget/, statement);
    }
    // Values that are dropped, and values that are shared, take no further memory.
    assert.deepEqual(await column('RETURN size([i IN range(1, 40) | size(range(1, 50000))])'), [40]);
    assert.deepEqual(await column('WITH range(1, 50000) AS l RETURN size([i IN range(1, 40) | l])'), [40]);
  },
};

await cases[name]();
await Promise.all(drivers.map((each) => each.close()));
