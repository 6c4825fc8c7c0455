// The client of bench/compare_bolt. Its packages are installed in the current folder.
//
//   node bolt_runner.mjs BOLT_ADDRESS latency GRPC_ADDRESS SAMPLES_FILE
//   node bolt_runner.mjs BOLT_ADDRESS stream THOUSANDS_OF_ROWS
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from './grpc_client.mjs';

const neo4j = createRequire(`${process.cwd()}/`)('neo4j-driver');
const [boltAddress, mode, ...rest] = process.argv.slice(2);
const driver = neo4j.driver(`bolt://${boltAddress}`, undefined, { disableLosslessIntegers: true });
const session = driver.session({ defaultAccessMode: 'READ' });

const QUERIES = {
  'Point lookup': 'MATCH (p:Person {id: $id}) RETURN p.age',
  '2 hops': 'MATCH (a:Person {id: $id})-[:KNOWS]->()-[:KNOWS]->(b) RETURN count(DISTINCT b.id)',
};
const ROUNDS = 7;
const WARMUP_ROUNDS = 3;

// The protocols take turns, so that both meet the same caches and the same machine.
async function latency(grpcAddress, samplesFile) {
  const grpc = connect(grpcAddress);
  const clients = {
    grpc: async (text, id) => (await grpc.query(text, { id }, true)).first,
    bolt: async (text, id) => (await session.run(text, { id: neo4j.int(id) })).records[0].get(0),
  };
  const ids = JSON.parse(fs.readFileSync(samplesFile, 'utf8')).ids.slice(0, 1000);
  const medians = {};
  for (const [title, text] of Object.entries(QUERIES)) {
    const times = { grpc: [], bolt: [] };
    for (let round = 0; round < ROUNDS; ++round) {
      const answers = { grpc: [], bolt: [] };
      for (const [name, client] of Object.entries(clients)) {
        for (const id of ids) {
          const begin = performance.now();
          answers[name].push(await client(text, id));
          if (round >= WARMUP_ROUNDS) times[name].push(performance.now() - begin);
        }
      }
      assert.deepEqual(answers.bolt, answers.grpc);
    }
    medians[title] = Object.values(times).map(all => all.sort((a, b) => a - b)[all.length >> 1]);
  }
  grpc.close();
  console.log(JSON.stringify(medians));
}

async function stream(thousands) {
  const text = `UNWIND range(1, ${thousands}) AS a UNWIND range(1, 1000) AS b RETURN a, b, $pad`;
  let rows = 0;
  for await (const record of session.run(text, { pad: 'x'.repeat(200) })) {
    assert.equal(record.length, 3);
    if (++rows % 10_000 === 0) await sleep(100);
  }
  assert.equal(rows, thousands * 1000);
}

await { latency, stream }[mode](...rest);
await driver.close();
