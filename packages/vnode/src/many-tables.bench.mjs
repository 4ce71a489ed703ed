// The cost of queries over very many small tables in one engine thread. Runs on the built code:
//   node packages/vnode/src/many-tables.bench.mjs [tables] [query] [rounds]
import { silentLogger, systemClock } from '@tdnode/common';
import { MemoryFileSystem } from '@tdnode/testkit';
import {
  asWrite,
  createMeters,
  METERS,
  metersConfig,
  metersSchema,
  submitMeters,
} from '../dist/fixtures/meters.js';
import { replicationWithoutTransport, runWrites, Vnode, VnodeScan } from '@tdnode/vnode';
import { queryRunner, measure } from './query-runner.bench.mjs';

const [tablesText = '100000', only = 'all', roundsText = '7'] = process.argv.slice(2);
const [TABLES, rounds] = [Number(tablesText), Number(roundsText)];
const FIRST_UID = 100;
const AT_ONCE = 1000;
const T0 = 1_700_000_000_000;

const fs = new MemoryFileSystem();
fs.makeFolder('/v');
const services = {
  fs,
  clock: systemClock,
  logger: silentLogger,
  replication: replicationWithoutTransport(1),
};
const vnode = Vnode.open(
  services,
  '/v',
  metersConfig({ keep: [36_500, 36_500, 36_500], blocks: 1000 }),
);
const write = (kind, payload) => {
  const one = asWrite(kind, payload);
  runWrites(vnode, [one]);
  if (one.error !== undefined) throw one.error;
};
for (let at = 0; at < TABLES; at += AT_ONCE) {
  const uids = Array.from({ length: AT_ONCE }, (_, i) => FIRST_UID + at + i);
  write('change', createMeters(uids));
  write('submit', submitMeters(uids.map((uid) => ({ uid, rows: [[T0 + uid, uid]] }))));
}

const run = queryRunner(new VnodeScan(vnode), {
  table: (name) => ({
    uid: METERS,
    db: 'b',
    name,
    kind: 'stable',
    vgId: 2,
    schema: metersSchema,
  }),
  now: T0,
});

const queries = {
  one: `select current from meters where groupid = ${FIRST_UID + 77}`,
  tag: "select count(*) from meters where location = 'city1' and groupid < 5000",
  count: 'select count(*) from meters',
  max: 'select max(current) from meters',
  group: 'select count(*) from meters group by location',
  own: 'select count(*) from meters group by groupid',
  last: 'select last_row(*) from meters',
  distinct: 'select distinct location from meters',
  tbname: `select * from meters where tbname = 'd${FIRST_UID + 77}'`,
};
await measure(run, queries, { only, rounds });
vnode.close();
