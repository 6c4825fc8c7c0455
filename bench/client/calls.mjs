// Workloads in which clients repeat statements that the job names.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { forRounds, isTransient, neo4j, takeTurns, timed, times } from './common.mjs';

const IDS = 1000;
const APPLY_MS = 20;  // The followers apply the last commit in this time.

// A statement gets the parameters that it names. They are the same throughout one call.
const PARAMETERS = {
  id: ({ serial }) => neo4j.int(serial % IDS),
  name: ({ serial }) => `name${serial % IDS}`,
  client: ({ client }) => neo4j.int(1 + client),
  key: () => randomUUID(),
  keys: ({ batch }) => times(batch, () => randomUUID()),
  rows: ({ batch }) => times(batch, n => ({ key: randomUUID(), n })),
};

// Each calls `work` for every attempt at one transaction. Only `managed` retries, as the driver does.
const MODES = {
  auto: (session, work, config) => work({ run: (...statement) => session.run(...statement, config) }),
  managed: (session, work, config) => session.executeWrite(work, config),
  async explicit(session, work, config) {
    const transaction = session.beginTransaction(config);
    await work(transaction);
    await transaction.commit();
  },
};

// Runs [text, parameters] pairs as one transaction. The rows are those of the last statement.
async function transact(cluster, node, mode, statements, timeout) {
  const result = { attempts: 0, committed: true };
  await cluster.inSession(node, session => MODES[mode](session, async transaction => {
    ++result.attempts;
    for (const statement of statements) {
      result.rows = (await transaction.run(...statement)).records.map(record => [...record.values()]);
    }
  }, timeout ? { timeout } : {})).catch(error => {
    if (mode === 'auto' || !isTransient(error)) throw error;
    result.committed = false;
  });
  return result;
}

// `forms` are those of bench/calls.py. Returns the turns of each form on each cluster, in that
// order. A lone client uses the nodes in turn, and each of several clients stays with one node.
export function calls(job, clusters) {
  const sides = job.forms.flatMap(form => clusters.map(cluster => ({ form, cluster, serial: 0 })));
  return takeTurns(sides, forRounds(job.rounds, job.seconds), async side => {
    const { statements, mode, clients, batch, timeout_ms: timeout } = side.form;
    const names = statements.map(text => text.match(/(?<=\$)\w+/g) ?? []);
    const results = [];
    const serve = async client => {
      for (let i = 0; i < side.form.calls; ++i) {
        const call = { serial: side.serial++, client, batch };
        const pairs = statements.map((text, place) =>
          [text, Object.fromEntries(names[place].map(name => [name, PARAMETERS[name](call)]))]);
        const [ms, result] = await timed(() =>
          transact(side.cluster, clients === 1 ? i : client, mode, pairs, timeout));
        results.push({ ms, ...result });
      }
    };
    const cpuBefore = side.cluster.cpuMs();
    const [ms] = await timed(() => Promise.all(times(clients, serve)));
    const [pause] = await timed(() => sleep(APPLY_MS));
    return { ms, cpu_ms: side.cluster.cpuMs() - cpuBefore, observed_ms: ms + pause, calls: results };
  });
}

// The times of one statement that updates all nodes, alone and beside small writes to them. A time
// is null if the driver has given up.
export async function updateBesideWrites(job, [cluster]) {
  let flag = 0;
  const updateAll = async () => {
    await sleep(job.pause_ms);
    const statement = ['MATCH (n:Item) SET n.flag = $flag', { flag: ++flag }];
    const [ms, { committed }] = await timed(() => transact(cluster, 2, job.mode, [statement], 60_000));
    if (!committed) return null;
    const [count] = await cluster.run('MATCH (n:Item {flag: $flag}) RETURN count(n)', { flag });
    assert.equal(count.get(0), job.nodes);
    return ms;
  };
  const [alone, beside, small] = [[], [], []];
  for (let round = 0; round < job.rounds && !beside.includes(null); ++round) {
    alone.push(await updateAll());
    let running = true;
    const writers = times(2, async node => {
      for (; running; await sleep(50)) {
        const id = neo4j.int(1 + Math.floor(Math.random() * job.nodes));
        const [ms] = await timed(() =>
          cluster.run('MATCH (n:Item {id: $id}) SET n.hits = n.hits + 1', { id }, node));
        small.push(ms);
      }
    });
    beside.push(await updateAll());
    running = false;
    await Promise.all(writers);
  }
  assert(!alone.includes(null), 'the update has failed although it ran alone');
  return { alone, beside, small };
}

// Returns the answers per second. A # in the statement is replaced by a serial number, in letters.
export async function overload(job, [cluster]) {
  // The connections are made before the time begins.
  await Promise.all(times(job.clients, () => cluster.run('RETURN 1')));
  const end = performance.now() + 1000 * job.seconds;
  let [answers, serial] = [0, 0];
  await Promise.all(times(job.clients, async () => {
    while (performance.now() < end) {
      const text = job.statement.replace('#', String(++serial).replace(/./g, digit => 'abcdefghij'[digit]));
      try {
        const { committed } = await transact(cluster, 0, job.mode, [[text, {}]], 2000);
        if (committed && performance.now() < end) ++answers;
      } catch (error) {
        if (!/TransactionTimedOut|TransientError/.test(error.code)) throw error;
      }
    }
  }));
  return answers / job.seconds;
}

// Clients of some nodes write and read by key. Returns the times of the calls that succeeded
// within `seconds`, which begin `after` the start.
export async function keyedValues(job, [cluster]) {
  const begin = performance.now() + 1000 * job.after;
  const end = begin + 1000 * job.seconds;
  const samples = { writes: [], reads: [] };
  const statements = {
    writes: 'MERGE (v:Value {key: $key}) SET v.text = $text',
    reads: 'MATCH (v:Value {key: $key}) RETURN v.text',
  };
  await Promise.all(times(job.clients, async client => {
    for (let serial = 0; performance.now() < end; ++serial) {
      const parameters = { key: `${client}-${serial % IDS}`, text: randomUUID().padEnd(3000, 'x') };
      for (const [kind, text] of Object.entries(statements)) {
        const [ms, records] = await timed(() =>
          cluster.run(text, parameters, job.nodes[client % job.nodes.length]).catch(() => null));
        if (records && performance.now() > begin && performance.now() < end) samples[kind].push(ms);
      }
    }
  }));
  return samples;
}

// Loaders merge batches of rows, relationships and embeddings beside the clients of keyedValues.
// Returns the rows that were stored, and the messages of the batches that failed.
export async function bulkMerges(job, [cluster]) {
  const end = performance.now() + 1000 * job.seconds;
  const merge = 'UNWIND $rows AS row MERGE (v:Value {key: row.key}) SET v += row';
  const loaders = [
    [merge, job.batch, n => ({ n, text: randomUUID() })],
    [`${merge} MERGE (w:Value {key: row.key + '+'}) MERGE (v)-[:NEXT]->(w)`, job.batch, n => ({ n })],
    [merge, job.batch / 10, () => ({ embedding: times(1536, Math.random) })],
  ];
  const result = { rows: 0, errors: [] };
  await Promise.all([keyedValues(job, [cluster]), ...times(job.loaders, async number => {
    const [text, count, fields] = loaders[number % loaders.length];
    while (performance.now() < end) {
      const rows = times(count, n => ({ key: randomUUID(), ...fields(n) }));
      await cluster.run(text, { rows }, number).then(
        () => { result.rows += rows.length; }, error => result.errors.push(error.message));
    }
  })]);
  return result;
}
