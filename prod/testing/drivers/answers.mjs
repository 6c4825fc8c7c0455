// answers.mjs CASE URL: plays answers.txt, whose answers are those of a real Neo4j 5.26.
//
// `compare` fails for each other answer. `record` writes the answers anew, and is to be given only a new Neo4j.
// A line is one transaction that is rolled back, or with `!` in front, auto-commit statements. ` ;; ` separates
// statements, and COMMIT commits. The parameters are those below. The answer follows in a line that begins with `  => `.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, run } from './application.mjs';
import { neo4j } from './packages.mjs';

const FILE = new URL('answers.txt', import.meta.url);
const MARK = '  => ';
const PARAMETERS = { bytes: Int8Array.of(6, -1), minus: -1n, half: 0.5, nothing: null, mixed: [1n, 2.5] };
const NOTIFICATIONS = /Unknown(Label|RelationshipType|PropertyKey)Warning|CartesianProduct/;
const driver = connect();

function show(value) {
  if (typeof value === 'number') return Number.isInteger(value) ? value.toFixed(1) : `${value}`;
  if (typeof value === 'string') return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(show).join(', ')}]`;
  if (neo4j.isNode(value)) return `(${value.labels.map((label) => `:${label}`).join('')} ${show(value.properties)})`;
  if (value?.constructor !== Object) return `${value}`;
  return `{${Object.keys(value).sort().map((key) => `${key}: ${show(value[key])}`).join(', ')}}`;
}

function describe({ records, summary }) {
  const counters = Object.entries(summary.counters.updates()).filter(([, count]) => count > 0);
  const notifications = summary.notifications.filter(({ code }) => NOTIFICATIONS.test(code));
  return [show(records.map((record) => [...record.values()])),
    ...counters.map(([name, count]) => `${name}=${count}`),
    ...notifications.map((each) => `${each.code.split('.').at(-1)}/${each.severityLevel}/${each.category}`).sort(),
  ].join(' ');
}

async function answerTo(line) {
  const session = driver.session();
  const runner = line.startsWith('!') ? session : session.beginTransaction();
  const answers = [];
  try {
    for (const text of line.replace(/^!/, '').split(' ;; ')) {
      answers.push(text === 'COMMIT' ? await runner.commit() ?? 'committed' : describe(await runner.run(text, PARAMETERS)));
    }
  } catch (error) {
    answers.push(error.code);
  }
  await session.close();
  return answers.join(' ;; ');
}

async function play() {
  const played = [];
  for (const line of readFileSync(FILE, 'utf8').split('\n')) {
    if (!line.startsWith(MARK)) played.push(line);
    if (/^[^# ]/.test(line)) played.push(MARK + await answerTo(line));
  }
  return played;
}

await run({
  async record() {
    writeFileSync(FILE, (await play()).join('\n'));
  },

  async compare() {
    const recorded = readFileSync(FILE, 'utf8').split('\n');
    const played = await play();
    const differences = played.flatMap((line, i) => (line === recorded[i] ? [] : [`${played[i - 1]}\n${recorded[i]}\n${line}`]));
    assert.ok(differences.length === 0, `the answers of Neo4j and of this server:\n${differences.join('\n')}`);
  },

  // Neo4j has no counterpart of these.
  async own() {
    const session = driver.session();
    const codes = async (text, using = session) =>
      (await using.run(text)).summary.notifications.map(({ code }) => code.split('.').at(-1));
    const { records } = await session.run('CREATE (a:Id)-[r:ID]->() RETURN id(a), id(r)');
    const [a, r] = records[0].values();
    for (const text of ['MATCH (n) WHERE elementId(n) IN [$a, 0] RETURN n', 'MATCH (n:Id) WHERE $a = elementId(n) RETURN n',
      'MATCH (:Id)-[r]->() WHERE elementId(r) IN $list RETURN r']) {
      assert.equal((await session.run(text, { a, list: [r] })).records.length, 1, text);
    }
    for (const text of ['MATCH (n:Id) RETURN 2.5 / (id(n) * 0)', 'CREATE (n) SET n += null', 'MERGE (:Nan {v: 0.0 / 0.0})',
      "CREATE ({l: [1, 'a']})", 'WITH {a: 1} AS m RETURN exists(m.a)', "UNWIND [1, ''] AS x RETURN 'a' =~ x",
      'RETURN -Infinity / 0', 'RETURN Infinity / 0', 'RETURN NaN / 0', 'RETURN -(1.5) / 0',
      'RETURN -(2 ^ 2) / 0', 'RETURN -(1.5) * 2 / 0', 'RETURN 1.5 / abs(0)', 'RETURN null / 0']) {
      assert.deepEqual(await codes(text), ['RefusedByNeo4j'], text);
    }
    for (const folded of ['-1.5 / 0', '(1e308 * 10) / 0', '1.5 / -(0)', '+(1.5) / (1 - 1)', '-(2) * 1.5 / 0',
      '2 * -(1.5) / 0', '1.5 / 0 * abs(1)']) {
      assert.deepEqual(await codes(`RETURN ${folded}`), [], folded);
    }
    assert.equal((await session.run("RETURN 'a' =~ 1")).records[0].get(0), null);
    const suspect = 'MATCH (a:Id),\n  (b:Absent) RETURN a';
    const { notifications } = (await session.run(suspect)).summary;
    assert.deepEqual(notifications.find(({ code }) => /UnknownLabel/.test(code)).position, { offset: 19, line: 2, column: 6 });
    const filtered = (notificationFilter) => codes(suspect, driver.session({ notificationFilter }));
    assert.deepEqual(await filtered({ minimumSeverityLevel: 'WARNING' }), ['UnknownLabelWarning']);
    assert.deepEqual(await filtered({ disabledCategories: ['UNRECOGNIZED'] }), ['CartesianProduct']);
    const shown = await session.run('SHOW TRANSACTIONS YIELD metaData WHERE metaData.app IS NOT NULL', {}, { metadata: { app: 'shop' } });
    assert.deepEqual(shown.records.map((record) => record.get(0)), [{ app: 'shop' }]);
    await assert.rejects(session.executeWrite((tx) => tx.run('CALL () { CREATE () } IN TRANSACTIONS')),
      /in an implicit transaction.*tried to execute in an explicit transaction/);
  },
});
