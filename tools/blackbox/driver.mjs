// One client on the JavaScript driver. It runs what clients.py tells it; see there for the messages.
import { createInterface } from 'node:readline';
import { neo4j } from '../../prod/testing/drivers/packages.mjs';

const FIRST_RETRY_DELAY_MS = 20;
const BROKEN_DURING_LOGIN = /^(Connection was closed by server|Failed to connect to server)/;
const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const drivers = new Map();
let bookmarks = [];
let commitError;

// The driver does not tell a transaction function why its previous commit failed, and it repeats
// the function both after a refusal and after a broken connection.
const { commit } = neo4j.Transaction.prototype;
neo4j.Transaction.prototype.commit = function observedCommit() {
  return commit.call(this).catch((error) => {
    commitError = error;
    throw error;
  });
};

async function ask(event) {
  console.log(JSON.stringify(event, (_, value) => (typeof value === 'bigint' ? Number(value) : value)));
  const { value: line, done } = await lines.next();
  if (done) process.exit(0);
  return JSON.parse(line, (_, value) => (typeof value === 'number' ? BigInt(value) : value));
}

// A routing driver wraps some of the server's errors in its own.
function describe(error) {
  if (error === undefined) return null;
  const fromServer = [error, error.cause].find((each) => each?.code?.startsWith?.('Neo.'));
  const broken = [neo4j.error.SERVICE_UNAVAILABLE, neo4j.error.SESSION_EXPIRED].includes(error.code)
    || (error.code === neo4j.error.PROTOCOL_ERROR && BROKEN_DURING_LOGIN.test(error.message));
  return { code: fromServer?.code ?? (broken ? 'connection' : `${error.code}`), message: error.message };
}

// Returns whether to commit.
async function attempt(run) {
  const previous = describe(commitError);
  commitError = undefined;
  let request = await ask({ event: 'attempt', error: previous });
  while (request.query) {
    const { records } = await run(request.query, request.parameters);
    request = await ask({ event: 'rows', rows: records.map((record) => [...record.values()]) });
  }
  return request.commit;
}

async function call({ url, mode, writes }) {
  if (!drivers.has(url)) drivers.set(url, neo4j.driver(url, undefined, { useBigInt: true }));
  const driver = drivers.get(url);
  const access = writes ? 'WRITE' : 'READ';
  const session = driver.session({ defaultAccessMode: access, bookmarks });
  // The driver has no setting for this. With the default of a second, clients would mostly sleep.
  session._transactionExecutor._initialRetryDelayMs = FIRST_RETRY_DELAY_MS;
  commitError = undefined;
  try {
    if (mode === 'auto-commit') {
      await attempt((query, parameters) => session.run(query, parameters));
    } else if (mode === 'execute-query') {
      await attempt((query, parameters) => driver.executeQuery(query, parameters, { routing: access }));
    } else if (mode === 'managed') {
      await session[writes ? 'executeWrite' : 'executeRead']((tx) => attempt(tx.run.bind(tx)));
    } else {
      const tx = await session.beginTransaction();
      await (await attempt(tx.run.bind(tx)) ? tx.commit() : tx.rollback());
    }
    bookmarks = session.lastBookmarks();
  } finally {
    await session.close();
  }
}

for (let raised; ;) {
  // After a failed commit, the call can end with the error of a later BEGIN.
  const error = describe(raised && (commitError ?? raised));
  const request = await ask({ event: 'idle', error, raised: describe(raised) });
  raised = await call(request).catch((thrown) => thrown);
}
