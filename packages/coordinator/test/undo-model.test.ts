/**
 * Random changes are undone in reverse order, with kills, splits, compactions and new replicas in
 * between. After each undo, every value must be what a select returned before that change.
 */
import { startCluster } from '@tdnode/testcluster';
import { Dice, expectEqualReplicas, isFull, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 12 : 2));
const ROUNDS = 3;
const TABLES = 8;
const ROWS = 40;
const COLUMNS = ['f', 's', 'big'];

type Rows = Awaited<ReturnType<typeof sql>>;

async function play(seed: number): Promise<void> {
  const dice = new Dice(seed);
  const cluster = await startCluster({
    dnodes: 3,
    settings: { numOfMnodes: 3, splitGrace: 1, balance: 0 },
  });
  const { first } = cluster;
  const run = (text: string): Promise<Rows> => sql(first, text);
  const start = Math.floor(first.clock.now() / 1000) * 1000 - 2 * 86_400_000;
  const timeOf = (row: number): number => start + row * 3_600_000;
  await run(`create database d replica 3 quorum 2 days 1 update ${seed % 3}`);
  await run(
    'create table d.m (ts timestamp, v int, f double, s nchar(8), big bigint) tags (g int, h int)',
  );
  // Rows arrive in parts, so that tables have several files, and rows in memory.
  for (let part = 0; part < 3; part++) {
    if (part > 0) await run('flush database d');
    for (let table = 0; table < TABLES; table++) {
      const rows = Array.from({ length: ROWS }, (_, row) => row).filter((row) => row % 3 === part);
      const values = rows.map(
        (row) =>
          `(${timeOf(row)}, ${dice.below(100)}, ${dice.oneIn(5) ? null : row / 3}, 's${row}', ${2n ** 60n + BigInt(row)})`,
      );
      await run(`insert into d.t${table} using d.m tags (${table}, 0) values ${values.join('')}`);
    }
  }

  const contents = async (): Promise<string[]> =>
    (await run('select tbname, * from d.m')).map((row) => JSON.stringify(row)).sort();
  const changeOf = (): string => {
    const from = dice.below(ROWS);
    const range = `ts between ${timeOf(from)} and ${timeOf(from + dice.below(ROWS))}`;
    const byValue = `v % ${2 + dice.below(3)} = 0`;
    const table = dice.oneIn(2) ? 'd.m' : `d.t${dice.below(TABLES)}`;
    return dice.pick([
      `delete from ${table} where ${range}`,
      `delete from d.m where g % 2 = ${dice.below(2)} and ${range}`,
      `delete from ${table} where ${byValue} and ${range}`,
      `update ${table} set v = v + 1, s = null where ${byValue}`,
      `update ${table} set f = v / 7, big = v where ${range}`,
      `update d.m set h = h + g + 1 where g > ${dice.below(TABLES)}`,
    ])!;
  };

  const untilWhole = (replicas: number): Promise<void> =>
    until(async () => {
      const vgroups = (await first.sql('show d.vgroups')).data ?? [];
      const vnodes = (await first.sql('show cluster vnodes')).data ?? [];
      const states = vnodes.filter(([, , db]) => db === 'd').map(([, , , status]) => status);
      const isUp = states.every((status) => status === 'master' || status === 'slave');
      return isUp && states.length > 0 && states.length === replicas * vgroups.length;
    });
  const events = [
    () => run('flush database d'),
    () => run('compact database d'),
    async () => {
      const vgroups = (await run('show d.vgroups')).filter(([, tables]) => Number(tables) > 2);
      if (vgroups.length > 0) await run(`split vgroup ${Number(dice.pick(vgroups)![0])}`);
    },
    async () => {
      const victims = dice.oneIn(3) ? cluster.dnodes : [dice.pick(cluster.dnodes)!];
      for (const dnode of victims) await dnode.kill();
      await Promise.all(victims.map((dnode) => dnode.start()));
      for (const dnode of victims) await cluster.untilReady(dnode);
    },
    // The new replicas have only what a snapshot brings.
    async () => {
      await run('flush database d');
      await run('alter database d replica 1 quorum 1');
      await untilWhole(1);
      await run('alter database d replica 3 quorum 2');
    },
  ];
  const disturb = async (): Promise<void> => {
    await dice.pick(events)!();
    await untilWhole(3);
  };

  for (let round = 0; round < ROUNDS; round++) {
    const history: { id: number; text: string; before: string[] }[] = [];
    const change = async (text: string): Promise<void> => {
      const before = await contents();
      await run(text);
      const id = Number((await run('show dropped'))[0]?.[6]);
      // A change without rows is not listed.
      if (id > (history.at(-1)?.id ?? 0)) history.push({ id, text, before });
      else expect(await contents(), text).toEqual(before);
    };
    for (let step = 0; step < 4; step++) {
      await change(changeOf());
      if (dice.oneIn(2)) await disturb();
    }
    if (dice.oneIn(2)) await change(`alter table d.m drop column ${dice.pick(COLUMNS)}`);
    await disturb();
    for (const { id, text, before } of history.reverse()) {
      const result = await first.sql(`undo ${id}`);
      expect(result, text).toMatchObject({ status: 'succ' });
      expect(result, text).not.toHaveProperty('warning');
      expect(await contents(), text).toEqual(before);
    }
    expect(await run('show dropped')).toEqual([]);
  }
  await expectEqualReplicas(first, 'd');
}

test.each(Array.from({ length: CASES }, (_, i) => FIRST_SEED + i))('seed %i', play);
