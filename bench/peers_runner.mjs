// The GraphDB runner of bench/compare_peers: the peers' operations, as Cypher over gRPC.
//
//   node peers_runner.mjs DATA RESULT_PREFIX PEERS_FOLDER ADDRESS all|hops|indexed
//
// The graph is already loaded. The timing loop and the samples are those of PEERS_FOLDER/lib.mjs,
// which reads the first two arguments. The gRPC packages are installed in the current folder.
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { TIMEOUT_MS, connect } from './grpc_client.mjs';

const [peersFolder, address, selection] = process.argv.slice(4);
const { op, done, ids, names, pairs } = await import(pathToFileURL(path.join(peersFolder, 'lib.mjs')));
const { emptyCall, query, close } = connect(address);

const WARMUP_CALLS = 2000;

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
close();
