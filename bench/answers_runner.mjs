// The client of bench/compare_answers: runs the queries of one seed on one engine, and prints a line
// of JSON for each. A peer may crash, so each seed has a process of its own.
//
//   node answers_runner.mjs SEED kuzu|grafeo|BOLT_URL
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { Draw } from './answers_draw.mjs';

const QUERIES = 200;
const require = createRequire(`${process.cwd()}/`);
const [seed, engine] = process.argv.slice(2);

// Each returns a function from a statement to its rows.
async function openKuzu() {
  const { Connection, Database } = require('kuzu');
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
  const database = require('@grafeo-db/js').GrafeoDB.create();
  return async text => (await database.executeCypher(text)).rows();
}

async function openGraphDb() {
  const session = require('neo4j-driver').driver(engine, undefined, { useBigInt: true }).session();
  const run = async text => (await session.run(text)).records.map(record => [...record.values()]);
  await run('MATCH (n) DETACH DELETE n');
  return run;
}

const plain = value => (['number', 'bigint'].includes(typeof value)
  ? Number(Number(value).toPrecision(12)) : value ?? null);

const run = await ({ kuzu: openKuzu, grafeo: openGrafeo }[engine] ?? openGraphDb)();
const draw = new Draw(Number(seed));
for (const statement of draw.graph()) await run(statement);
for (let i = 0; i < QUERIES; ++i) {
  const query = draw.query();
  const answer = await run(query).then(
    rows => ({ rows: rows.map(row => JSON.stringify(row.map(plain))) }),
    error => ({ error: error.message }));
  if (!query.includes('ORDER BY')) answer.rows?.sort();
  fs.writeFileSync(1, `${JSON.stringify({ query, ...answer })}\n`);
}
process.exit(0);
