/** The latest values of a fleet equal a model's, after every kind of change to its rows, tags and vgroups. */
import { seededRandom } from '@tdnode/common';
import { startCluster, type LocalDnode } from '@tdnode/testcluster';
import { objectsOf, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';

/** Enough for a vnode to send its groups in order, also after a split. */
const DEVICES = 2400;
const DAY = 86_400_000;

type Cell = number | string | null;

interface Row {
  readonly ts: number;
  v: number | null;
  readonly s: string | null;
}

interface Device {
  name: string;
  id: number;
  site: number | null;
  rows: Row[];
}

const random = seededRandom(11);
const below = (end: number): number => Math.floor(random.next() * end);
const literal = (cell: Cell): string => (typeof cell === 'string' ? `'${cell}'` : String(cell));

function lastOf({ rows }: Device, column: 'v' | 's'): Cell {
  return rows.findLast((row) => row[column] !== null)?.[column] ?? null;
}

/** Tables differ in their times, so that no group has a tie. */
function bySite(fleet: readonly Device[]): Cell[][] {
  const newest = new Map<number | null, Row>();
  for (const { site, rows } of fleet)
    if (rows.at(-1)!.ts > (newest.get(site)?.ts ?? 0)) newest.set(site, rows.at(-1)!);
  return [...newest]
    .toSorted(([a], [b]) => (a ?? -1) - (b ?? -1))
    .map(([site, { v }]) => [site, v]);
}

async function check(dnode: LocalDnode, all: readonly Device[], since: number): Promise<void> {
  const fleet = all
    .filter(({ rows }) => rows.length > 0)
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const recent = fleet
    .map((one) => ({ ...one, rows: one.rows.filter(({ ts }) => ts >= since) }))
    .filter(({ rows }) => rows.length > 0);
  const inDialect3 = { sql: (text: string) => dnode.sql(text, '/rest/sql?dialect=3') };
  const cases: [string, Cell[][]][] = [
    [
      'select tbname, last_row(v), last_row(s), last(v), last(s) from d.m partition by tbname',
      fleet.map((one) => [
        one.name,
        one.rows.at(-1)!.v,
        one.rows.at(-1)!.s,
        lastOf(one, 'v'),
        lastOf(one, 's'),
      ]),
    ],
    [
      `select tbname, last(s) from d.m where ts >= ${since} partition by tbname order by tbname desc`,
      recent.map((one) => [one.name, lastOf(one, 's')]).toReversed(),
    ],
    [
      'select id, last_row(v), tbname, ts from d.m group by id order by id',
      fleet
        .toSorted((a, b) => a.id - b.id)
        .map(({ id, name, rows }) => [
          id,
          rows.at(-1)!.v,
          name,
          new Date(rows.at(-1)!.ts).toISOString(),
        ]),
    ],
    ['select site, last_row(v) from d.m group by site order by site', bySite(fleet)],
  ];
  for (const [text, expected] of cases)
    expect(JSON.stringify(await sql(inDialect3, text)), text).toBe(JSON.stringify(expected));
}

test('through writes, late rows, corrections, tag changes, a split, a failover and expiry', async () => {
  const cluster = await startCluster({
    dnodes: 3,
    settings: { numOfMnodes: 3, balance: 0, maxSQLLength: 1_000_000 },
  });
  let { first: dnode } = cluster;
  const start = cluster.clock.now() - 5.5 * DAY;
  const fleet = Array.from({ length: DEVICES }, (_, i): Device => ({
    name: `t${i}`,
    id: (i * 7) % DEVICES,
    site: i % 1500,
    rows: [],
  }));
  const after = async (...statements: string[]): Promise<void> => {
    for (const text of statements) await sql(dnode, text);
    await check(dnode, fleet, start + 2 * DAY);
  };
  /** Gives a share of the devices a row on this day. */
  const insert = (day: number, share: number): string => {
    const parts = fleet.flatMap((device, i) => {
      if (random.next() >= share) return [];
      const row = {
        ts: start + day * DAY + i,
        v: below(3) === 0 ? null : below(100),
        s: below(2) === 0 ? null : 'x'.repeat(below(9)),
      };
      device.rows = [...device.rows, row].toSorted((a, b) => a.ts - b.ts);
      return `d.${device.name} using d.m tags (${device.site}, ${device.id}) values (${row.ts}, ${row.v}, ${literal(row.s)})`;
    });
    return `insert into ${parts.join(' ')}`;
  };
  await sql(dnode, 'create database d replica 3 quorum 2 vgroups 1 days 1 keep 30');
  await after(
    'create table d.m (ts timestamp, v int, s binary(8)) tags (site int, id int)',
    insert(0, 1),
  );
  await after(insert(3, 0.5), 'flush database d', insert(4, 0.3));
  await after(insert(1, 0.3));

  for (const device of fleet) device.rows = device.rows.filter(({ v }) => v === null || v >= 5);
  for (const row of fleet.flatMap(({ rows }) => rows))
    if (row.v !== null && row.v > 95) row.v = null;
  await after('delete from d.m where v < 5', 'update d.m set v = null where v > 95');

  fleet[7]!.site = null;
  fleet[7]!.id = -1;
  await after('alter table d.t7 set tag site = null', 'alter table d.t7 set tag id = -1');
  fleet[8]!.name = 'renamed';
  await after('alter table d.t8 rename to renamed');
  fleet[9]!.rows = [];
  await after('drop table d.t9');

  const [{ vgId }] = await objectsOf(dnode, 'show d.vgroups');
  await after(`split vgroup ${String(vgId)}`);
  await after(insert(4.5, 0.3));

  const [vgroup] = await objectsOf(dnode, 'show d.vgroups');
  const leader = [1, 2, 3]
    .map((n) => vgroup![`v${n}_status`] === 'master' && vgroup![`v${n}_dnode`])
    .find(Boolean);
  await cluster.dnodes[Number(leader) - 1]!.kill();
  dnode = cluster.dnodes.find(({ isRunning }) => isRunning)!;
  await until(() => after());
  await after(insert(5, 0.3));

  for (const device of fleet) device.rows = device.rows.filter(({ ts }) => ts > start + 1.5 * DAY);
  await sql(dnode, 'alter database d keep 4');
  await until(() => after());
});
