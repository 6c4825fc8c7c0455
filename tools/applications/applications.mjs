// Applications with one bug each. Each does its operation once, and has an assertion only if the bug
// leaves no trace in the graph.
//
//   node applications.mjs NAME wrong|right
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';

import { loadNeogma } from '../../prod/testing/drivers/packages.mjs';
import { driver, password, session, url, username, value, write } from './client.mjs';

const right = process.argv[3] === 'right';
const key = randomUUID();

async function withModel(label, schema, work) {
  const { Neogma, ModelFactory } = loadNeogma();
  const neogma = new Neogma({ url, username, password });
  await work(ModelFactory({ label, schema, primaryKeyField: 'id' }, neogma), neogma);
  await neogma.driver.close();
}

const applications = {
  // The key is drawn inside the function that the driver repeats.
  async order() {
    await session.executeWrite((tx) => tx.run('MERGE (o:Order {id: $id}) SET o.at = datetime(), o.seen = $now',
      { id: right ? key : randomUUID(), now: Date.now() }));
  },

  // The vote has a key, but the count does not depend on it.
  async vote() {
    await session.run('CREATE (:Post {votes: 3}), (:User)');
    await write(`MATCH (u:User), (p:Post) WITH u, p, p.votes + 1 AS more
                 MERGE (u)-[:VOTED]->(p) ${right ? 'ON CREATE' : ''} SET p.votes = more`);
  },

  // The application computes the new balance.
  async withdrawal() {
    await session.run('CREATE (:Account {cents: 1000})');
    await session.executeWrite(async (tx) => {
      const { properties } = await value(tx, 'MATCH (a:Account) RETURN a');
      if (right && await value(tx, 'MATCH (w:Withdrawal {key: $key}) RETURN w', { key })) return;
      await tx.run('MATCH (a:Account) SET a.cents = $cents MERGE (:Withdrawal {key: $key})',
        { cents: properties.cents - 30, key });
    });
  },

  // A retry takes a second job, and nobody works on the first.
  async queue() {
    await session.run('UNWIND range(1, 3) AS n CREATE (:Job {n: n})');
    await write(`MATCH (j:Job) WHERE j.claim IS NULL ${right ? 'OR j.claim = $key' : ''}
                 WITH j ORDER BY j.claim, j.n LIMIT 1 SET j.claim = $key`, { key });
  },

  // A retry undoes the first attempt.
  async follow() {
    await session.run('CREATE (:User), (:Topic)');
    await write(right ? 'MATCH (u:User), (t:Topic) MERGE (u)-[:FOLLOWS]->(t)'
      : `MATCH (u:User), (t:Topic) OPTIONAL MATCH (u)-[f:FOLLOWS]->(t)
         FOREACH (x IN CASE WHEN f IS NULL THEN [1] ELSE [] END | CREATE (u)-[:FOLLOWS]->(t)) DELETE f`);
  },

  // The function writes through another session, which a rollback does not undo.
  async audit() {
    await session.executeWrite(async (tx) => {
      await tx.run("MERGE (s:Setting) SET s.color = 'red'");
      if (right) await tx.run('MERGE (:Audit {key: $key})', { key });
      else await driver.session().run('CREATE (:Audit {key: $key})', { key });
    });
  },

  // The check that the seat is free is a transaction of its own.
  async seat() {
    await session.run("CREATE (:Seat {name: '1A'})");
    const isTaken = (tx) => value(tx, 'RETURN EXISTS { (:Seat {name: $seat})<--() }', { seat: '1A' });
    if (!right && await session.executeRead(isTaken)) return;
    await session.executeWrite(async (tx) => {
      if (right && await isTaken(tx)) return;
      await tx.run('MATCH (s:Seat {name: $seat}) MERGE (s)<-[:FOR]-(:Booking {key: $key})', { seat: '1A', key });
    });
  },

  // The retry fails on the constraint, although the user has been registered.
  async signup() {
    await session.run('CREATE CONSTRAINT FOR (u:User) REQUIRE u.id IS UNIQUE');
    await withModel('User', { id: { type: 'string' } }, (Users, neogma) =>
      neogma.driver.session().executeWrite((tx) => Users.createOne({ id: key }, { session: tx, merge: right })));
  },

  // The mapper's own transactions are not retried.
  async profile() {
    await session.run("CREATE (:Profile {id: 'a', city: 'Bern'})");
    await withModel('Profile', { id: { type: 'string' }, city: { type: 'string' } }, async (Profiles, neogma) => {
      const move = (tx) => Profiles.update({ city: 'Thun' }, { where: { id: 'a' }, session: tx });
      await (right ? neogma.driver.session().executeWrite(move) : neogma.getTransaction(null, move));
    });
  },

  // The function of a read changes a variable outside it.
  async total() {
    await write('MERGE (:Line {cents: 5})');
    let total = 0;
    await session.executeRead(async (tx) => {
      total = (right ? 0 : total) + await value(tx, 'MATCH (l:Line) RETURN sum(l.cents)');
    });
    assert.equal(total, 5);
  },

  // The function of a write adds to a variable outside it.
  async basket() {
    let cents = 0;
    await session.executeWrite((tx) => {
      cents = (right ? 0 : cents) + 100;
      return tx.run('MERGE (b:Basket) SET b += $values', { values: { cents, at: Date.now(), salt: Math.random() } });
    });
  },

  // The read and the write are separate transactions.
  async stock() {
    await session.run('CREATE (:Product {stock: 9, version: 1})');
    const { properties } = await session.executeRead((tx) => value(tx, 'MATCH (p:Product) RETURN p'));
    await write(`MATCH (p:Product) ${right ? 'WHERE p.version = $version' : ''}
                 SET p.stock = $stock - 1, p.version = $version + 1`, properties);
  },
};

await applications[process.argv[2]]();
await driver.close();
