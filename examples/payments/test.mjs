// Usage: node test.mjs naive|idempotent [URL]
import { randomUUID } from 'node:crypto';
import neo4j from 'neo4j-driver';

const [version = 'naive', url = 'neo4j://127.0.0.1:7687'] = process.argv.slice(2);
const { pay } = await import(`./pay-${version}.mjs`);
const driver = neo4j.driver(url, undefined, { disableLosslessIntegers: true });
const account = randomUUID();

await driver.executeQuery('MERGE (a:Account {name: $account}) SET a.cents = 10000', { account });
const session = driver.session();
for (let i = 1; i <= 40; ++i) await pay(session, { account, id: `order-${i}`, cents: 100n });
const { records } = await driver.executeQuery(
  'MATCH (a:Account {name: $account}) RETURN 10000 - a.cents', { account });
await driver.close();

const charged = records[0].get(0);
console.log(`${charged === 4000 ? 'ok' : 'FAILED'}: 40 payments of 100 cents cost ${charged} cents`);
process.exitCode = charged === 4000 ? 0 : 1;
