// What the workloads share: timing, turns, and connections to databases.
import { readFileSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';

export const load = createRequire(`${process.cwd()}/`);
export const neo4j = load('neo4j-driver');

export const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));
export const isTransient = error => error.code?.startsWith?.('Neo.TransientError') ?? false;

// Returns the milliseconds that the action takes, and its result.
export async function timed(action) {
  const begin = performance.now();
  const result = await action();
  return [performance.now() - begin, result];
}

// Runs a statement in a session or transaction, with numbers as integers. Returns arrays.
export async function rowsOf(target, text, parameters = {}, config = undefined) {
  const typed = Object.entries(parameters).map(([name, value]) =>
    [name, typeof value === 'number' ? neo4j.int(value) : value]);
  const { records } = await target.run(text, Object.fromEntries(typed), config);
  return records.map(record => [...record.values()]);
}

// Lets the contenders take turns, in the opposite order in every other round, while `more(round)`
// holds. Returns the results of each contender.
export async function takeTurns(contenders, more, turn) {
  const results = contenders.map(() => []);
  for (let round = 0; more(round); ++round) {
    const order = [...contenders.keys()];
    for (const place of round % 2 ? order.reverse() : order) {
      results[place].push(await turn(contenders[place]));
    }
  }
  return results;
}

// A condition for takeTurns: that many rounds, and further ones until the seconds are over.
export function forRounds(rounds, seconds = 0) {
  const end = performance.now() + seconds * 1000;
  return round => round < rounds || performance.now() < end;
}

// Adds the CPU time of each thread of a process and of its descendants to `clocks`.
function readThreadClocks(pid, clocks) {
  const unlessEnded = (read, path) => {
    try {
      return read(path, 'utf8');
    } catch (error) {
      if (error.code !== 'ENOENT' && error.code !== 'ESRCH') throw error;
      return '';
    }
  };
  for (const thread of unlessEnded(readdirSync, `/proc/${pid}/task`)) {
    const text = unlessEnded(readFileSync, `/proc/${pid}/task/${thread}/schedstat`);
    clocks.set(thread, parseInt(text || '0') / 1e6);
  }
  const children = unlessEnded(readFileSync, `/proc/${pid}/task/${pid}/children`);
  for (const child of children.match(/\d+/g) ?? []) readThreadClocks(child, clocks);
  return clocks;
}

// Milliseconds of CPU time by thread.
export const threadClocksOf = pids =>
  pids.reduce((clocks, pid) => readThreadClocks(pid, clocks), new Map());

export const cpuMsOf = pids => [...threadClocksOf(pids).values()].reduce((a, b) => a + b, 0);

// A database that speaks Bolt, with one driver for each node.
export class Cluster {
  constructor({ addresses, pids }, settings = {}) {
    this.pids = pids;
    this.drivers = addresses.map(address => neo4j.driver(`bolt://${address}`, undefined,
      { disableLosslessIntegers: true, telemetryDisabled: true, ...settings }));
  }

  cpuMs() { return cpuMsOf(this.pids); }

  async inSession(node, work) {
    const session = this.drivers[node % this.drivers.length].session();
    try {
      return await work(session);
    } finally {
      await session.close();
    }
  }

  run(text, parameters = {}, node = 0) {
    return this.inSession(node, async session => (await session.run(text, parameters)).records);
  }

  close() { return Promise.all(this.drivers.map(driver => driver.close())); }
}
