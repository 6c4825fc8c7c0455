// The clients of search_test.py. Each URL is that of one node.
import assert from 'node:assert/strict';
import { connect, fails, run, urls, valueOf } from './application.mjs';

const VIOLATED = 'ClientError.Schema.ConstraintValidationFailed';
const PAGES = 600;
const vectorOf = (n) => Array.from({ length: 40 }, (_, i) => Math.sin(n * (i + 1) + i));
const textOf = (n) => [n % 7, n % 11, n % 13, n].map((word) => `w${word}`).join(' ');

await run({
  // Half of the elements exist before their indexes, and each node has a turn.
  async load() {
    const nodes = urls.map((url) => connect(url));
    const add = (first) => valueOf(nodes[0],
      `UNWIND $rows AS row
       CREATE (p:Page {n: row.n, text: row.text, vector: row.vector, at: point({longitude: row.n % 360 - 180, latitude: 10})})
       CREATE (p)-[:CITES {n: row.n, text: row.text, vector: row.vector}]->(p)`,
      { rows: Array.from({ length: PAGES / 2 }, (_, i) => first + i)
        .map((n) => ({ n: BigInt(n), text: textOf(n), vector: vectorOf(n) })) });
    await add(0);
    for (const [i, definition] of [
      'FULLTEXT INDEX words FOR (p:Page|Note) ON EACH [p.text]',
      'FULLTEXT INDEX citedWords FOR ()-[c:CITES]-() ON EACH [c.text]',
      'VECTOR INDEX near FOR (p:Page) ON p.vector OPTIONS {indexConfig: {`vector.dimensions`: $size}}',
      "VECTOR INDEX citedNear FOR ()-[c:CITES]-() ON c.vector OPTIONS {indexConfig: {`vector.similarity_function`: 'euclidean'}}",
      'VECTOR INDEX filtered FOR (p:Note|Page) ON p.vector WITH [p.n]',
      'VECTOR INDEX citedFiltered FOR ()-[c:QUOTES|CITES]-() ON c.vector WITH [c.n]',
      'TEXT INDEX FOR (p:Page) ON (p.text)',
      'POINT INDEX FOR (p:Page) ON (p.at)',
      'CONSTRAINT FOR (p:Page) REQUIRE p.n IS NODE KEY',
      'CONSTRAINT FOR (p:Page) REQUIRE p.text IS :: STRING | LIST<STRING NOT NULL>',
      'CONSTRAINT FOR ()-[c:CITES]-() REQUIRE c.n IS UNIQUE',
      'CONSTRAINT FOR ()-[c:CITES]-() REQUIRE c.n IS NOT NULL'].entries()) {
      await valueOf(nodes[i % nodes.length], `CREATE ${definition}`, { size: 40 });
    }
    await fails(valueOf(nodes[1], 'CREATE CONSTRAINT FOR (p:Page) REQUIRE p.title IS NOT NULL'),
      'DatabaseError.Schema.ConstraintCreationFailed');
    await add(PAGES / 2);
  },

  // Each search gives what a plan without indexes gives, and each constraint is enforced.
  async compare() {
    const driver = connect(urls.at(-1));
    const query = { query: vectorOf(0.5) };
    const best = (match, how) =>
      `${match} WITH e, vector.similarity.${how}(e.vector, $query) AS score ORDER BY score DESC LIMIT 12
       RETURN collect([e.n, score])`;
    const numbers = (match) => `${match} WITH e ORDER BY e.n RETURN collect(e.n)`;
    for (const [search, plain = search] of [
      [`CALL db.index.vector.queryNodes('near', 12, $query) YIELD node, score RETURN collect([node.n, score])`,
        best('MATCH (e:Page)', 'cosine')],
      [`CALL db.index.vector.queryRelationships('citedNear', 12, $query) YIELD relationship, score
        RETURN collect([relationship.n, score])`, best('MATCH ()-[e:CITES]->()', 'euclidean')],
      [`MATCH (e) SEARCH e IN (VECTOR INDEX filtered FOR $query WHERE 100 <= e.n < 130 LIMIT 12) SCORE AS score
        RETURN collect([e.n, score])`, best('MATCH (e:Page) WHERE 100 <= e.n < 130', 'cosine')],
      [`MATCH ()-[e]->() SEARCH e IN (VECTOR INDEX citedFiltered FOR $query WHERE e.n > 300 LIMIT 12) SCORE AS score
        RETURN collect([e.n, score])`, best('MATCH ()-[e:CITES]->() WHERE e.n > 300', 'cosine')],
      [numbers(`CALL db.index.fulltext.queryNodes('words', 'W3 AND w5 -w0') YIELD node AS e`),
        numbers(`MATCH (e:Page) WITH e, split(e.text, ' ') AS w WHERE 'w3' IN w AND 'w5' IN w AND NOT 'w0' IN w`)],
      [numbers(`CALL db.index.fulltext.queryRelationships('citedWords', '"w3 w5"') YIELD relationship AS e`),
        numbers(`MATCH ()-[e:CITES]->() WHERE e.text CONTAINS 'w3 w5 '`)],
      [numbers(`MATCH (e:Page) WHERE e.text CONTAINS '3 w10'`)],
      [numbers('MATCH (e:Page) WHERE point.distance(e.at, point({longitude: 179, latitude: 11})) < 500000')],
      [numbers('MATCH ()-[e:CITES]->() WHERE 100 <= e.n < 130')]]) {
      const found = await valueOf(driver, search, query);
      assert.ok(found.length > 0, search);
      assert.deepEqual(found, await valueOf(driver, `/*+ plain */ ${plain}`, query), search);
    }
    for (const write of ['CREATE (:Page)', 'CREATE (:Page {n: 1})', 'MATCH (p:Page {n: 1}) SET p.text = [1]',
      'CREATE ()-[:CITES]->()', 'CREATE ()-[:CITES {n: 1.0}]->()', 'MATCH ()-[c:CITES {n: 2}]->() REMOVE c.n']) {
      await fails(valueOf(driver, write), VIOLATED);
    }
  },

  // A client adds an element only if its search finds none, so each is added once.
  async contend() {
    const nodes = urls.map((url) => connect(url));
    const client = async (driver) => {
      for (let i = 0; i < 6; ++i) {
        const values = { word: `new${i}`, n: BigInt(PAGES + i), vector: vectorOf(PAGES + i), own: Math.random() };
        for (const text of [
          `CALL () { CALL db.index.fulltext.queryNodes('words', $word) YIELD node RETURN count(*) AS found }
           WITH found WHERE found = 0 CREATE (:Note {text: $word})`,
          `CALL db.index.vector.queryNodes('near', 1, $vector) YIELD score WHERE score < 1
           CREATE (:Page {n: $own, vector: $vector})`,
          'MERGE ()-[:CITES {n: $n, vector: $vector}]->()']) {
          await driver.executeQuery(text, values);
        }
      }
    };
    await Promise.all([...nodes, ...nodes].map(client));
    assert.deepEqual(await valueOf(nodes[0],
      'RETURN [count { (:Note) }, count { (:Page) } - $old, count { ()-[:CITES]->() } - $old]', { old: BigInt(PAGES) }),
    [6n, 6n, 6n]);
  },

  // A transaction's scores are those that everyone gets after its commit.
  async transactions() {
    const driver = connect();
    const search = `CALL db.index.fulltext.queryNodes('words', 'w1 draft', {limit: 5}) YIELD node, score
                    RETURN collect([node.n, score])`;
    const before = await valueOf(driver, search);
    const session = driver.session();
    const transaction = session.beginTransaction();
    await transaction.run(`MATCH (p:Page {n: 8}), (q:Page {n: 1}) SET p.text = 'draft' DETACH DELETE q
                           CREATE (r:Page {n: 1, text: 'w1 w1', vector: $vector})-[:CITES {n: 1, vector: $vector}]->(r)`,
    { vector: vectorOf(1) });
    const own = (await transaction.run(search)).records[0].get(0);
    assert.equal(own[0][0], 8n);
    assert.deepEqual(await valueOf(driver, search), before);
    await transaction.commit();
    await session.close();
    assert.deepEqual(await valueOf(driver, search), own);
    for (const call of [`fulltext.queryNodes('words', '(')`, `fulltext.queryNodes('near', 'a')`]) {
      await fails(valueOf(driver, `CALL db.index.${call}`), 'ClientError.Procedure.ProcedureCallFailed');
    }
    for (const [statement, message] of [
      [`CALL db.index.vector.queryNodes('near', 1, [1, 2])`, /has 2 dimensions, but index `near` has 40/],
      ['CREATE TEXT INDEX FOR (n:P) ON (n.x, n.y)', /only one property/],
      ['CREATE INDEX FOR ()-[r]-() ON (r.x)', /needs a relationship type/]]) {
      await assert.rejects(valueOf(driver, statement), message);
    }
  },
});
