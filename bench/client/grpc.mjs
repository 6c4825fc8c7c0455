// A client of GraphDB's gRPC API.
import { randomInt } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { load } from './common.mjs';

export const TIMEOUT_MS = 60_000;

export function connect(address) {
  const grpc = load('@grpc/grpc-js');
  const api = grpc.loadPackageDefinition(load('@grpc/proto-loader').loadSync(
    ['proto/service.proto', 'proto/health.proto'],
    { includeDirs: [fileURLToPath(new URL('../..', import.meta.url))], longs: Number }));
  const graph = new api.graphdb.v1.GraphService(address, grpc.credentials.createInsecure(),
    { 'grpc.enable_http_proxy': 0 });
  const health = new api.grpc.health.v1.Health(address, null, { channelOverride: graph.getChannel() });

  const session = randomInt(1, 2 ** 47);
  let sequence = 0;

  function emptyCall() {
    return new Promise((resolve, reject) => {
      health.Check({}, error => (error ? reject(error) : resolve()));
    });
  }

  // Resolves to the first value of the result, or 0 if there is no row, and to the counters.
  function query(text, parameters, readOnly) {
    const entries = Object.keys(parameters).sort().map(key => {
      const value = parameters[key];
      return { key, value: typeof value === 'string' ? { stringValue: value } : { intValue: value } };
    });
    const request = { timeoutMs: TIMEOUT_MS, query: { text, parameters: { entries }, readOnly } };
    if (!readOnly) Object.assign(request, { session, sequence: ++sequence });
    return new Promise((resolve, reject) => {
      let first;
      let counters;
      graph.Query(request).on('error', reject).on('data', ({ rows }) => {
        first ??= rows?.rows?.[0]?.values[0].intValue;
        counters = rows?.counters;
      }).on('end', () => resolve({ first: first ?? 0, counters }));
    });
  }

  return { emptyCall, query, close: () => graph.close() };
}
