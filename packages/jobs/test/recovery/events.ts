/** What happens to the database: statements, faults and checks. Each returns false if it does not apply now. */
import { readVnodeConfigs } from '@tdnode/mnode';
import { copyFiles } from '@tdnode/testcluster';
import { until, sql, type Dice, type Weighted, type MemoryFileSystem } from '@tdnode/testkit';
import { findVnodes, repairVnode } from '@tdnode/vnode';
import { expect } from 'vitest';
import { USUAL_NAMES, rowsOf, type History, type Table } from './history.ts';
import type { MinuteCounts, Subscriber } from './readers.ts';
import { FIRST_MS, storedRows, type Site } from './site.ts';

/** The state of a run. */
export interface World {
  readonly dice: Dice;
  readonly site: Site;
  readonly history: History;
  readonly subscriber: Subscriber;
  readonly counts: MinuteCounts;
  /** The last number that was given to a row or a table. */
  lastNumber: number;
  /** A copy of the data folder, and the model at its time. */
  copy?: {
    readonly fs: MemoryFileSystem;
    readonly time: number;
    readonly tables: readonly Table[];
  };
}

type Run = (world: World) => Promise<boolean>;

/** The tables stay few, so that vgroups often lose their last one. */
const MAX_TABLES = 4;
/** What the column `w` becomes, and a value that its old type cannot hold. */
const WIDER: Readonly<Record<string, { readonly type: string; readonly value: number }>> = {
  TINYINT: { type: 'smallint', value: 1000 },
  SMALLINT: { type: 'int', value: 100_000 },
  INT: { type: 'double', value: 0.5 },
};

/** Writes rows with one statement each, so that each is a WAL record. */
export async function write(
  world: World,
  table: Table,
  count: number,
  { db, supertable } = USUAL_NAMES,
): Promise<void> {
  for (let i = 0; i < count; i++) {
    const row = ++world.lastNumber;
    await sql(
      world.site.main,
      `insert into ${db}.${table.name} using ${db}.${supertable} tags (1) values (${FIRST_MS + row * 1000}, ${row}, 0)`,
    );
    table.rows.push(row);
    world.counts.shown([row]);
  }
}

const insert: Run = async (world) => {
  const { dice, history } = world;
  if (history.live.length === 0 || (history.live.length < MAX_TABLES && dice.oneIn(3)))
    history.tables.push({
      name: `d${++world.lastNumber}`,
      rows: [],
      updated: new Map(),
      isDropped: false,
    });
  const last = history.live.at(-1)!;
  await write(world, last.rows.length === 0 ? last : dice.pick(history.live)!, 1 + dice.below(5));
  return true;
};

const deleteRows: Run = async ({ dice, history, site, counts }) => {
  const table = dice.pick(history.live.filter(({ rows }) => rows.length > 1));
  if (table === undefined) return false;
  await sql(
    site.main,
    `delete from power.${table.name} where ts < ${FIRST_MS + table.rows[1]! * 1000}`,
  );
  counts.hidden(table.rows.splice(0, 1));
  return true;
};

/** Rows of all tables whose `v` is in a random range, and the condition that finds them. */
function pickRows(
  { dice, history }: World,
  maxSpan: number,
): { readonly where: string; readonly rowsIn: (table: Table) => number[] } {
  const last = dice.pick(history.live.flatMap(({ rows }) => rows)) ?? 0;
  const after = last - 1 - dice.below(maxSpan);
  return {
    where: `where v > ${after} and v <= ${last}`,
    rowsIn: ({ rows }) => rows.filter((row) => row > after && row <= last),
  };
}

async function addToRows(world: World, amount: number): Promise<boolean> {
  const { live } = world.history;
  const { where, rowsIn } = pickRows(world, 20);
  const result = await sql(world.site.main, `update power.m set w = w + ${amount} ${where}`);
  expect(result).toEqual([[live.flatMap(rowsIn).length]]);
  for (const table of live)
    for (const row of rowsIn(table)) table.updated.set(row, (table.updated.get(row) ?? 0) + amount);
  return true;
}

const deleteByValue: Run = async (world) => {
  const { live } = world.history;
  const { where, rowsIn } = pickRows(world, 4);
  const deleted = live.flatMap(rowsIn);
  expect(await sql(world.site.main, `delete from power.m ${where}`)).toEqual([[deleted.length]]);
  for (const table of live) table.rows = table.rows.filter((row) => !deleted.includes(row));
  world.counts.hidden(deleted);
  return true;
};

const widen: Run = async (world) => {
  const [, type] = (await sql(world.site.main, 'describe power.m')).find(([name]) => name === 'w')!;
  const wider = WIDER[String(type)];
  if (wider === undefined) return false;
  await sql(world.site.main, `alter stable power.m modify column w ${wider.type}`);
  await world.history.mark();
  return addToRows(world, wider.value);
};

/** One table gets a new name, and another one, if there is any, takes its old name. */
const renameTables: Run = async (world) => {
  const tables = world.dice.shuffled(world.history.live).slice(0, 2);
  let free = `d${++world.lastNumber}`;
  for (const table of tables) {
    await sql(world.site.main, `alter table power.${table.name} rename to ${free}`);
    [table.name, free] = [free, table.name];
  }
  return tables.length > 0;
};

/** Writes while the supertable and the database have other names. The readers would prevent that. */
const renameAndBack: Run = async (world) => {
  const { dice, site, history, subscriber } = world;
  const table = dice.pick(history.live);
  if (table === undefined || site.isTargetAway || world.copy !== undefined) return false;
  const names = { db: 'energy', supertable: 'n' };
  await sql(site.main, 'drop topic power_rows');
  await sql(site.main, 'drop table results.minutes');
  await sql(site.main, 'alter stable power.m rename to n');
  await history.mark({ ...names, db: 'power' });
  await site.renameDatabase('power', 'energy');
  await write(world, table, 2, names);
  await history.mark(names);
  await site.renameDatabase('energy', 'power');
  await sql(site.main, 'alter stable power.n rename to m');
  await site.createReaders();
  await subscriber.begin(site.main, history.tables);
  return true;
};

const drop: Run = async ({ dice, history, site, counts }) => {
  const table = dice.pick(history.live);
  if (table === undefined) return false;
  await sql(site.main, `drop table power.${table.name}`);
  table.isDropped = true;
  counts.hidden(table.rows);
  return true;
};

const dropAll: Run = async (world) => {
  while (await drop(world));
  return true;
};

const undrop: Run = async ({ dice, history, site, counts }) => {
  const table = dice.pick(history.tables.filter(({ isDropped }) => isDropped));
  if (table === undefined || history.live.length >= MAX_TABLES) return false;
  await sql(site.main, `undrop table power.${table.name}`);
  table.isDropped = false;
  counts.shown(table.rows);
  return true;
};

const purge: Run = async ({ dice, history, site }) => {
  const table = dice.pick(history.tables.filter(({ isDropped }) => isDropped));
  if (table === undefined) return false;
  await sql(site.main, `purge table power.${table.name}`);
  history.tables.splice(history.tables.indexOf(table), 1);
  return true;
};

const split: Run = async ({ dice, site }) => {
  const vgroup = dice.pick(
    (await sql(site.main, 'show power.vgroups')).filter(([, tables]) => Number(tables) > 1),
  );
  if (vgroup !== undefined) await site.job(`split vgroup ${Number(vgroup[0])}`);
  return vgroup !== undefined;
};

const flush: Run = async ({ site }) => {
  await sql(site.main, 'flush database power');
  return true;
};

const backUp: Run = async ({ site, history }) => {
  if (site.isTargetAway) return false;
  await site.backUp();
  history.backedUp();
  return true;
};

const toggleTarget: Run = async ({ site }) => {
  site.setTargetAway(!site.isTargetAway);
  return true;
};

/** The second cluster backs up a database of its own with the same name. */
const backUpOther: Run = async ({ site }) => {
  if (site.isTargetAway) return false;
  await sql(site.other, 'create database if not exists power');
  await sql(site.other, 'create table if not exists power.m (ts timestamp, v int) tags (g int)');
  await sql(site.other, 'backup database power');
  return true;
};

export async function restart({ site }: World, whileStopped: () => void): Promise<void> {
  await site.main.kill();
  whileStopped();
  await site.main.startServing();
  await until(async () => (await site.main.sql('select count(*) from power.m')).status === 'succ');
}

/** Copies the data folder, or puts the copy back. */
const copyOrPutBack: Run = async (world) => {
  const { site, history, copy } = world;
  if (copy === undefined) {
    await restart(world, () => {
      const fs = copyFiles(site.main.fs);
      world.copy = { fs, time: site.clock.now(), tables: structuredClone(history.tables) };
    });
    return true;
  }
  history.tables = [...copy.tables];
  delete world.copy;
  await restart(world, () => {
    site.main.fs = copy.fs;
  });
  await afterRewind(world, copy.time);
  return true;
};

/** Flips a bit of `stored` in each WAL that has it, and repairs those vnodes as `taosd --repair` does. */
function damageAndRepair(fs: MemoryFileSystem, stored: Buffer): void {
  const configs = readVnodeConfigs(fs, '/data/mnode');
  for (const { vgId, current } of findVnodes(fs, ['/data'])) {
    const folder = current!;
    const find = (file: string): number => Buffer.from(fs.readFile(file)).indexOf(stored);
    const segments = fs
      .list(`${folder}/wal`)
      .map((name) => `${folder}/wal/${name}`)
      .filter((file) => file.endsWith('.log') && find(file) >= 0);
    if (segments.length === 0) continue;
    for (const file of segments) fs.damage(file, (bytes) => void (bytes[find(file)]! ^= 1));
    const mnodeConfig = configs.find((config) => config.vgId === vgId);
    expect(repairVnode({ fs, folder, vgId, mnodeConfig }).failed).toEqual([]);
  }
}

/** Loses the last record of a WAL, which the archive and the subscriber have already read. */
const repair: Run = async (world) => {
  const { site, history, dice } = world;
  const table = dice.pick(history.live);
  if (table === undefined || site.isTargetAway) return false;
  const time = site.clock.now();
  await write(world, table, 2);
  await checkReaders(world);
  await site.job("restore database power as probe until 'latest'").then(
    () => sql(site.main, 'drop database probe'),
    (error: unknown) =>
      expect(String(error)).toMatch(/choose one|no longer has the archived record/u),
  );
  const row = table.rows.at(-1)!;
  const stored = Buffer.from(Float64Array.of(FIRST_MS + row * 1000).buffer);
  await restart(world, () => damageAndRepair(site.main.fs, stored));
  // An automatic backup may have flushed the row.
  if (!(await storedRows(site.main, 'power')).includes(`${table.name}:${row}:0`)) table.rows.pop();
  await afterRewind(world, time);
  return true;
};

/** Writes past the versions that were given up, while the archive cannot see it. */
async function afterRewind(world: World, time: number): Promise<void> {
  expect(await storedRows(world.site.main, 'power')).toEqual(rowsOf(world.history.tables));
  world.history.rewound(time);
  world.subscriber.mayBeRefused = true;
  world.counts.forget();
  for (const table of world.history.live) await write(world, table, 25);
}

const checkRestore: Run = async ({ dice, history, site }) => {
  if (site.isTargetAway) return false;
  // A restore in the main cluster archives what has been logged.
  history.archived();
  for (const moment of history.moments.slice(-4)) await site.expectRestore(site.main, moment);
  await site.expectRestore(dice.oneIn(2) ? site.main : site.other, dice.pick(history.moments)!);
  return true;
};

const checkReaders: Run = async ({ site, history, subscriber, counts }) => {
  await subscriber.expectComplete(site.main, history.tables);
  await counts.expectCurrent(site.main, history.live, FIRST_MS);
  return true;
};

/** All events. */
export const EVENTS: readonly (Weighted & { readonly name: string; readonly run: Run })[] = [
  { name: 'insert', weight: 30, run: insert },
  { name: 'delete', weight: 4, run: deleteRows },
  { name: 'delete by value', weight: 4, run: deleteByValue },
  { name: 'update', weight: 8, run: (world) => addToRows(world, 1) },
  { name: 'widen', weight: 2, run: widen },
  { name: 'rename tables', weight: 5, run: renameTables },
  { name: 'rename and back', weight: 1, run: renameAndBack },
  { name: 'drop', weight: 10, run: drop },
  { name: 'drop all', weight: 1, run: dropAll },
  { name: 'undrop', weight: 6, run: undrop },
  { name: 'purge', weight: 6, run: purge },
  { name: 'split', weight: 6, run: split },
  { name: 'flush', weight: 3, run: flush },
  { name: 'backup', weight: 5, run: backUp },
  { name: 'target away or back', weight: 4, run: toggleTarget },
  { name: 'backup of another cluster', weight: 1, run: backUpOther },
  { name: 'copy or put back', weight: 2, run: copyOrPutBack },
  { name: 'repair', weight: 1, run: repair },
  { name: 'restore', weight: 10, run: checkRestore },
  { name: 'readers', weight: 4, run: checkReaders },
];

/** The combinations that random choice reaches only rarely. The first seed begins with them. */
export const OPENING: readonly string[] = [
  ['insert', 'backup of another cluster', 'insert', 'restore'],
  // The tables of a vgroup are dropped before the archive and the readers have their last rows.
  ['target away or back', 'insert', 'drop all', 'target away or back', 'restore'],
  ['insert', 'readers', 'undrop', 'undrop', 'readers'],
  // Versions are used again before the archive can notice that the log is shorter.
  ['copy or put back', 'insert', 'restore', 'readers', 'target away or back', 'copy or put back'],
  ['target away or back', 'restore', 'readers', 'backup', 'repair', 'restore', 'readers'],
  ['update', 'widen', 'delete by value', 'restore', 'rename tables', 'rename and back', 'restore'],
].flat();
