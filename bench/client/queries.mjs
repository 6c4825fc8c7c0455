// Queries on the social network, in GraphDB or in Kuzu. The fields of the job:
//   data       the folder that bench/social_graph.py wrote
//   files      query files. "// query: NAME" begins a query, and "// for Kuzu:" its translation.
//              A file without such lines is one query.
//   only       a regular expression for the names of the queries to run
//   kuzu       the path of a Kuzu database, which is loaded if it does not exist, with `threads`
//   memory     the bytes of Kuzu's buffer pool, instead of its default
//   beside     "writes": 100 writes a second run beside the queries
//              "probes": a client measures its writes alone and beside the queries
//   timeout_ms of one query
//   seconds    how long each query is repeated, beyond its `rounds`
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { load, rowsOf, timed } from './common.mjs';

const ROUNDS_MS_MAX = 10_000;  // after this, one counted round is enough
const WRITE_PERIOD_MS = 10;
const FLOAT_DIGITS = 9;

function readQueries(file) {
  const text = fs.readFileSync(file, 'utf8');
  const [, ...parts] = text.split(/^\/\/ query: /m);
  if (parts.length === 0) parts.push(`LSQB ${path.basename(file, '.cypher')}\n${text}`);
  return parts.map(part => {
    const [ours, kuzu] = part.slice(part.indexOf('\n') + 1).split(/^\/\/ for Kuzu:\n/m);
    return { name: part.slice(0, part.indexOf('\n')), file, ours, kuzu: kuzu ?? ours };
  });
}

// Kuzu plans badly for a type that connects several pairs of labels, and a node has only one label
// there. So each pair also gets a table of its own, and posts and comments are copied to Message.
function loadKuzu(connection, data, graph) {
  const define = columns => columns.map(column => {
    const [name, type] = column.split(':');
    return `, ${name} ${type === 'long' ? 'INT64' : 'STRING'}`;
  }).join('');
  const copy = (table, file, more = '') => connection.querySync(
    `COPY ${table} FROM '${path.join(data, file)}' (skip=1, header=false, auto_detect=false${more})`);
  for (const [label, columns] of Object.entries(graph.labels)) {
    connection.querySync(`CREATE NODE TABLE ${label}(id INT64 PRIMARY KEY${define(columns)})`);
    copy(label, `${label}.csv`);
  }
  for (const type of new Set(graph.edges.map(edge => edge[1]))) {
    const edges = graph.edges.filter(edge => edge[1] === type);
    const ends = edges.map(([start, , end]) => `FROM ${start} TO ${end}`).join(', ');
    connection.querySync(`CREATE REL TABLE ${type}(${ends}${define(edges[0][4])})`);
    for (const [start, , end, file] of edges) copy(type, file, `, from='${start}', to='${end}'`);
  }
  connection.querySync(`CREATE NODE TABLE Message(id INT64 PRIMARY KEY${define(graph.labels.Post)})`);
  const values = graph.labels.Post.map(column => `, m.${column.split(':')[0]}`).join('');
  connection.querySync(`COPY Message FROM (MATCH (m:Post:Comment) RETURN m.id${values})`);
  const views = label => label === 'Post' || label === 'Comment' ? [label, 'Message'] : [label];
  for (const [first, type, last, file, columns] of graph.edges) {
    for (const [start, end] of views(first).flatMap(one => views(last).map(other => [one, other]))) {
      const table = `${start}_${type}_${end}`;
      connection.querySync(`CREATE REL TABLE IF NOT EXISTS ${table}(FROM ${start} TO ${end}${define(columns)})`);
      copy(table, file);
    }
  }
  connection.querySync('CHECKPOINT');
}

// Names the table of each single hop between two nodes that have one label each.
function withOwnTables(text) {
  const labels = new Map([...text.matchAll(/\((\w+):(\w+)[ )]/g)].map(match => [match[1], match[2]]));
  const labelOf = node => node.match(/^\w*:(\w+)( |$)/)?.[1] ?? labels.get(node);
  return text.replace(/(?<=\(([^()]*)\)\s*(<?)-\[\w*:)(\w+)(?=\]->?\(([^()]*)\))/g, (_, left, back, type, right) => {
    const [start, end] = (back ? [right, left] : [left, right]).map(labelOf);
    return start && end ? `${start}_${type}_${end}` : type;
  });
}

function openKuzu(job) {
  const kuzu = load('kuzu');
  const loaded = fs.existsSync(job.kuzu);
  const database = new kuzu.Database(job.kuzu, job.memory ?? 0);
  const connection = new kuzu.Connection(database, job.threads);
  if (!loaded) loadKuzu(connection, job.data, job.graph);
  connection.setQueryTimeout(job.timeout_ms);
  const prepared = new Map();
  return {
    textOf: query => withOwnTables(query.kuzu),
    async run(text, parameters) {
      if (!prepared.has(text)) prepared.set(text, connection.prepareSync(text));
      const result = connection.executeSync(prepared.get(text), parameters);
      const rows = result.getAllSync().map(Object.values);
      result.close();
      return rows;
    },
    close: () => connection.closeSync(),
  };
}

function openBolt(job, cluster) {
  const session = cluster.drivers[0].session();
  return {
    textOf: query => query.ours,
    run: (text, parameters) => rowsOf(session, text, parameters, { timeout: job.timeout_ms }),
    close: () => session.close(),
  };
}

function answerText(rows) {
  const plain = (key, value) => typeof value === 'bigint' || typeof value === 'number'
    ? Number.isInteger(Number(value)) ? Number(value) : Number(value.toPrecision(FLOAT_DIGITS))
    : value;
  return rows.map(row => JSON.stringify(row, plain)).sort().join('\n');
}

// A round runs the query once with each set of parameters. The first round is not counted.
async function measure(job, engine, query) {
  const text = engine.textOf(query);
  const names = [...text.matchAll(/\$(\w+)/g)].map(match => match[1]);
  const samples = job.graph.samples.slice(0, names.length === 0 ? 1 : undefined).map(
    sample => Object.fromEntries(names.map(name => [name, sample[name]])));
  const result = { file: path.basename(query.file), answers: [] };
  const rounds = [];
  const start = performance.now();
  const continues = elapsed => rounds.length < 2 || elapsed < 1000 * job.seconds
    || (rounds.length <= job.rounds && elapsed < ROUNDS_MS_MAX);
  while (continues(performance.now() - start)) {
    const begin = performance.now();
    for (const sample of samples) {
      const rows = await engine.run(text, sample);
      result.first_ms ??= performance.now() - begin;
      if (rounds.length === 0) result.answers.push(answerText(rows));
    }
    rounds.push((performance.now() - begin) / samples.length);
  }
  return { ...result, rounds: rounds.slice(1) };
}

async function measureAll(job, engine) {
  const results = {};
  for (const query of job.files.flatMap(readQueries)) {
    if (!new RegExp(job.only ?? '').test(query.name)) continue;
    results[query.name] = await measure(job, engine, query).catch(error => ({ error: error.message }));
  }
  return results;
}

// The writes change the labels and types that the queries read.
const WRITES = [
  `MATCH (p:Person {id: $person}), (m:Comment {id: $comment}), (t:Tag {id: 1})
   CREATE (c:Comment:Message {id: $id, creationDate: $since, browserUsed: 'Chrome', content: 'new', length: 3}),
          (c)-[:HAS_CREATOR]->(p), (c)-[:REPLY_OF]->(m), (c)-[:HAS_TAG]->(t)`,
  'MATCH (m:Comment {id: $comment}) SET m.length = $id % 100',
  'MATCH (a:Person {id: $person}), (b:Person {id: $other}) CREATE (a)-[:KNOWS {creationDate: $id}]->(b)',
  'MATCH (:Person {id: $person})-[k:KNOWS]->(:Person {id: $other}) DELETE k',
];

// Returns the time of each write. One begins in each period, or as soon as the last has ended.
async function write(job, cluster, texts, periodMs, running) {
  const engine = openBolt(job, cluster);
  const times = [];
  const firstId = Date.now() * 1000;
  for (const start = performance.now(); running();) {
    const i = times.length;
    const sample = job.graph.samples[Math.floor(i / texts.length) % job.graph.samples.length];
    const [ms] = await timed(() => engine.run(texts[i % texts.length], { ...sample, id: firstId + i }));
    times.push(ms);
    const pause = start + times.length * periodMs - performance.now();
    if (pause > 0) await sleep(pause);
  }
  await engine.close();
  return times;
}

export async function queries(job, [cluster]) {
  job.graph = JSON.parse(fs.readFileSync(path.join(job.data, 'graph.json'), 'utf8'));
  const engine = job.kuzu ? openKuzu(job) : openBolt(job, cluster);
  // The client is slow until it has been compiled. These statements read no data.
  for (let i = 0; i < job.warm_up_calls; i++) await engine.run('RETURN $i + 1', { i });
  const probes = job.beside === 'probes';
  const writes = probes ? [[WRITES[1]], WRITE_PERIOD_MS / 2] : [WRITES, WRITE_PERIOD_MS];
  const end = performance.now() + 1000 * job.seconds;
  const alone = probes ? await write(job, cluster, ...writes, () => performance.now() < end) : [];
  let running = true;
  const writing = job.beside ? write(job, cluster, ...writes, () => running) : [];
  const [ms, results] = await timed(() => measureAll(job, engine));
  running = false;
  const beside = await writing;
  await engine.close();
  return { queries: results, ms, writes_alone: alone, writes_beside: beside };
}
