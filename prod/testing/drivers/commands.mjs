// commands.mjs CASE URL: administrative commands and error codes as a driver sees them.
// commands_test.py runs the servers.
import assert from 'node:assert/strict';
import { neo4j } from './packages.mjs';

const [name, url] = process.argv.slice(2);
const drivers = [];
function open(database, user, password = 'a password') {
  const auth = user && neo4j.auth.basic(user, password);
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
    const idle = open('neo4j', 'bo').beginTransaction();
    await idle.run('RETURN 1');
    const [shown] = await rows("SHOW TRANSACTIONS YIELD * WHERE username = 'bo'", ada);
    assert.ok(neo4j.isDuration(shown.elapsedTime));
    assert.deepEqual([shown.database, shown.currentQuery], ['neo4j', 'BEGIN']);
    assert.deepEqual(await rows(`TERMINATE TRANSACTION '${shown.transactionId}' YIELD username`, ada),
      [{ username: 'bo' }]);
    assert.ok((await column('SHOW TRANSACTIONS YIELD username', ada)).includes('ada'));
    assert.deepEqual(await column('CALL dbms.showCurrentUser()', bo), ['bo']);
  },

  async passwords() {
    const refused = (code, on, ...statement) =>
      assert.rejects(on.run(...statement), { code: `Neo.ClientError.${code}` }, statement[0]);
    const logsIn = async (user, password) => assert.deepEqual(
      await column('SHOW CURRENT USER', open('neo4j', user, password)), [user]);
    const [ada, bo] = [open('system', 'ada'), open('neo4j', 'bo')];
    await refused('Security.Unauthorized', open('neo4j'), "ALTER USER ada SET PASSWORD 'taken'");
    await refused('Security.Forbidden', bo, "ALTER USER ada SET PASSWORD 'taken'");
    await refused('Statement.ArgumentError', bo, "ALTER CURRENT USER SET PASSWORD FROM 'x' TO 'y'");
    await refused('Statement.ArgumentError', ada, "ALTER USER nobody SET PASSWORD 'unused'");
    await refused('Statement.ArgumentError', ada, "ALTER USER bo SET PASSWORD ''");
    await refused('Statement.ArgumentError', ada, 'ALTER USER bo SET PASSWORD $new', { new: 7 });
    const unsupported = 'Statement.UnsupportedAdministrationCommand';
    await refused(unsupported, ada, "ALTER USER bo SET PASSWORD 'unused' CHANGE REQUIRED");
    await refused(unsupported, open('system', 'ada').beginTransaction(),
      "ALTER USER bo SET PASSWORD 'unused'");
    await ada.run("ALTER USER nobody IF EXISTS SET PASSWORD 'unused'");
    await logsIn('bo', 'a password');

    await bo.run('alter current user set password from $old to "it\\"s second";', { old: 'a password' });
    await refused('Security.Unauthorized', open('neo4j', 'bo'), 'RETURN 1');
    await logsIn('bo', 'it"s second');
    await ada.run('// reset\nALTER USER $name SET PLAINTEXT PASSWORD $new CHANGE NOT REQUIRED',
      { name: 'bo', new: 'the third' });
    await logsIn('bo', 'the third');
    await logsIn('ada', 'a password');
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

  // The driver turns every integer into a double.
  async relationshipIds() {
    const made = await rows(`CREATE (hub:Hub) WITH hub UNWIND range(1, 100) AS i
      CREATE (hub)-[out:SPOKE]->(:Rim)-[back:SPOKE]->(hub) WITH [out, back] AS both
      UNWIND both AS r RETURN r, id(r) AS id`);
    const ids = made.map((row) => row.id);
    assert.ok(ids.every(Number.isSafeInteger));
    assert.equal(new Set(ids).size, 200);
    assert.deepEqual(made.map((row) => row.r.identity), ids);
    const found = await graph.run('MATCH ()-[r]->() WHERE id(r) IN $ids RETURN count(r)', { ids });
    assert.equal(found.records[0].get(0), 200);
    await graph.run('MATCH ()-[r]->() WHERE id(r) = $id DELETE r', { id: ids[0] });
    const [next] = await column('MATCH (hub:Hub) CREATE (hub)-[r:SPOKE]->(hub) RETURN id(r)');
    assert.ok(Number.isSafeInteger(next) && !ids.includes(next));
    assert.deepEqual(await column('MATCH ()-[r:SPOKE]->() RETURN count(r)'), [200]);
  },

  // Listing the paths of this grid would take years.
  async pathSearches() {
    await graph.run(`UNWIND range(0, 7) AS x UNWIND range(0, 7) AS y CREATE (:G {x: x, y: y})`);
    await graph.run(`MATCH (a:G), (b:G) WHERE [b.x - a.x, b.y - a.y] IN [[0, 1], [1, 0]]
      CREATE (a)-[:ROAD {km: 1}]->(b)`);
    // A wall with a gap at its far end.
    await graph.run('MATCH (n:G {x: 1}) WHERE n.y < 7 SET n:Closed');
    const at = (x, y) => `(:G {x: ${x}, y: ${y}})`;
    const [any, passable] = ['((:G)-[:ROAD]-(:G))+', '(()-[:ROAD]-(:!Closed))+'];
    for (const [text, expected] of [
      [`MATCH p = SHORTEST 1 ${at(0, 0)} ${any} ${at(7, 7)} RETURN length(p)`, [14]],
      [`MATCH p = SHORTEST 3 ${at(0, 0)} ${any} ${at(0, 1)} RETURN length(p) AS n ORDER BY n`, [1, 3, 5]],
      [`MATCH p = ALL SHORTEST ${at(0, 0)} ${any} ${at(3, 3)} RETURN count(p)`, [20]],
      [`MATCH p = ANY SHORTEST ${at(0, 0)} ${passable} ${at(2, 0)} RETURN length(p)`, [16]],
      [`MATCH p = ANY SHORTEST ${at(0, 0)} ${passable} ${at(1, 0)} RETURN length(p)`, []],
      [`MATCH ${at(0, 0)}-[r:ROAD WHERE r.km > 0]-+(b) RETURN count(DISTINCT b)`, [64]],
      [`MATCH (a:G {x: 0, y: 0}) CALL apoc.path.expandConfig(a, {}) YIELD path
        RETURN length(path) LIMIT 3`, [0, 1, 1]],
    ]) {
      assert.deepEqual(await column(text), expected, text);
    }
    // A search sees the writes of its transaction.
    const tx = graph.beginTransaction();
    await tx.run('MATCH (n:G {x: 1, y: 2}) REMOVE n:Closed');
    assert.deepEqual(
      await column(`MATCH p = ANY SHORTEST ${at(0, 0)} ${passable} ${at(2, 0)} RETURN length(p)`, tx), [6]);
    await tx.rollback();
  },

  async clocks() {
    const read = `RETURN datetime.transaction().epochMillis AS begun, timestamp() AS statement,
      datetime.realtime().epochMillis AS real, apoc.date.currentTimestamp() AS current`;
    const tx = graph.beginTransaction();
    const [first] = await rows(`CALL apoc.util.sleep(30) ${read}`, tx);
    const [second] = await rows(read, tx);
    await tx.commit();
    assert.equal(second.begun, first.begun);
    for (const later of [first.real, first.current, second.statement]) assert.ok(later > first.statement);
    const [alone] = await rows(read);
    assert.equal(alone.begun, alone.statement);
    const batches = await rows(`UNWIND [1, 2] AS i CALL { CALL apoc.util.sleep(30) ${read} }
      IN TRANSACTIONS OF 1 ROW RETURN begun, statement`);
    assert.equal(batches[0].statement, batches[1].statement);
    assert.ok(batches.every((batch) => batch.begun >= batch.statement));
  },

  async wording() {
    const unique = 'CREATE CONSTRAINT isbn FOR (b:Book) REQUIRE b.isbn IS UNIQUE';
    const index = 'CREATE INDEX year FOR (b:Book) ON (b.year)';
    for (const text of [unique, index,
      'CREATE CONSTRAINT FOR (b:Book) REQUIRE b.isbn IS NOT NULL',
      'CREATE CONSTRAINT FOR (b:Book) REQUIRE b.year IS :: INTEGER',
      'CREATE CONSTRAINT FOR ()-[c:CITES]-() REQUIRE (c.page, c.line) IS KEY']) {
      await graph.run(text);
    }
    const [[book, cites]] = await column(
      "CREATE (b:Book {isbn: 'x'})-[c:CITES {page: 1, line: 2}]->(b) RETURN [id(b), id(c)]");
    for (const [text, message] of [
      ["CREATE (:Book {isbn: 'x'})", `^Node\\(${book}\\) already exists with label 'Book' and property 'isbn' = 'x'; ` +
        "uniqueness constraint 'isbn' would be violated: nodes"],
      ['CREATE (:Book)', "^Node\\(\\d+\\) with label 'Book' must have the property 'isbn'; .* but no property"],
      ["CREATE (:Book {isbn: 'y', year: 1.5})", "property 'year' to be of type 'INTEGER', but was of type 'FLOAT'"],
      ['CREATE ()-[:CITES {page: 1, line: 2}]->()',
        `^Relationship\\(${cites}\\) already exists with type 'CITES' and properties 'page' = 1, 'line' = 2`],
      ['CREATE ()-[:CITES {page: 1}]->()', "with type 'CITES' must have the properties \\('page', 'line'\\)"],
      [unique, "^An equivalent constraint already exists.*constraint 'isbn' already exists"],
      [index, "^An equivalent index already exists.*index 'year' already exists"],
    ]) {
      await assert.rejects(graph.run(text), (error) => {
        assert.match(error.message.replaceAll('`', "'"), new RegExp(message));
        return true;
      });
    }
  },

  async emptySchema() {
    const changes = async (text) => (await graph.run(text)).summary.counters.updates();
    const lookups = () => rows('SHOW LOOKUP INDEXES YIELD name, entityType');
    const saved = await column('SHOW LOOKUP INDEXES YIELD createStatement');
    await graph.run('CREATE (:Kept)-[:KEEPS]->(:Kept)');
    for (const called of await column('SHOW CONSTRAINTS YIELD name')) await graph.run(`DROP CONSTRAINT ${called}`);
    for (const called of await column('SHOW INDEXES YIELD name')) {
      assert.equal((await changes(`DROP INDEX ${called}`)).indexesRemoved, 1);
    }
    assert.deepEqual(await rows('SHOW INDEXES'), []);
    await fails('DROP INDEX labels', 'DatabaseError.Schema.IndexDropFailed', '50N10');
    await graph.run('CREATE (:Kept)');
    await graph.run('CALL db.awaitIndexes()');
    assert.deepEqual(await column('MATCH (n:Kept) RETURN size(collect(n))'), [3]);
    for (const text of ['CREATE LOOKUP INDEX a IF NOT EXISTS FOR (n) ON EACH labels(n)',
      'CREATE LOOKUP INDEX b FOR ()-[r]-() ON EACH type(r)']) {
      assert.equal((await changes(text)).indexesAdded, 1);
    }
    assert.deepEqual(await lookups(),
      [{ name: 'a', entityType: 'NODE' }, { name: 'b', entityType: 'RELATIONSHIP' }]);
    await graph.run("CALL db.awaitIndex('a')");
    await fails('CREATE LOOKUP INDEX c FOR (n) ON EACH labels(n)', 'ClientError.Schema.IndexAlreadyExists', '22N70');
    await fails('CREATE INDEX b FOR (n:Kept) ON (n.x)', 'ClientError.Schema.IndexWithNameAlreadyExists', '22N71');
    for (const text of ['DROP INDEX a', 'DROP INDEX b', ...saved]) await graph.run(text);
    assert.deepEqual(await lookups(), [{ name: 'labels', entityType: 'NODE' }]);
    assert.deepEqual(await column('MATCH (:Kept)-[r:KEEPS]->() RETURN count(r)'), [1]);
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
