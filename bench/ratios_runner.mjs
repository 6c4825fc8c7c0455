// The parts of bench/compare_orders that compare GraphDB with itself.
//
//   node ratios_runner.mjs PART OPTIONS_AS_JSON
//
// Prints the samples of each contender as JSON. A time is null if the work has failed.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, forSeconds, neo4j, takeTurns, times } from './bolt_cluster.mjs';

const [part, json] = process.argv.slice(2);
const options = JSON.parse(json);

const INCREMENT = 'MATCH (c:Counter {id: $id}) SET c.n = c.n + 1';
const READ = 'MATCH (c:Counter {id: $id}) RETURN c.n';
const APPEND = 'CREATE (:Entry {counter: $id})';
const on = (text, id) => [text, { id: neo4j.int(id) }];

async function createCounters(cluster, count) {
  await cluster.constrain('Counter', 'id');
  await cluster.run(`UNWIND range(0, ${count - 1}) AS id CREATE (:Counter {id: id, n: 0})`);
}

// Clients on all gateways increment counter 0: by auto-commit, in a managed transaction, and as the
// second of three statements, of which the others use data of the client's own.
async function contended([cluster]) {
  await createCounters(cluster, 1 + options.clients);
  const autoCommit = client => cluster.run(...on(INCREMENT, 0), client)
    .then(() => ({ attempts: 1, committed: true }));
  const forms = [
    autoCommit,
    client => cluster.managed([on(INCREMENT, 0)], client),
    client => cluster.managed([on(READ, 1 + client), on(INCREMENT, 0), on(APPEND, 1 + client)],
                              client),
  ];
  let commits = 0;
  const turn = async form => {
    const calls = [];
    const { ms } = await cluster.measure(() => Promise.all(times(options.clients, async client => {
      for (let i = 0; i < options.transactions; ++i) calls.push(await form(client));
    })));
    commits += calls.filter(call => call.committed).length;
    assert.equal(await cluster.value(...on(READ, 0)), commits);
    return { ms: calls.every(call => call.committed) ? ms : null, calls: calls.length,
             repeated: calls.filter(call => call.attempts > 1).length };
  };
  await turn(autoCommit);  // warms up
  return takeTurns(forms, forSeconds(options.seconds), turn);
}

// The servers' CPU milliseconds for a managed transaction of one statement and of three. One client
// uses the nodes in turn, and what the cluster uses while idle is subtracted.
async function uncontended(clusters) {
  const COUNTERS = 1000;
  const forms = [id => [on(INCREMENT, id)], id => [on(READ, id), on(INCREMENT, id), on(APPEND, id)]];
  for (const cluster of clusters) await createCounters(cluster, COUNTERS);
  const done = new Map(clusters.map(cluster => [cluster, 0]));
  const turn = async cluster => {
    const costs = [];
    for (const form of forms) {
      costs.push(await cluster.measure(async () => {
        for (let i = 0; i < options.transactions; ++i) {
          const result = await cluster.managed(form((done.get(cluster) + i) % COUNTERS), i);
          assert.deepEqual(result, { attempts: 1, committed: true });
        }
        await sleep(20);  // the followers apply the last commit
      }));
      done.set(cluster, done.get(cluster) + options.transactions);
    }
    return costs;
  };
  await takeTurns(clusters, round => round < 2, turn);  // warms up
  const samples = await takeTurns(clusters, forSeconds(options.seconds), turn);
  await sleep(500);
  const idle = await Promise.all(clusters.map(cluster => cluster.measure(() => sleep(2000))));
  for (const cluster of clusters) {
    assert.equal(await cluster.value('MATCH (c:Counter) RETURN sum(c.n)'), done.get(cluster));
  }
  return samples.map((turns, place) => turns.map(costs => costs.map(({ cpu, ms }) =>
    (cpu - idle[place].cpu * ms / idle[place].ms) / options.transactions)));
}

// `searches` has pairs of a statement and the length that it must return. The first is the plain form.
async function shortest([cluster]) {
  const failed = new Set();
  const turn = async (search, timeout = options.timeoutMs) => {
    if (failed.has(search)) return null;
    const [text, length] = search;
    try {
      const begin = performance.now();
      const records = await cluster.run(text, {}, 0, { timeout });
      const ms = performance.now() - begin;
      assert.deepEqual(records.map(record => record.get(0)), [length], text);
      return ms;
    } catch (error) {
      // The search has exceeded its time or another of the server's limits.
      if (!error.code?.startsWith('Neo.') || error.code.endsWith('SyntaxError')) throw error;
      failed.add(search);
      return null;
    }
  };
  assert(await turn(options.searches[0], 60_000), 'the plain search has failed');  // fills the caches
  for (const search of options.searches.slice(1)) await turn(search);
  return takeTurns(options.searches, forSeconds(options.seconds), turn);
}

const clusters = options.clusters.map(one => new Cluster(one));
console.log(JSON.stringify(await { contended, uncontended, shortest }[part](clusters)));
await Promise.all(clusters.map(cluster => cluster.close()));
