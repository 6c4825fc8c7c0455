// The connection of the applications in this folder, as graphdb-sim test describes it.
import { neo4j } from '../../prod/testing/drivers/packages.mjs';

export const { NEO4J_URI: url, NEO4J_USERNAME: username, NEO4J_PASSWORD: password } = process.env;
export const driver = neo4j.driver(url, neo4j.auth.basic(username, password), { disableLosslessIntegers: true });
export const session = driver.session();
export const write = (text, parameters) => session.executeWrite((tx) => tx.run(text, parameters));
export const value = async (runner, text, parameters) => (await runner.run(text, parameters)).records[0]?.get(0);
