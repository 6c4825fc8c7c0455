// What the client scripts share. A script is run as SCRIPT CASE URL..., and passes its cases to `run`.
import assert from 'node:assert/strict';
import readline from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { neo4j } from './packages.mjs';

const [name, ...addresses] = process.argv.slice(2);
export const urls = addresses;
export const drivers = [];

export function connect(url = urls[0], auth = undefined, config = {}) {
  drivers.push(neo4j.driver(url, auth, { useBigInt: true, ...config }));
  return drivers.at(-1);
}

export const fails = (promise, code) => assert.rejects(promise, { code: `Neo.${code}` });

// The first value of an auto-commit statement. Unlike executeQuery, it is never repeated.
export async function valueOf(driver, text, parameters) {
  const session = driver.session();
  try {
    return (await session.run(text, parameters)).records[0]?.get(0);
  } finally {
    await session.close();
  }
}

export async function eventually(holds) {
  for (let i = 0; i < 300 && !(await holds()); ++i) await sleep(100);
  assert.ok(await holds());
}

// Tells the test that it may act, and resolves when it has.
export function handOver() {
  console.log('ready');
  return new Promise((done) => readline.createInterface({ input: process.stdin }).on('close', done));
}

export async function run(cases) {
  await cases[name]();
  await Promise.all(drivers.map((each) => each.close()));
}
