// Workloads that time one call after another on the graph of persons, over gRPC and over Bolt.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { forRounds, neo4j, takeTurns, timed } from './common.mjs';
import { TIMEOUT_MS, connect } from './grpc.mjs';

const LOOKUP = 'MATCH (p:Person {id: $id}) RETURN p.age';
const hops = count => `MATCH (a:Person {id: $id})${'-[:KNOWS]->()'.repeat(count - 1)}-[:KNOWS]->(b)
                       RETURN count(DISTINCT b.id)`;

// The operations of the peers' runners that `job.only` names, as Cypher over gRPC. The timing loop
// and the samples are those of the peers' lib.mjs, which takes the data folder from the arguments.
export async function graphOperations(job) {
  process.argv[2] = job.data;
  const { R: results, op, ids, names, pairs } = await import(pathToFileURL(job.library));
  const { emptyCall, query, close } = connect(job.grpc);
  const read = async (text, parameters) => (await query(text, parameters, true)).first;
  const create = async (text, parameters) => {
    const { counters } = await query(text, parameters, false);
    assert.equal((counters?.nodesCreated ?? 0) + (counters?.relationshipsCreated ?? 0), 1, text);
  };
  const BOTH = 'MATCH (a:Person {id: $a}), (b:Person {id: $b})';
  let nextId = 10_000_000;
  const operations = {
    'empty call': [ids(1000), emptyCall],
    'point by id': [ids(1000), id => read(LOOKUP, { id })],
    'point by property, no idx':
      [names(200), n => read('MATCH (p:Person) WHERE p.lastName = $n RETURN p.age', { n })],
    '1-hop count distinct': [ids(500), id => read(hops(1), { id })],
    '2-hop count distinct': [ids(300), id => read(hops(2), { id })],
    '3-hop count distinct': [ids(200), id => read(hops(3), { id })],
    'shortest path <=10': [pairs(50), ([a, b]) => read(
      `${BOTH} MATCH p = shortestPath((a)-[:KNOWS*1..10]->(b)) RETURN length(p)`, { a, b })],
    'insert node, autocommit': [ids(300), () => create(
      `CREATE (:Person {id: $id, firstName: 'New', lastName: 'Node', age: 30, city: 'City001',
                        creationDate: 1})`, { id: nextId++ })],
    'insert edge, autocommit': [pairs(200), ([a, b]) => create(
      `${BOTH} CREATE (a)-[:KNOWS {creationDate: 1}]->(b)`, { a, b })],
  };
  // The gRPC client is JavaScript and is slow until it has been compiled. These calls read no data.
  for (let i = 0; i < job.warm_up_calls; i++) {
    await emptyCall();
    await read('RETURN $i', { i });
  }
  for (const name of job.only) await op(name, ...operations[name], { budgetMs: TIMEOUT_MS });
  close();
  return results;
}

// Returns the times of each round over Bolt and over gRPC, for each query.
export async function protocols(job, [cluster]) {
  const grpc = connect(job.grpc);
  const session = cluster.drivers[0].session({ defaultAccessMode: 'READ' });
  const clients = [
    async (text, id) => (await session.run(text, { id: neo4j.int(id) })).records[0].get(0),
    async (text, id) => (await grpc.query(text, { id }, true)).first,
  ];
  const ids = JSON.parse(fs.readFileSync(job.samples, 'utf8')).ids.slice(0, job.calls);
  const results = {};
  for (const [title, text] of [['Point lookup', LOOKUP], ['2 hops', hops(2)]]) {
    const sides = await takeTurns(clients, forRounds(job.rounds), async client => {
      const calls = [];
      for (const id of ids) calls.push(await timed(() => client(text, id)));
      return calls;
    });
    assert.deepEqual(...sides.map(rounds => rounds.flat().map(([, answer]) => answer)));
    results[title] = sides.map(rounds => rounds.map(calls => calls.map(([ms]) => ms)));
  }
  grpc.close();
  return results;
}

export function slowReader({ thousands }, [cluster]) {
  const text = `UNWIND range(1, ${thousands}) AS a UNWIND range(1, 1000) AS b RETURN a, b, $pad`;
  return cluster.inSession(0, async session => {
    let rows = 0;
    for await (const record of session.run(text, { pad: 'x'.repeat(200) })) {
      assert.equal(record.length, 3);
      if (++rows % 10_000 === 0) await sleep(100);
    }
    assert.equal(rows, thousands * 1000);
  });
}

// Returns the times from creating a routing driver to its first answer.
export async function firstAnswer({ address, drivers }) {
  const samples = [];
  for (let i = 0; i < 2 * drivers; ++i) {
    let driver;
    const [ms, { records }] = await timed(() => {
      driver = neo4j.driver(`neo4j://${address}`, undefined, { disableLosslessIntegers: true });
      return driver.executeQuery('MATCH (p:Person) RETURN count(p)');
    });
    await driver.close();
    assert.equal(records[0].get(0), 1);
    samples.push(ms);
  }
  return samples.slice(drivers);  // The first half warms Node.js up.
}
