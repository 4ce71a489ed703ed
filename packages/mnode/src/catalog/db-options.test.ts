/** The declared options, the effect of `vgroups`, and the `days` of a statement that gives none. */
import { DB_OPTIONS, errorMessageOf } from '@tdnode/common';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { responseOf, rootSession } from '../testing/harness.ts';

async function createDatabase(harness: ClusterHarness, options: string) {
  await harness.run(2);
  await harness.fill('d', 0, options);
  let next = 0;
  return {
    add: (length: number) => {
      const tables = Array.from({ length }, () => `t${next++} using s tags (0)`);
      return harness.sql(`create table ${tables.join(' ')}`, 'd');
    },
    tables: async () => (await harness.sql('show d.vgroups')).map((row) => row[1]),
    definition: async () => String(await harness.sql('show create database d')),
  };
}

test.each([
  [3650, 'keep 7', 7],
  [3650, 'keep 30', 10],
  [3650, 'keep 7 days 2', 2],
  [7, '', 7],
  [7, 'keep 365', 10],
])('with keep %i in taos.cfg, "%s" gives days %i', async (keep, options, days) => {
  const dbDefaults = { ...defaultMnodeConfig.dbDefaults, keep: [keep, keep, keep] as const };
  const db = await createDatabase(await ClusterHarness.open(1, { dbDefaults }), options);
  expect(await db.definition()).toContain(` DAYS ${days} `);
});

test.each([0, 60_000])(
  'tables stay even through drops with a grace of %i ms, up to the limit',
  async (dropGraceMs) => {
    const placement = {
      ...defaultMnodeConfig.placement,
      maxVgroupsPerDb: 2,
      maxTablesPerVnode: 301,
    };
    const harness = await ClusterHarness.open(1, { placement, dropGraceMs });
    const db = await createDatabase(harness, 'vgroups 4 future 30');
    await db.add(2);
    await harness.sql('create table d.plain (ts timestamp, v int)');
    expect(await db.tables()).toEqual([1, 1, 1]);
    harness.cluster.dropping.add(2);
    await harness.sql('drop table d.t0');
    await harness.restartMnode();
    await harness.run(2);
    expect(await db.definition()).toMatch(/ FUTURE 30 VGROUPS 4$/);
    await db.add(1198);
    expect(await db.tables()).toEqual([300, 300, 300, 300]);
    await expect(db.add(5)).rejects.toThrow('Out of DNodes');
    expect(await db.tables()).toEqual([301, 301, 301, 301]);
  },
);

test('vgroups that lack dnodes are added later, and catch up', async () => {
  const harness = await ClusterHarness.open();
  await harness.join('h2:6030');
  const third = await harness.join('h3:6030');
  const db = await createDatabase(harness, 'replica 3 vgroups 3');
  await db.add(1);
  third.isUp = false;
  await harness.run(10);
  await db.add(3);
  expect(await db.tables()).toEqual([4]);
  third.isUp = true;
  await harness.run(5);
  await db.add(6);
  expect(await db.tables()).toEqual([4, 3, 3]);
});

test.each(['1025', '4294967300', '9'.repeat(400), '-1', '2.5'])(
  'an invalid vgroups is refused: %#',
  async (count) => {
    const harness = await ClusterHarness.open();
    await expect(createDatabase(harness, `vgroups ${count}`)).rejects.toThrow(/option|syntax/i);
  },
);

/** A value other than the default for each option that is stored. */
const UNUSUAL = DB_OPTIONS.filter(({ printed }) => printed !== 'never').map((option) => {
  const { name, range = [0, 7], default: usual } = option;
  const value = usual === range[1] ? range[1] - 1 : range[1];
  return `${name.toUpperCase()} ${{ precision: "'us'", max_size: '7GB' }[name] ?? value}`;
});

test('show create database repeats every option in dialect 3', async () => {
  const harness = await ClusterHarness.open();
  for (const endPoint of ['h2:6030', 'h3:6030']) await harness.join(endPoint);
  await createDatabase(harness, UNUSUAL.join(' '));
  const session = { ...rootSession, dialect: 3 } as const;
  const { data } = await responseOf(harness.mnode, 'show create database d', session);
  const sql = String(data![0]![1]);
  expect(sql.match(/ [A-Z_]+ ['\d]\S*/g)!.toSorted()).toEqual(
    UNUSUAL.map((clause) => ` ${clause}`).toSorted(),
  );
});

test.each(DB_OPTIONS.filter(({ range }) => range !== undefined))(
  '$name is refused above its range, and in alter database if it is fixed',
  async ({ name, range, isAlterable }) => {
    const harness = await ClusterHarness.open();
    const db = await createDatabase(harness, '');
    const before = await db.definition();
    const above = range![1] + 1;
    const run = (sql: string) => harness.mnode.execute(sql, rootSession).catch(errorMessageOf);
    expect(await run(`create database e ${name} ${above}`)).toContain(String(above));
    const refusal = await run(`alter database d ${name} ${above}`);
    expect((refusal as string).includes('cannot be changed')).toBe(isAlterable !== true);
    expect(await db.definition()).toBe(before);
  },
);
