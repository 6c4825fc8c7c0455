// Vector search and full-text search, in GraphDB and in PostgreSQL. Each call runs one step. A pair
// in its result has the milliseconds of the calls to each of the two.
import assert from 'node:assert/strict';
import { load, timed, times } from './common.mjs';
import { DIMENSIONS, normal, uniform } from './rows.mjs';

const TOPICS = 100;
const BATCH = 500;
const WORDS = 50_000;
const NEAREST = `CALL db.index.vector.queryNodes('near', 10, $query) YIELD node RETURN node.n`;

// A vector is one of a few topics plus as much noise. Both systems get the same 32-bit values.
const topics = Array.from({ length: TOPICS }, (_, topic) => normal(-2 - topic));
const vectorOf = (n) => normal(n).map((x, i) => Math.fround(x + topics[n % TOPICS][i]));

// The frequency of a word is inversely proportional to its number.
const word = (number) => `w${number}x`;
function textOf(n) {
  const next = uniform(n);
  return Array.from({ length: 40 }, () => word(Math.floor(WORDS ** next()))).join(' ');
}

class Steps {
  constructor({ count, queries }, session, sql) { Object.assign(this, { count, queries, session, sql }); }

  // The systems take turns, so that both meet the same noise. Returns the first column of each.
  async both(pair, [cypher, parameters], [sql, values]) {
    const [ownMs, { records }] = await timed(() => this.session.run(cypher, parameters));
    const [otherMs, { rows }] = await timed(() => this.sql.query(sql, values));
    pair[0].push(ownMs);
    pair[1].push(otherMs);
    return [records.map(record => Number(record.get(0))), rows.map(({ n }) => n)];
  }

  async load(valueOf, create, insert, toSql) {
    const pair = [[], []];
    for (let first = 0; first < this.count; first += BATCH) {
      const rows = times(Math.min(BATCH, this.count - first), i => [first + i, valueOf(first + i)]);
      await this.both(pair, [`UNWIND $rows AS row ${create}`, { rows }],
                      [insert, [rows.map(row => row[0]), rows.map(row => toSql(row[1]))]]);
    }
    await this.sql.query('VACUUM ANALYZE');
    await this.sql.query('CHECKPOINT');
    return pair;
  }

  async nearest(before = async () => {}) {
    const pair = [[], []];
    let common = 0;
    for (let i = 0; i < this.queries; ++i) {
      const query = vectorOf(this.count + i);
      await before(i);
      const [own, other] = await this.both(pair, [NEAREST, { query }],
        ['SELECT n FROM items ORDER BY v <=> $1 LIMIT 10', [JSON.stringify(query)]]);
      common += own.filter(n => other.includes(n)).length;
    }
    return { pair, recall: common / (10 * this.queries) };
  }

  async loadVectors() {
    await this.session.run('CREATE VECTOR INDEX near FOR (i:Item) ON i.v');
    await this.sql.query(`CREATE EXTENSION vector; CREATE TABLE items (n int, v vector(${DIMENSIONS}) STORAGE PLAIN)`);
    return this.load(vectorOf, 'CREATE (:Item {n: row[0], v: row[1]})',
      'INSERT INTO items SELECT n, v::vector FROM unnest($1::int[], $2::text[]) AS t(n, v)', JSON.stringify);
  }

  async exact() {
    const [first] = await timed(() => this.session.run(NEAREST, { query: vectorOf(2 * this.count - 1) }));
    const quiet = await this.nearest();
    // pgvector adds in single precision, which can swap two nearly equal scores.
    assert.ok(quiet.recall >= 0.998, `the answers differ: ${quiet.recall}`);
    const written = await this.nearest(i =>
      this.session.run('CREATE (:Item {n: -1, v: $v})', { v: normal(3 * this.count + i) }));
    return { first, quiet: quiet.pair, written: written.pair };
  }

  async approximate() {
    const [build] = await timed(() => this.sql.query('CREATE INDEX ON items USING hnsw (v vector_cosine_ops)'));
    return { build, ...await this.nearest() };
  }

  async loadTexts() {
    await this.session.run('CREATE FULLTEXT INDEX words FOR (p:Page) ON EACH [p.text]');
    await this.sql.query('CREATE TABLE pages (n int, text text, words tsvector); CREATE INDEX ON pages USING gin (words)');
    return this.load(textOf, 'CREATE (:Page {n: row[0], text: row[1]})',
      `INSERT INTO pages SELECT n, t, to_tsvector('simple', t) FROM unnest($1::int[], $2::text[]) AS u(n, t)`, String);
  }

  async texts() {
    const results = { rare: [[], []], common: [[], []] };
    for (const [name, first] of [['rare', 5000], ['common', 50]]) {
      for (let i = 0; i < 20; ++i) {
        const words = [word(first + i), word(2 * first + i)];
        const [own, other] = await this.both(results[name],
          [`CALL db.index.fulltext.queryNodes('words', $query, {limit: 10}) YIELD node RETURN node.n`, { query: words.join(' ') }],
          [`SELECT n FROM pages, to_tsquery('simple', $1) AS q WHERE words @@ q ORDER BY ts_rank(words, q) DESC LIMIT 10`,
            [words.join(' | ')]]);
        assert.equal(own.length, other.length);
      }
    }
    return results;
  }
}

export async function search(job, [cluster]) {
  const sql = new (load('pg').Client)(`postgres://bench@${job.postgres}/postgres`);
  await sql.connect();
  return cluster.inSession(0, session => new Steps(job, session, sql)[job.step]());
}
