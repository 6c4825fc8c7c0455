// Runs its argument as the body of a function, for command_test.py.
import assert from 'node:assert/strict';

import * as client from './client.mjs';

const scope = { ...client, assert, run: (text, parameters) => client.value(client.session, text, parameters) };
const AsyncFunction = (async () => {}).constructor;
await new AsyncFunction(...Object.keys(scope), process.argv[2])(...Object.values(scope));
await client.driver.close();
