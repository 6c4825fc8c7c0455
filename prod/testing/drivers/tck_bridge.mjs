// tck_bridge.mjs URL REQUESTS RESPONSES: runs each QueryRequest of one named pipe with the driver,
// and writes a ClientResponse to the other. Both are lines of Protocol Buffers JSON.
import fs from 'node:fs';
import readline from 'node:readline';
import { neo4j } from './packages.mjs';

function fromProto(value) {
  if ('intValue' in value) return BigInt(value.intValue);
  if ('floatValue' in value) return Number(value.floatValue);
  if ('listValue' in value) return (value.listValue.items ?? []).map(fromProto);
  if ('mapValue' in value) return objectOf(value.mapValue);
  return value.stringValue ?? value.boolValue ?? null;
}

const objectOf = (map) =>
  Object.fromEntries((map?.entries ?? []).map((e) => [e.key, fromProto(e.value ?? {})]));

// The Gregorian calendar repeats every 400 years, which brings any year into the range of Date.
function daysOf({ year, month, day }) {
  const cycles = (year - 2000n) / 400n;
  const near = Date.UTC(Number(year - cycles * 400n), Number(month) - 1, Number(day));
  return cycles * 146097n + BigInt(near / 86400000);
}

function temporalOf(value) {
  if (neo4j.isDuration(value)) {
    const { months, days, seconds, nanoseconds } = value;
    return { kind: 'DURATION', months, days, seconds: `${seconds}`, nanos: `${nanoseconds}` };
  }
  const kinds = { DATE: neo4j.isDate, LOCAL_TIME: neo4j.isLocalTime, TIME: neo4j.isTime,
    LOCAL_DATE_TIME: neo4j.isLocalDateTime, DATE_TIME: neo4j.isDateTime };
  const kind = Object.keys(kinds).find((name) => kinds[name](value));
  return kind && {
    kind,
    days: 'year' in value ? daysOf(value) : 0,
    seconds: 'hour' in value ? value.hour * 3600n + value.minute * 60n + value.second : 0,
    nanos: value.nanosecond,
    offsetSeconds: value.timeZoneOffsetSeconds,
    zone: value.timeZoneId,
  };
}

const mapOf = (object) =>
  ({ entries: Object.keys(object).sort().map((key) => ({ key, value: toProto(object[key]) })) });
const nodeOf = (n) => ({ id: n.elementId, labels: n.labels, properties: mapOf(n.properties) });
const relationshipOf = (r) => ({ id: r.elementId, type: r.type, start: r.startNodeElementId,
  end: r.endNodeElementId, properties: mapOf(r.properties) });

function toProto(value) {
  if (value === null) return {};
  if (typeof value === 'boolean') return { boolValue: value };
  if (typeof value === 'string') return { stringValue: value };
  if (typeof value === 'bigint') return { intValue: value };
  if (typeof value === 'number') return { floatValue: Object.is(value, -0) ? '-0' : `${value}` };
  if (Array.isArray(value)) return { listValue: { items: value.map(toProto) } };
  if (neo4j.isNode(value)) return { nodeValue: nodeOf(value) };
  if (neo4j.isRelationship(value)) return { relationshipValue: relationshipOf(value) };
  if (neo4j.isPath(value)) {
    return { pathValue: { nodes: [value.start, ...value.segments.map((s) => s.end)].map(nodeOf),
      relationships: value.segments.map((s) => relationshipOf(s.relationship)) } };
  }
  const temporalValue = temporalOf(value);
  return temporalValue ? { temporalValue } : { mapValue: mapOf(value) };
}

async function answer(session, query) {
  try {
    const result = session.run(query.text, objectOf(query.parameters));
    const [columns, { records }] = await Promise.all([result.keys(), result]);
    return { rows: { columns, rows: records.map((r) => ({ values: [...r.values()].map(toProto) })) } };
  } catch (error) {
    const [, errorType, errorDetail] = /\((\w+): (\w+)\)$/m.exec(error.message) ?? [];
    return { error: { code: 3, message: error.message, errorType, errorDetail } };
  }
}

const [url, requests, responses] = process.argv.slice(2);
const input = fs.createReadStream(null, { fd: fs.openSync(requests, 'r') });
const output = fs.openSync(responses, 'w');
const driver = neo4j.driver(url, undefined, { useBigInt: true });
const session = driver.session();
for await (const line of readline.createInterface({ input })) {
  const response = await answer(session, JSON.parse(line));
  const text = JSON.stringify(response, (_, v) => (typeof v === 'bigint' ? `${v}` : v));
  fs.writeFileSync(output, `${text}\n`);
}
await driver.close();
