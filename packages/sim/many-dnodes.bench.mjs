// Measures the mnode leader's load: node many-dnodes.bench.mjs [dnodes] [vnodes per dnode]
//
// It uses fake dnodes and virtual time; the dnodes report and the mnode plans once per second. It
// prints the mnode's working time per simulated second while the cluster is idle, while a host
// fails and returns, and while a new host is filled.
import { fileURLToPath } from 'node:url';
import { importSource } from './dist/import-source.js';

const [dnodes = 1000, vnodes = 100] = process.argv.slice(2).map(Number);
const REPLICAS = 3;

const { ClusterHarness } = await importSource(
  fileURLToPath(new URL('../mnode/src/testing/cluster-harness.ts', import.meta.url)),
);

const vgroupsOfDb = 8000;
const harness = await ClusterHarness.open(1, {
  placement: {
    minTablesPerVnode: 1,
    tableIncStepPerVnode: 1,
    maxVgroupsPerDb: vgroupsOfDb,
    maxTablesPerVnode: 1_000_000,
  },
});
const spent = { report: 0, reports: 0, plan: 0 };
const timed = (object, name, count) => {
  const original = object[name].bind(object);
  object[name] = async (...args) => {
    const begun = performance.now();
    const result = await original(...args);
    spent[count] += performance.now() - begun;
    spent[`${count}s`]++;
    return result;
  };
};
timed(harness.mnode, 'onStatus', 'report');
timed(harness.mnode, 'tick', 'plan');

async function phase(what, seconds) {
  Object.assign(spent, { report: 0, reports: 0, plan: 0, plans: 0 });
  await harness.run(seconds);
  const each = (ms) => (ms / seconds).toFixed(0).padStart(8);
  console.log(
    `${what.padEnd(34)}${each(spent.report)} ms/s for ${String(spent.reports / seconds).padStart(5)} reports,${each(spent.plan)} ms/s planning`,
  );
}

const begun = performance.now();
const since = () => `${((performance.now() - begun) / 1000).toFixed(1)} s`;
for (let i = 2; i <= dnodes; i++) {
  harness.cluster.add(`h${i}:6030`);
  await harness.sql(`create dnode 'h${i}:6030'`);
}
console.log(`${dnodes} dnodes created, ${since()}`);
await phase('all join', 3);
let left = Math.floor((dnodes * vnodes) / REPLICAS);
for (let d = 0; left > 0; d++) {
  const count = Math.min(left, vgroupsOfDb);
  await harness.fill(`d${d}`, count, `replica ${REPLICAS}`);
  left -= count;
  console.log(`database d${d} has ${count} vgroups, ${since()}`);
}
await phase('steady', 3);
const lost = harness.cluster.dnodes[Math.floor(dnodes / 2)];
lost.isUp = false;
await phase('a host is lost', 5);
lost.isUp = true;
await phase('it is back', 5);
harness.cluster.add('new:6030');
await harness.sql("create dnode 'new:6030'");
await phase('a new host fills', 10);
console.log((await harness.vnodes())[String(dnodes + 1)], 'vnodes are there after ten seconds');
