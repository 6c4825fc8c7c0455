// A Bolt 5 connection that needs little CPU time, for measurements in which the client shares the
// processors with the servers. It has the round trips of the official drivers and uses their
// PackStream, but has no pool, routing, bookmarks or observers.
//
//   const connection = await Connection.open('127.0.0.1:7687');
//   const { rows } = await connection.transact('write', () =>
//     connection.run(statement('CREATE (n {id: $id}) RETURN n.id', { id: 1 })));
//
// A whole number is sent as an integer, and any other as a float. A connection serves one caller
// at a time.
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { isTransient, load, neo4j } from './common.mjs';

const { channel, packstream } = load('neo4j-driver-bolt-connection');
const { Structure } = packstream.structure;

const TAG = {
  hello: 0x01, reset: 0x0f, run: 0x10, begin: 0x11, commit: 0x12, pull: 0x3f, logon: 0x6a,
  record: 0x71, failure: 0x7f,
};
const HANDSHAKE = Buffer.from('6060b01700040805'.padEnd(40, '0'), 'hex');  // 5.4 to 5.8
const VERSION_BYTES = 4;
const CHUNK_BYTES_MAX = 0xffff;
const FETCH_ROWS = 1000;  // as in the drivers

// The defaults of neo4j-driver for a managed transaction.
export const DRIVER_RETRY = { firstDelayMs: 1000, multiplier: 2, jitter: 0.2, totalMs: 30_000 };

// The growing buffer to which the packer writes.
class Output {
  bytes = Buffer.allocUnsafe(CHUNK_BYTES_MAX);
  size = 0;

  // Returns the position of the new bytes. It may replace `bytes`.
  extend(count) {
    const at = this.size;
    this.size += count;
    if (this.size > this.bytes.length) this.bytes = Buffer.concat([this.bytes], 2 * this.size);
    return at;
  }

  writeUInt8(value) { const at = this.extend(1); this.bytes[at] = value; }
  writeInt8(value) { this.writeUInt8(value); }
  writeInt16(value) { const at = this.extend(2); this.bytes.writeInt16BE(value, at); }
  writeInt32(value) { const at = this.extend(4); this.bytes.writeInt32BE(value, at); }
  writeFloat64(value) { const at = this.extend(8); this.bytes.writeDoubleBE(value, at); }
  writeBytes({ _buffer: from }) { const at = this.extend(from.length); this.bytes.set(from, at); }
}

const output = new Output();
const packer = new packstream.v2.Packer(output);
const unpacker = new packstream.v2.Unpacker(/* disableLosslessIntegers */ true);
const typed = value => Number.isSafeInteger(value) ? neo4j.int(value) : value;
const fieldOf = body => unpacker.unpack(channel.alloc(body)).fields[0];

// Returns a message in chunks.
function message(tag, ...fields) {
  output.size = 0;
  packer.packable(new Structure(tag, fields), typed)();
  const chunks = Buffer.allocUnsafe(output.size + 2 * Math.ceil(output.size / CHUNK_BYTES_MAX) + 2);
  let at = 0;
  for (let from = 0; from < output.size; from += CHUNK_BYTES_MAX) {
    const end = Math.min(from + CHUNK_BYTES_MAX, output.size);
    at = chunks.writeUInt16BE(end - from, at);
    at += output.bytes.copy(chunks, at, from, end);
  }
  chunks.writeUInt16BE(0, at);
  return chunks;
}

const BEGIN = { read: message(TAG.begin, { mode: 'r' }), write: message(TAG.begin, {}) };
const COMMIT = message(TAG.commit);
const PULL = message(TAG.pull, { n: FETCH_ROWS });
const RESET = message(TAG.reset);

// Encodes a statement for `Connection.run`. A caller can do that before it starts its clock.
export const statement = (text, parameters = {}) =>
  Buffer.concat([message(TAG.run, text, parameters, {}), PULL]);

// Rows are decoded when they are read, which a caller can do after it has stopped its clock.
class Result {
  records = [];
  summary = {};

  // Arrays of values. A node or another structure has a `signature` and `fields`.
  get rows() { return this.records.map(fieldOf); }
}

export class Connection {
  retries = 0;
  #socket;
  #unread = Buffer.alloc(0);
  #chunks = [];  // of the message that is arriving
  #request = null;  // what waits for the server
  #broken = null;

  // The server must need no login.
  static async open(address) {
    const [host, port] = address.split(':');
    const socket = connect({ host, port: Number(port), noDelay: true });
    socket.write(HANDSHAKE);
    const [version] = await Promise.race([once(socket, 'data'), once(socket, 'end')]);
    if (version?.length !== VERSION_BYTES || version.at(-1) !== 5) {
      socket.destroy();
      throw new Error(`${address} does not speak Bolt 5.4 to 5.8`);
    }
    const connection = new Connection(socket);
    const agent = 'graphdb-bench/1';
    await connection.#ask(Buffer.concat([
      message(TAG.hello, { user_agent: agent, bolt_agent: { product: agent } }),
      message(TAG.logon, { scheme: 'none' })]), 2);
    return connection;
  }

  constructor(socket) {
    this.#socket = socket;
    socket.on('data', bytes => this.#receive(bytes));
    socket.on('error', error => { this.#broken = error; });
    socket.on('close', () => {
      this.#broken ??= new Error('the connection is closed');
      this.#request?.reject(this.#broken);
    });
  }

  get isOpen() { return !this.#broken; }

  close() { this.#socket.destroy(); }

  // Runs an encoded statement, in the open transaction or else in one of its own. A failure has
  // the server's `code`; outside `transact`, call `reset` before the next statement.
  async run(encoded) {
    const result = await this.#ask(encoded, 2);
    while (result.summary.has_more) await this.#ask(PULL, 1, result);
    return result;
  }

  // Rolls back, and makes the connection usable after a failure.
  reset() { return this.#ask(RESET, 1); }

  // A managed transaction in the mode 'read' or 'write', which calls `work` for each attempt.
  async transact(mode, work, retry = DRIVER_RETRY) {
    let firstFailure;
    for (let delay = retry.firstDelayMs; ; delay *= retry.multiplier) {
      try {
        await this.#ask(BEGIN[mode], 1);
        const value = await work();
        await this.#ask(COMMIT, 1);
        return value;
      } catch (error) {
        if (this.isOpen) await this.reset();
        firstFailure ??= performance.now();
        if (!isTransient(error) || performance.now() - firstFailure > retry.totalMs) throw error;
      }
      ++this.retries;
      await sleep(delay * (1 + retry.jitter * (2 * Math.random() - 1)));
    }
  }

  #ask(bytes, summaries, result = new Result()) {
    return new Promise((resolve, reject) => {
      if (this.#broken) throw this.#broken;
      if (this.#request) throw new Error('the connection is in use');
      this.#request = { summaries, result, resolve, reject, error: null };
      this.#socket.write(bytes);
    });
  }

  #receive(arrived) {
    const bytes = this.#unread.length ? Buffer.concat([this.#unread, arrived]) : arrived;
    let at = 0;
    while (at + 2 <= bytes.length) {
      const end = at + 2 + bytes.readUInt16BE(at);
      if (end > bytes.length) break;
      if (end > at + 2) {
        this.#chunks.push(bytes.subarray(at + 2, end));
      } else if (this.#chunks.length) {  // Any other empty chunk is a keep-alive.
        const chunks = this.#chunks.splice(0);
        this.#handle(chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
      }
      at = end;
    }
    this.#unread = bytes.subarray(at);
  }

  #handle(body) {
    const request = this.#request;
    if (body[1] === TAG.record) {
      request.result.records.push(body);
      return;
    }
    if (body[1] === TAG.failure) {
      const { message: text, code, neo4j_code: codeSince57 } = fieldOf(body);
      request.error = Object.assign(new Error(text), { code: codeSince57 ?? code });
    }
    if (--request.summaries > 0) return;
    this.#request = null;
    if (request.error) {
      request.reject(request.error);
    } else {
      request.result.summary = fieldOf(body);
      request.resolve(request.result);
    }
  }
}
