// The GraphDB runner of bench/compare_peers: the peers' operations, as Cypher over gRPC.
//
//   node peers_runner.mjs DATA RESULT_PREFIX PEERS_FOLDER ADDRESS all|hops|indexed
//
// The graph is already loaded. The timing loop and the samples are those of PEERS_FOLDER/lib.mjs,
// which reads the first two arguments. The gRPC packages are installed in the current folder.
import { randomInt } from 'node:crypto';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const [peersFolder, address, selection] = process.argv.slice(4);
const { op, done, ids, names, pairs } = await import(pathToFileURL(path.join(peersFolder, 'lib.mjs')));
const require = createRequire(path.join(process.cwd(), 'package.json'));
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');

const WARMUP_CALLS = 2000;
const TIMEOUT_MS = 60_000;

const repository = fileURLToPath(new URL('..', import.meta.url));
const api = grpc.loadPackageDefinition(loader.loadSync(
  ['proto/service.proto', 'proto/health.proto'], { includeDirs: [repository], longs: Number }));
const graph = new api.graphdb.v1.GraphService(address, grpc.credentials.createInsecure(),
  { 'grpc.enable_http_proxy': 0 });
const health = new api.grpc.health.v1.Health(address, null, { channelOverride: graph.getChannel() });

const session = randomInt(1, 2 ** 47);
let sequence = 0;

function emptyCall() {
  return new Promise((resolve, reject) => {
    health.Check({}, error => (error ? reject(error) : resolve()));
  });
}

// Resolves to the first value of the result, or 0 if there is no row, and to the counters.
function query(text, parameters, readOnly) {
  const entries = Object.keys(parameters).sort().map(key => {
    const value = parameters[key];
    return { key, value: typeof value === 'string' ? { stringValue: value } : { intValue: value } };
  });
  const request = { timeoutMs: TIMEOUT_MS, query: { text, parameters: { entries }, readOnly } };
  if (!readOnly) Object.assign(request, { session, sequence: ++sequence });
  return new Promise((resolve, reject) => {
    let first;
    let counters;
    graph.Query(request).on('error', reject).on('data', ({ rows }) => {
      first ??= rows?.rows?.[0]?.values[0].intValue;
      counters = rows?.counters;
    }).on('end', () => resolve({ first: first ?? 0, counters }));
  });
}

async function read(text, parameters) {
  return (await query(text, parameters, true)).first;
}

async function create(text, parameters) {
  const { counters } = await query(text, parameters, false);
  if ((counters?.nodesCreated || 0) + (counters?.relationshipsCreated || 0) !== 1) {
    throw new Error(`expected one new element from: ${text}`);
  }
}

const hops = count => id => read(
  `MATCH (a:Person {id: $id})${'-[:KNOWS]->()'.repeat(count - 1)}-[:KNOWS]->(b) RETURN count(DISTINCT b.id)`,
  { id });
let nextId = 10_000_000;

// The name, the selections that include it besides "all", the samples, and the operation.
const operations = [
  ['empty call', ['hops', 'indexed'], ids(1000), emptyCall],
  ['point by id', ['indexed'], ids(1000), id => read('MATCH (p:Person {id: $id}) RETURN p.age', { id })],
  ['point by property, no idx', [], names(200),
    n => read('MATCH (p:Person) WHERE p.lastName = $n RETURN p.age', { n })],
  ['1-hop count distinct', ['hops'], ids(500), hops(1)],
  ['2-hop count distinct', ['hops'], ids(300), hops(2)],
  ['3-hop count distinct', ['hops'], ids(200), hops(3)],
  ['shortest path <=10', [], pairs(50), ([a, b]) => read(
    'MATCH (a:Person {id: $a}), (b:Person {id: $b}) MATCH p = shortestPath((a)-[:KNOWS*1..10]->(b)) RETURN length(p)',
    { a, b })],
  ['insert node, autocommit', ['indexed'], ids(300), () => create(
    "CREATE (:Person {id: $id, firstName: 'New', lastName: 'Node', age: 30, city: 'City001', creationDate: 1})",
    { id: nextId++ })],
  ['insert edge, autocommit', ['indexed'], pairs(200), ([a, b]) => create(
    'MATCH (a:Person {id: $a}), (b:Person {id: $b}) CREATE (a)-[:KNOWS {creationDate: 1}]->(b)', { a, b })],
];

// The gRPC client is JavaScript and is slow until it has been compiled. These calls read no data.
for (let i = 0; i < WARMUP_CALLS; i++) {
  await emptyCall();
  await read('RETURN $i', { i });
}
for (const [name, selections, samples, operation] of operations) {
  if (selection === 'all' || selections.includes(selection)) {
    await op(name, samples, operation, { budgetMs: TIMEOUT_MS });
  }
}
done('GraphDB');
graph.close();
