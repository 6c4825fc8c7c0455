// The JavaScript client of bench/run. Its packages are installed in the current folder.
//
//   node main.mjs WORKLOAD JOB
//
// JOB is a JSON object, whose `clusters` has the Bolt addresses and the process ids of each
// database. A workload gets the job and the connected clusters. It returns raw samples, which are
// printed as one line of JSON; the statistics are computed in bench/figures.py.
import { answers } from './answers.mjs';
import { bulkMerges, calls, keyedValues, overload, updateBesideWrites } from './calls.mjs';
import { Cluster } from './common.mjs';
import { firstAnswer, graphOperations, protocols, slowReader } from './protocols.mjs';
import { queries } from './queries.mjs';
import { search } from './search.mjs';
import { shop } from './shop.mjs';
import { turns } from './turns.mjs';

const WORKLOADS = {
  answers, bulkMerges, calls, firstAnswer, graphOperations, keyedValues, overload, protocols,
  queries, search, shop, slowReader, turns, updateBesideWrites,
};

const job = JSON.parse(process.argv[3]);
const clusters = job.clusters.map(one => new Cluster(one, job.driver));
const result = await WORKLOADS[process.argv[2]](job, clusters);
await Promise.all(clusters.map(cluster => cluster.close()));
process.stdout.write(`${JSON.stringify(result ?? null)}\n`, () => process.exit(0));
