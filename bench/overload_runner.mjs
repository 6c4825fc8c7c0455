// The clients of bench/overload. Its packages are installed in the current folder.
//
//   node overload_runner.mjs BOLT_ADDRESS CLIENTS SECONDS STATEMENT EXPLICIT
//
// Prints the answers per second. EXPLICIT is 1 for explicit transactions, and 0 for auto-commit.
// A # in the statement is replaced by a serial number, in letters.
import { createRequire } from 'node:module';

const neo4j = createRequire(`${process.cwd()}/`)('neo4j-driver');
const [address, clients, seconds, statement, explicit] = process.argv.slice(2);
const driver = neo4j.driver(`bolt://${address}`, undefined,
  { maxConnectionPoolSize: Number(clients), telemetryDisabled: true });
const config = { timeout: 2000 };
// The connections are made before the time begins.
await Promise.all(Array.from({ length: Number(clients) }, () => driver.executeQuery('RETURN 1')));
const end = performance.now() + 1000 * Number(seconds);
let answers = 0;
let serial = 0;

async function ask(session) {
  const text = statement.replace('#', String(++serial).replace(/./g, (digit) => 'abcdefghij'[digit]));
  if (explicit !== '1') return session.run(text, {}, config);
  const transaction = session.beginTransaction(config);
  await transaction.run(text);
  return transaction.commit();
}

async function repeat() {
  while (performance.now() < end) {
    const session = driver.session();
    try {
      await ask(session);
      if (performance.now() < end) ++answers;
    } catch (error) {
      if (!/TransactionTimedOut|TransientError/.test(error.code)) throw error;
    } finally {
      await session.close();
    }
  }
}

await Promise.all(Array.from({ length: Number(clients) }, repeat));
await driver.close();
console.log(answers / Number(seconds));
