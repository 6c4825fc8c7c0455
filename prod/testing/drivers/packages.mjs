// Loads the packages that tools/setup has installed into the folder GRAPHDB_DRIVERS.
import { createRequire } from 'node:module';

export const load = createRequire(`${process.env.GRAPHDB_DRIVERS}/`);
export const neo4j = load(process.env.DRIVER ?? 'neo4j-driver');

// Neogma 2 does not load on the Node.js of Debian, which tools/setup installs if there is no other.
export const loadNeogma = () => load(process.features.require_module ? 'neogma' : 'neogma-1');
