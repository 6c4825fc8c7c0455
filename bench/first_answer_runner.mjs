// The client of bench/first_answer. Its packages are installed in the current folder.
//
//   node first_answer_runner.mjs BOLT_ADDRESS DRIVERS
//
// Prints the median time in milliseconds from creating a routing driver to its first answer.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

const neo4j = createRequire(`${process.cwd()}/`)('neo4j-driver');
const [address, drivers] = process.argv.slice(2);

async function firstAnswer() {
  const begin = performance.now();
  const driver = neo4j.driver(`neo4j://${address}`, undefined, { disableLosslessIntegers: true });
  const { records } = await driver.executeQuery('MATCH (p:Person) RETURN count(p)');
  const time = performance.now() - begin;
  await driver.close();
  assert.equal(records[0].get(0), 1);
  return time;
}

// The first half of the drivers warms Node.js up.
const times = [];
for (let i = 0; i < 2 * drivers; ++i) times.push(await firstAnswer());
console.log(times.slice(drivers).sort((a, b) => a - b)[drivers >> 1]);
