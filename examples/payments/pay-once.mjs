// Usage: graphdb-sim test -- node pay-once.mjs naive|idempotent
import neo4j from 'neo4j-driver';

const { pay } = await import(`./pay-${process.argv[2]}.mjs`);
const { NEO4J_URI, NEO4J_USERNAME, NEO4J_PASSWORD } = process.env;
const driver = neo4j.driver(NEO4J_URI, neo4j.auth.basic(NEO4J_USERNAME, NEO4J_PASSWORD));
const session = driver.session();

await session.run("CREATE (:Account {name: 'ada', cents: 1000})");
await pay(session, { account: 'ada', id: 'order-1', cents: 100n });
await driver.close();
