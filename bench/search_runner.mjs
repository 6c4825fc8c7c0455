// The client of bench/compare_search. Its packages are installed in the current folder.
//
//   node search_runner.mjs STEP BOLT_ADDRESS POSTGRES_ADDRESS COUNT
//
// Prints a JSON object. A pair has the milliseconds of GraphDB and of PostgreSQL.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

const load = createRequire(`${process.cwd()}/`);
const [step, bolt, postgres, countText] = process.argv.slice(2);
const count = Number(countText);
const DIMENSIONS = 384;
const TOPICS = 100;
const QUERIES = 100;
const BATCH = 500;
const WORDS = 50_000;

const driver = load('neo4j-driver').driver(`bolt://${bolt}`);
const session = driver.session();
const sql = new (load('pg').Client)(`postgres://bench@${postgres}/postgres`);
await sql.connect();

function uniform(seed) {
  let state = Math.imul(seed + 1, 0x9e3779b1);
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let bits = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    bits = Math.imul(bits ^ (bits >>> 15), 0x735a2d97);
    return (((bits ^ (bits >>> 15)) >>> 0) + 0.5) / 2 ** 32;
  };
}

function normal(seed) {
  const next = uniform(seed);
  return Array.from({ length: DIMENSIONS }, () => Math.sqrt(-2 * Math.log(next())) * Math.cos(2 * Math.PI * next()));
}

// A vector is one of a few topics plus as much noise. Both systems get the same 32-bit values.
const topics = Array.from({ length: TOPICS }, (_, topic) => normal(-2 - topic));
const vectorOf = (n) => normal(n).map((x, i) => Math.fround(x + topics[n % TOPICS][i]));

// The frequency of a word is inversely proportional to its number.
const word = (number) => `w${number}x`;
function textOf(n) {
  const next = uniform(n);
  return Array.from({ length: 40 }, () => word(Math.floor(WORDS ** next()))).join(' ');
}

const median = (times) => times.sort((a, b) => a - b)[times.length >> 1];
async function timed(times, action) {
  const begin = performance.now();
  const result = await action();
  times.push(performance.now() - begin);
  return result;
}
const column = async (text, parameters) => (await session.run(text, parameters)).records.map((row) => row.get(0));
const sqlColumn = async (text, values) => (await sql.query(text, values)).rows.map(({ n }) => n);

async function loadBoth(valueOf, create, insert, toSql) {
  const times = [[], []];
  for (let first = 0; first < count; first += BATCH) {
    const rows = Array.from({ length: Math.min(BATCH, count - first) }, (_, i) => [first + i, valueOf(first + i)]);
    await timed(times[0], () => session.run(`UNWIND $rows AS row ${create}`, { rows }));
    await timed(times[1], () => sql.query(insert, [rows.map((row) => row[0]), rows.map((row) => toSql(row[1]))]));
  }
  await sql.query('VACUUM ANALYZE');
  await sql.query('CHECKPOINT');
  return times.map((some) => some.reduce((a, b) => a + b));
}

const nearest = (query) => column(`CALL db.index.vector.queryNodes('near', 10, $query) YIELD node RETURN node.n`, { query });
const sqlNearest = (query) => sqlColumn('SELECT n FROM items ORDER BY v <=> $1 LIMIT 10', [JSON.stringify(query)]);

// The systems take turns, so that both meet the same noise.
async function compareNearest(before = async () => {}) {
  const times = [[], []];
  let common = 0;
  for (let i = 0; i < QUERIES; ++i) {
    const query = vectorOf(count + i);
    await before(i);
    const own = await timed(times[0], () => nearest(query));
    const other = await timed(times[1], () => sqlNearest(query));
    common += own.filter((n) => other.includes(n)).length;
  }
  return { times: times.map(median), recall: common / (10 * QUERIES) };
}

const steps = {
  async loadVectors() {
    await session.run('CREATE VECTOR INDEX near FOR (i:Item) ON i.v');
    await sql.query(`CREATE EXTENSION vector; CREATE TABLE items (n int, v vector(${DIMENSIONS}) STORAGE PLAIN)`);
    return {
      'Loading the vectors': await loadBoth(vectorOf, 'CREATE (:Item {n: row[0], v: row[1]})',
        'INSERT INTO items SELECT n, v::vector FROM unnest($1::int[], $2::text[]) AS t(n, v)', JSON.stringify),
    };
  },

  async exact() {
    const first = [];
    await timed(first, () => nearest(vectorOf(-1 + 2 * count)));
    const quiet = await compareNearest();
    // pgvector adds in single precision, which can swap two nearly equal scores.
    assert.ok(quiet.recall >= 0.998, `the answers differ: ${quiet.recall}`);
    const written = await compareNearest((i) =>
      session.run('CREATE (:Item {n: -1, v: $v})', { v: normal(3 * count + i) }));
    return {
      'Top 10 vectors, against an exact scan': quiet.times,
      'The same, each after a write to GraphDB': written.times,
      'The first search of GraphDB, ms': first[0],
    };
  },

  async approximate() {
    const build = [];
    await timed(build, () => sql.query('CREATE INDEX ON items USING hnsw (v vector_cosine_ops)'));
    const { times, recall } = await compareNearest();
    return { 'Top 10 vectors, against HNSW': times, 'Recall of HNSW': recall, 'Building HNSW, s': build[0] / 1000 };
  },

  async loadTexts() {
    await session.run('CREATE FULLTEXT INDEX words FOR (p:Page) ON EACH [p.text]');
    await sql.query('CREATE TABLE pages (n int, text text, words tsvector); CREATE INDEX ON pages USING gin (words)');
    return {
      'Loading the documents, with their index': await loadBoth(textOf, 'CREATE (:Page {n: row[0], text: row[1]})',
        `INSERT INTO pages SELECT n, t, to_tsvector('simple', t) FROM unnest($1::int[], $2::text[]) AS u(n, t)`, String),
    };
  },

  async texts() {
    const results = {};
    for (const [name, first] of [['rare', 5000], ['common', 50]]) {
      const times = [[], []];
      for (let i = 0; i < 20; ++i) {
        const words = [word(first + i), word(2 * first + i)];
        const own = await timed(times[0], () => column(
          `CALL db.index.fulltext.queryNodes('words', $query, {limit: 10}) YIELD node RETURN node.n`, { query: words.join(' ') }));
        const other = await timed(times[1], () => sqlColumn(
          `SELECT n FROM pages, to_tsquery('simple', $1) AS q WHERE words @@ q ORDER BY ts_rank(words, q) DESC LIMIT 10`,
          [words.join(' | ')]));
        assert.equal(own.length, other.length);
      }
      results[`Top 10 documents for two ${name} words`] = times.map(median);
    }
    return results;
  },
};

console.log(JSON.stringify(await steps[step]()));
await Promise.all([session.close().then(() => driver.close()), sql.end()]);
