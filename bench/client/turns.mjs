// Runs the turns of bench/contest.py. Each line of the input describes one turn on one server, and
// gets one line of output. The process lasts for the whole suite, so its code stays warm.
// Statements are encoded before the clock starts, and rows are decoded after it has stopped.
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection, DRIVER_RETRY, statement } from './bolt.mjs';
import { timed, times } from './common.mjs';
import { ROWS } from './rows.mjs';

const NODE = 0x4e;
const ROWS_SHOWN_MAX = 100;  // A longer answer is replaced by its digest.
const WRITER_PERIOD_MS = 10;
// The drivers' first delay would be longer than a whole turn.
const RETRY = { ...DRIVER_RETRY, firstDelayMs: 2, multiplier: 1.1 };

const pools = new Map();

async function connectionsTo(address, count) {
  const pool = (pools.get(address) ?? []).filter(connection => connection.isOpen);
  while (pool.length < count) pool.push(await Connection.open(address));
  pools.set(address, pool);
  return pool.slice(0, count);
}

// Returns the encoded statements of each call. A # in a statement is replaced by the row's number.
function encode({ statements, source, first, count, batch, file, persons }) {
  const rows = times(count, i => ROWS[source](first + i, persons));
  const call = (parameters, i) => statements.map(text => statement(
    text.replaceAll('#', first + i),
    Object.fromEntries(Object.entries(parameters).filter(([name]) => text.includes(`$${name}`)))));
  if (file) {
    const lines = [Object.keys(rows[0]), ...rows.map(Object.values)];
    writeFileSync(file, lines.map(cells => `${cells}\n`).join(''), { flush: true });
    return [call({}, 0)];
  }
  if (!batch) return rows.map(call);
  return times(Math.ceil(count / batch), i =>
    call({ rows: rows.slice(i * batch, (i + 1) * batch) }, i * batch));
}

// The servers of a round get the same calls.
let last = { key: '', calls: [] };
function callsOf(work) {
  const key = JSON.stringify(work);
  if (key !== last.key) last = { key, calls: encode(work) };
  return last.calls;
}

// Leaves out what may differ between servers: ids, and the order of labels and keys.
function comparable(value) {
  if (value === null || typeof value !== 'object') return value;
  if (Array.isArray(value)) return value.map(comparable);
  if (value.signature === NODE) return [value.fields[1].sort(), comparable(value.fields[2])];
  return Object.fromEntries(Object.keys(value).sort().map(key => [key, comparable(value[key])]));
}

function answerOf(result) {
  const rows = comparable(result.rows);
  const counters = Object.fromEntries(Object.entries(result.summary.stats ?? {})
    .filter(([, count]) => typeof count === 'number' && count > 0));
  if (rows.length <= ROWS_SHOWN_MAX) return { rows, counters };
  const lines = rows.map(row => JSON.stringify(row)).sort();
  const digest = createHash('sha256').update(lines.join('\n')).digest('hex');
  return { rows: [[`${rows.length} rows`, digest]], counters };
}

function transact(connection, mode, statements) {
  const work = async () => {
    const results = [];
    for (const encoded of statements) results.push(await connection.run(encoded));
    return results;
  };
  return mode === 'auto' ? work() : connection.transact(mode, work, RETRY);
}

// Writes at a steady rate while `goesOn()` holds.
async function writeBeside(connection, { writer, work }, goesOn) {
  const begin = performance.now();
  for (let i = 0; writer && goesOn(); ++i) {
    const visit = ROWS.visit(work.first + work.count + i, work.persons);
    await transact(connection, 'write', [statement(writer, visit)]);
    await sleep(Math.max(begin + (i + 1) * WRITER_PERIOD_MS - performance.now(), 0));
  }
}

async function runTurn(turn) {
  const calls = callsOf(turn.work);
  const connections = await connectionsTo(turn.address, turn.clients + 1);
  const retries = () => connections.reduce((sum, connection) => sum + connection.retries, 0);
  const [retriesBefore, cpuBefore, results] = [retries(), process.cpuUsage(), []];
  let [next, isOver] = [0, false];
  const serve = async connection => {
    for (let i; (i = next++) < calls.length;) {
      results[i] = await transact(connection, turn.mode, calls[i]);
    }
  };
  const [[ms]] = await Promise.all([
    timed(() => Promise.all(connections.slice(1).map(serve))).finally(() => { isOver = true; }),
    writeBeside(connections[0], turn, () => !isOver)]);
  const { user, system } = process.cpuUsage(cpuBefore);
  return {
    seconds: ms / 1000, client_seconds: (user + system) / 1e6, retries: retries() - retriesBefore,
    answers: results.flat().map(answerOf),
  };
}

// Ends with the input, or after the first error.
export async function turns() {
  for await (const line of createInterface({ input: process.stdin })) {
    try {
      process.stdout.write(`${JSON.stringify(await runTurn(JSON.parse(line)))}\n`);
    } catch (error) {
      return { error: `${error.code ?? error.name}: ${error.message}` };
    }
  }
  return null;
}
