// What the clients of compare_writes and compare_orders share. Their packages are installed in the
// current folder.
import { readFileSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

export const load = createRequire(`${process.cwd()}/`);
export const neo4j = load('neo4j-driver');

export const median = values => [...values].sort((a, b) => a - b)[values.length >> 1];
export const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));
export const isTransient = error => error.code?.startsWith?.('Neo.TransientError') ?? false;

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

// A condition for takeTurns: one round, and further ones until the time is over.
export function forSeconds(seconds) {
  const end = performance.now() + seconds * 1000;
  return round => round === 0 || performance.now() < end;
}

// The CPU time of a process and its descendants.
function nanosecondsOf(pid) {
  const unlessEnded = (read, path) => {
    try {
      return read(path, 'utf8');
    } catch (error) {
      if (error.code !== 'ENOENT' && error.code !== 'ESRCH') throw error;
      return '';
    }
  };
  let sum = 0;
  for (const thread of unlessEnded(readdirSync, `/proc/${pid}/task`)) {
    sum += parseInt(unlessEnded(readFileSync, `/proc/${pid}/task/${thread}/schedstat`) || '0');
  }
  const children = unlessEnded(readFileSync, `/proc/${pid}/task/${pid}/children`);
  for (const child of children.match(/\d+/g) ?? []) sum += nanosecondsOf(child);
  return sum;
}

export class Servers {
  constructor(pids) { this.pids = pids; }

  cpuMs() { return this.pids.reduce((sum, pid) => sum + nanosecondsOf(pid), 0) / 1e6; }

  async measure(work) {
    const [cpu, begin] = [this.cpuMs(), performance.now()];
    await work();
    const ms = performance.now() - begin;
    return { cpu: this.cpuMs() - cpu, ms };
  }
}

export class Cluster extends Servers {
  constructor({ addresses, pids }) {
    super(pids);
    this.drivers = addresses.map(address =>
      neo4j.driver(`bolt://${address}`, undefined, { disableLosslessIntegers: true }));
  }

  async inSession(node, work) {
    const session = this.drivers[node % this.drivers.length].session();
    try {
      return await work(session);
    } finally {
      await session.close();
    }
  }

  run(text, parameters = {}, node = 0, config = {}) {
    return this.inSession(node, async session =>
      (await session.run(text, parameters, config)).records);
  }

  async value(text, parameters) { return (await this.run(text, parameters))[0].get(0); }

  // One explicit transaction without a retry. Returns false after a conflict.
  attempt(text, parameters, node) {
    return this.inSession(node, async session => {
      try {
        const transaction = session.beginTransaction();
        await transaction.run(text, parameters);
        await transaction.commit();
        return true;
      } catch (error) {
        if (!isTransient(error)) throw error;
        return false;
      }
    });
  }

  // One managed transaction of [text, parameters] pairs, with the driver's default retries.
  async managed(statements, node = 0, config = {}) {
    let attempts = 0;
    try {
      await this.inSession(node, session => session.executeWrite(async transaction => {
        ++attempts;
        for (const statement of statements) await transaction.run(...statement);
      }, config));
      return { attempts, committed: true };
    } catch (error) {
      if (!isTransient(error)) throw error;
      return { attempts, committed: false };
    }
  }

  async constrain(label, property) {
    await this.run(`CREATE CONSTRAINT FOR (n:${label}) REQUIRE n.${property} IS UNIQUE`);
    await this.awaitConstraints();
  }

  async awaitConstraints() {
    const populating = record => record.has('keyState') && record.get('keyState') === 'POPULATING';
    while ((await this.run('SHOW CONSTRAINTS YIELD *')).some(populating)) await sleep(50);
  }

  close() { return Promise.all(this.drivers.map(driver => driver.close())); }
}
