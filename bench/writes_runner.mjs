// The client of bench/compare_writes. bench/compare_orders also uses the part `large`.
//
//   node writes_runner.mjs PART OPTIONS_AS_JSON
//
// `clusters` in the options has the Bolt addresses and the process ids of each cluster. The result
// is printed as JSON. Every part checks that the stored data equals what was acknowledged.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, median, neo4j, times } from './bolt_cluster.mjs';

const [part, json] = process.argv.slice(2);
const options = JSON.parse(json);

// CPU milliseconds and rate of each operation on each cluster. One client uses the nodes in turn.
async function cost(clusters) {
  const keys = times(2000, () => randomUUID());
  const operations = {
    insert: () => ['CREATE (:U {key: $key})', { key: randomUUID() }],
    merge: () => ['MERGE (:U {key: $key})', { key: randomUUID() }],
    lookup: i => ['MATCH (u:U {key: $key}) RETURN u.key', { key: keys[i % keys.length] }],
    plain: () => ['CREATE (:Plain {key: $key})', { key: randomUUID() }],
  };
  for (const cluster of clusters) {
    await cluster.constrain('U', 'key');
    await cluster.run('UNWIND $keys AS key CREATE (:U {key: key})', { keys });
  }
  const samples = clusters.map(() => ({}));
  for (let round = -1; round < options.rounds; ++round) {  // the first one warms up
    for (const [place, cluster] of clusters.entries()) {
      const idle = await cluster.measure(() => sleep(1000));
      for (const [name, make] of Object.entries(operations)) {
        const { cpu, ms } = await cluster.measure(async () => {
          for (let i = 0; i < options.operations; ++i) {
            const records = await cluster.run(...make(i), i);
            assert.equal(records.length, name === 'lookup' ? 1 : 0);
          }
        });
        if (round < 0) continue;
        (samples[place][name] ??= []).push([(cpu - idle.cpu * ms / idle.ms) / options.operations,
                                            options.operations / ms * 1000]);
      }
    }
  }
  for (const cluster of clusters) {
    assert.equal(await cluster.value('MATCH (u:U) RETURN count(u)'),
                 keys.length + 2 * (options.rounds + 1) * options.operations);
  }
  return samples.map(all => Object.fromEntries(Object.entries(all).map(([name, rounds]) =>
    [name, { cpu: median(rounds.map(one => one[0])), rate: median(rounds.map(one => one[1])) }])));
}

// Runs `clients` loops of `attempts` explicit transactions.
async function contend(cluster, clients, attempts, text, parametersOf) {
  let committed = 0;
  const { ms } = await cluster.measure(() => Promise.all(times(clients, async client => {
    for (let i = 0; i < attempts; ++i) {
      if (await cluster.attempt(text, parametersOf(), client)) ++committed;
    }
  })));
  return { committed, attempts: clients * attempts, ms };
}

async function loaders([cluster]) {
  const results = [];
  for (const [label, unique] of [['Constrained', true], ['Indexed', false]]) {
    if (unique) await cluster.constrain(label, 'key');
    if (!unique) await cluster.run(`CREATE INDEX FOR (n:${label}) ON (n.key)`);
    let rows = 0;
    for (const [batch, attempts] of options.batches) {
      const result = await contend(
        cluster, 4, attempts, `UNWIND $rows AS row MERGE (u:${label} {key: row.key}) SET u.n = row.n`,
        () => ({ rows: times(batch, n => ({ key: randomUUID(), n })) }));
      rows += result.committed * batch;
      assert.equal(await cluster.value(`MATCH (u:${label}) RETURN count(u)`), rows);
      results.push({ unique, batch, ...result });
    }
  }
  return results;
}

async function hub([cluster]) {
  await cluster.constrain('Leaf', 'id');
  await cluster.constrain('Hub', 'id');
  const results = [];
  for (const merge of ['MERGE (h)-[:R]->(:Leaf {id: $id})',
                       'MERGE (l:Leaf {id: $id}) MERGE (h)-[:R]->(l)']) {
    await cluster.run('CREATE (:Hub {id: $merge})', { merge });
    const result = await contend(cluster, 8, options.attempts, `MATCH (h:Hub {id: $merge}) ${merge}`,
                                 () => ({ merge, id: randomUUID() }));
    assert.equal(await cluster.value('MATCH (:Hub {id: $merge})-[r]->() RETURN count(r)', { merge }),
                 result.committed);
    results.push({ merge, ...result });
  }
  return results;
}

// The time of one statement that updates all nodes, alone and beside small writes to them. The
// time is null if the statement is `managed` and the driver has given up.
async function large([cluster]) {
  await cluster.run('CREATE INDEX FOR (n:Item) ON (n.id)');
  await cluster.run('UNWIND range(1, toInteger($nodes)) AS id CREATE (:Item {id: id, hits: 0})',
                    { nodes: options.nodes });
  let flag = 0;
  const updateAll = async () => {
    await sleep(options.pauseMs);
    const statement = ['MATCH (n:Item) SET n.flag = $flag', { flag: ++flag }];
    const config = { timeout: 60_000 };
    let committed = true;
    const { ms } = await cluster.measure(async () => {
      if (options.managed) ({ committed } = await cluster.managed([statement], 2, config));
      else await cluster.run(...statement, 2, config);
    });
    if (!committed) return null;
    assert.equal(await cluster.value('MATCH (n:Item {flag: $flag}) RETURN count(n)', { flag }),
                 options.nodes);
    return ms;
  };
  const [alone, beside, small] = [[], [], []];
  for (let round = 0; round < options.rounds && !beside.includes(null); ++round) {
    alone.push(await updateAll());
    let running = true;
    const writers = times(2, async node => {
      for (; running; await sleep(50)) {
        const id = neo4j.int(1 + Math.floor(Math.random() * options.nodes));
        const begin = performance.now();
        await cluster.run('MATCH (n:Item {id: $id}) SET n.hits = n.hits + 1', { id }, node);
        small.push(performance.now() - begin);
      }
    });
    beside.push(await updateAll());
    running = false;
    await Promise.all(writers);
  }
  assert.equal(await cluster.value('MATCH (n:Item) RETURN sum(n.hits)'), small.length);
  assert(!alone.includes(null), 'the update has failed although it ran alone');
  return { alone: median(alone), beside: beside.includes(null) ? null : median(beside),
           slowest: Math.max(...beside), smallSlowest: Math.max(...small) };
}

// Clients on all gateways increment one counter.
async function counter([cluster]) {
  await cluster.constrain('Counter', 'id');
  await cluster.run('CREATE (:Counter {id: 1, n: 0})');
  const latencies = [];
  const { ms } = await cluster.measure(() => Promise.all(times(12, async client => {
    for (let i = 0; i < options.attempts; ++i) {
      const begin = performance.now();
      await cluster.run('MATCH (c:Counter {id: 1}) SET c.n = c.n + 1', {}, client);
      latencies.push(performance.now() - begin);
    }
  })));
  assert.equal(await cluster.value('MATCH (c:Counter) RETURN c.n'), latencies.length);
  return { rate: latencies.length / ms * 1000, median: median(latencies),
           slowest: Math.max(...latencies) };
}

// Rows per second of CALL { } IN TRANSACTIONS, without and with CONCURRENT.
async function concurrent([cluster]) {
  await cluster.constrain('Row', 'key');
  const rates = [];
  for (const how of ['', '4 CONCURRENT']) {
    const keys = times(options.rows, () => randomUUID());
    const { ms } = await cluster.measure(() => cluster.run(
      `UNWIND $keys AS key CALL (key) { MERGE (:Row {key: key}) } IN ${how} TRANSACTIONS OF 500 ROWS`,
      { keys }, 0, { timeout: 300_000 }));
    rates.push(options.rows / ms * 1000);
  }
  assert.equal(await cluster.value('MATCH (r:Row) RETURN count(r)'), 2 * options.rows);
  return rates;
}

const clusters = options.clusters.map(one => new Cluster(one));
const parts = { cost, loaders, hub, large, counter, concurrent };
console.log(JSON.stringify(await parts[part](clusters)));
await Promise.all(clusters.map(cluster => cluster.close()));
