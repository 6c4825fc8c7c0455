// Runs the random queries of one seed on one engine. A peer may crash, so each seed has a process
// of its own, and each answer is printed at once as a line of JSON.
import fs from 'node:fs';
import { load, rowsOf } from './common.mjs';
import { Draw } from './draw.mjs';

const QUERIES = 200;

// Each returns a function from a statement to its rows.
async function openKuzu() {
  const { Connection, Database } = load('kuzu');
  const connection = new Connection(new Database(':memory:', 256 << 20, true, false, 2 ** 30), 1);
  const run = async text => (await (await connection.query(text)).getAll()).map(Object.values);
  for (const label of 'AB') {
    await run(`CREATE NODE TABLE ${label}(id INT64 PRIMARY KEY, n INT64, s STRING, f DOUBLE)`);
  }
  for (const type of 'RSD') {
    await run(`CREATE REL TABLE ${type}(FROM A TO A, FROM A TO B, FROM B TO A, FROM B TO B,
               id INT64, w INT64)`);
  }
  return run;
}

async function openGrafeo() {
  const database = load('@grafeo-db/js').GrafeoDB.create();
  return async text => (await database.executeCypher(text)).rows();
}

async function openGraphDb(cluster) {
  const session = cluster.drivers[0].session();
  const run = text => rowsOf(session, text);
  await run('MATCH (n) DETACH DELETE n');
  return run;
}

const plain = value => (['number', 'bigint'].includes(typeof value)
  ? Number(Number(value).toPrecision(12)) : value ?? null);

export async function answers({ seed, engine }, [cluster]) {
  const run = await { kuzu: openKuzu, grafeo: openGrafeo, graphdb: openGraphDb }[engine](cluster);
  const draw = new Draw(seed);
  for (const statement of draw.graph()) await run(statement);
  for (let i = 0; i < QUERIES; ++i) {
    const query = draw.query();
    const answer = await run(query).then(
      rows => ({ rows: rows.map(row => JSON.stringify(row.map(plain))) }),
      error => ({ error: error.message }));
    if (!query.includes('ORDER BY')) answer.rows?.sort();
    fs.writeFileSync(1, `${JSON.stringify({ query, ...answer })}\n`);
  }
}
