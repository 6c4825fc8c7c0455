// The clients of memory_test.py.
import assert from 'node:assert/strict';
import { connect, fails, run, valueOf } from './application.mjs';

const driver = connect();
const collect = (rows) =>
  `UNWIND range(1, ${rows}) AS i WITH collect({i: i, t: 'row ' + i}) AS l RETURN size(l)`;

await run({
  // Auto-commit statements are not repeated by the driver, so the server must let them take turns.
  async overlapping() {
    const statements = Array.from({ length: 8 }, () => driver.session().run(collect(100000)));
    const managed = Array.from({ length: 4 }, () => driver.executeQuery(collect(100000)));
    for (const { records } of await Promise.all([...statements, ...managed])) {
      assert.equal(records[0].get(0), 100000n);
    }
    await fails(driver.session().run(collect(1000000)), 'ClientError.General.LimitExceeded');
  },

  // The texts take 45 MB.
  async spills() {
    for (let first = 0; first < 30000; first += 1000) {
      await driver.executeQuery(
        `UNWIND range(${first}, ${first + 999}) AS k CREATE (:Doc {k: k, body: $text + k})`,
        { text: 'x'.repeat(1500) });
    }
    for (const clause of [
      'WITH d.body AS b, d.k AS k ORDER BY -k',
      'WITH DISTINCT d.body AS b',
      'WITH d.body AS b, count(*) AS c',
      'WITH d ORDER BY -d.k WITH d.body AS b',
    ]) {
      assert.equal(await valueOf(driver, `MATCH (d:Doc) ${clause} RETURN count(b)`), 30000n, clause);
    }
  },
});
