// The clients of logins_test.py: node logins.mjs CASE ADDRESS. The gRPC calls are made with Node's
// HTTP/2 client, so that their bytes can be chosen freely.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import http2 from 'node:http2';
import { deflateSync, gzipSync } from 'node:zlib';

import { neo4j } from './packages.mjs';

const [name, address] = process.argv.slice(2);
const MiB = 1 << 20;
const QUERY = '/graphdb.v1.GraphService/Query';
const HEALTH = '/grpc.health.v1.Health/Check';
const REFLECTION = '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo';
const [OK, EXHAUSTED, INTERNAL, UNAVAILABLE, UNAUTHENTICATED] = [0, 8, 13, 14, 16];
const RIGHT = { authorization: `Basic ${btoa('ada:password of ada')}` };

const varint = (n) => (n < 128 ? [n] : [(n & 127) | 128, ...varint(n >>> 7)]);
function field(number, ...parts) {
  const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from([(number << 3) | 2, ...varint(bytes.length)]), bytes]);
}
const credentials = (password) => field(10, field(1, 'ada'), field(2, password));
const statement = (padding) => field(5, field(1, 'RETURN 1'), padding);
// Each of these unknown fields takes two bytes on the wire, and sixteen when it is parsed.
const expanding = (bytes) => statement(Buffer.alloc(bytes, Buffer.from([15 << 3, 1])));
const padded = (bytes) => statement(field(15, Buffer.alloc(bytes)));

function connect() {
  const ca = process.env.CA_FILE && readFileSync(process.env.CA_FILE);
  const session = http2.connect(`${ca ? 'https' : 'http'}://${address}`,
    { ca, maxSessionMemory: 4000, checkServerIdentity: () => undefined });
  return session.on('error', () => {});
}

// Resolves to the status, the message and the responses. The status is NaN if the call broke.
function call(session, path, body, headers = {}) {
  const stream = session.request({
    ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers', ...headers,
  });
  const prefix = Buffer.from([headers['grpc-encoding'] ? 1 : 0, 0, 0, 0, 0]);
  prefix.writeUInt32BE(body.length, 1);
  stream.write(prefix);
  stream.end(body);
  return new Promise((resolve) => {
    let data = '';
    const end = (found) => resolve(
      { status: Number(found['grpc-status']), message: found['grpc-message'], data });
    stream.on('data', (bytes) => { data += bytes; });
    stream.on('response', (found) => 'grpc-status' in found && end(found)).on('trailers', end);
    stream.on('error', () => {}).on('close', () => end({}));
  });
}

async function expect(status, ...words) {
  const result = await call(connect(), ...words);
  assert.equal(result.status, status, result.message);
  return result;
}

async function many(count, body, headers) {
  const session = connect();
  const calls = Array.from({ length: count }, () => call(session, QUERY, body, headers));
  return [...new Set((await Promise.all(calls)).map((result) => result.status))].sort();
}

const cases = {
  async storm() {
    const logins = [];
    for (let user = 0; user < 20; ++user) {
      const auth = neo4j.auth.basic(`user${user}`, `password of user${user}`);
      for (let i = 0; i < 10; ++i) logins.push(neo4j.driver(`bolt://${address}`, auth).getServerInfo());
    }
    const failed = (await Promise.allSettled(logins)).filter((login) => login.reason);
    assert.deepEqual(failed.map((login) => login.reason.code), []);
  },
  async oversized() {
    const { message } = await expect(EXHAUSTED, QUERY, expanding(60_000_000));
    assert.match(message, /request_bytes_max/);
  },
  anonymous: () => expect(UNAUTHENTICATED, QUERY, expanding(8 * MiB - 100)),
  async early() {
    const { message } = await expect(UNAVAILABLE, QUERY, expanding(8 * MiB - 100));
    assert.match(decodeURIComponent(message), /catching up/);
  },
  // The test has sent this password before, so that it needs no further check.
  wrong: () => expect(UNAUTHENTICATED, QUERY,
    Buffer.concat([expanding(8 * MiB - 100), credentials('wrong')]), RIGHT),
  async compressed() {
    const gzip = { 'grpc-encoding': 'gzip' };
    await expect(EXHAUSTED, QUERY, gzipSync(padded(100 * MiB)), gzip);
    await expect(UNAUTHENTICATED, QUERY, gzipSync(expanding(8 * MiB - 100)), gzip);
  },
  async concurrent() {
    assert.deepEqual(await many(10, expanding(6 * MiB)), [UNAUTHENTICATED]);
  },
  async crowd() {
    for (const status of await many(3000, expanding(20_000))) {
      assert.ok([UNAVAILABLE, UNAUTHENTICATED].includes(status), `status ${status}`);
    }
  },
  health: () => expect(EXHAUSTED, HEALTH, expanding(60_000_000)),
  reflection: () => expect(EXHAUSTED, REFLECTION, expanding(60_000_000)),
  async peer() {
    const result = await call(connect(), '/graphdb.v1.PeerService/Stream', expanding(16 * MiB));
    assert.notEqual(result.status, OK);
  },
  // Each of these is the first use of its connection.
  async welcome() {
    const large = padded(8 * MiB - 100);
    const signed = Buffer.concat([large, credentials('password of ada')]);
    assert.deepEqual(await many(1000, padded(10), RIGHT), [OK]);
    assert.deepEqual(await many(4, signed), [OK]);
    await expect(OK, QUERY, large, RIGHT);
    await expect(OK, QUERY, signed, { authorization: `Basic ${btoa('ada:wrong')}` });
    await expect(OK, QUERY, gzipSync(signed), { 'grpc-encoding': 'gzip' });
    await expect(OK, QUERY, deflateSync(signed), { 'grpc-encoding': 'deflate' });
    for (const end of [1000, -8, -1]) {
      await expect(INTERNAL, QUERY, gzipSync(signed).subarray(0, end), { 'grpc-encoding': 'gzip' });
    }
    await expect(INTERNAL, QUERY, signed.subarray(0, 1000), RIGHT);
    await expect(OK, HEALTH, Buffer.alloc(0));
    const { data } = await expect(OK, REFLECTION, field(4, 'graphdb.v1.GraphService'));
    assert.match(data, /CreateNodeRequest[^]*QueryRequest/);
  },
};

await cases[name]();
process.exit(0);
