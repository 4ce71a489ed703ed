/**
 * Seeded loads, deletes, drops, topics, splits and copies that write several times the size of the
 * disks. Live rows stay below half of one disk, so no insert may fail. `TDNODE_SEED` and
 * `TDNODE_CASES` choose the seeds.
 */
import type { LocalCluster } from '@tdnode/testcluster';
import { Dice, isFull, sql } from '@tdnode/testkit';
import { expect, onTestFailed, test } from 'vitest';
import {
  MIB,
  ROWS_PER_MIB,
  T0,
  createDatabase,
  load,
  spaceOf,
  startOnDisks,
} from './small-disks.ts';

const DISK_MIB = 32;
const MAX_LIVE_ROWS = 0.48 * DISK_MIB * ROWS_PER_MIB;
/** The files of `logDir` are on the same disk. */
const OUTSIDE_BYTES = 4096;
const STEPS = isFull ? 100 : 45;
const DATABASES = ['a', 'b'];
const TABLES = 5;
const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 3);
const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 6 : 1));

/** A cluster, and the rows that it must have. */
class Life {
  readonly script: string[] = [];
  readonly #cluster: LocalCluster;
  readonly #dice: Dice;
  /** Each table has the rows from `from` up to `to`. */
  readonly #tables = new Map<string, { from: number; to: number }>();

  constructor(cluster: LocalCluster, seed: number) {
    this.#cluster = cluster;
    this.#dice = new Dice(seed);
  }

  async step(): Promise<void> {
    const dice = this.#dice;
    const db = dice.pick(DATABASES)!;
    const events = [
      { weight: 30, run: () => this.#load(db) },
      { weight: 3, run: () => this.#burst() },
      { weight: 4, run: () => this.#remove() },
      { weight: 2, run: () => this.#cluster.advance(dice.below(3000)) },
      {
        weight: 2,
        run: () => this.#must(`create topic if not exists of_${db} as select * from ${db}.s`),
      },
      { weight: 1, run: () => this.#must(`drop topic if exists of_${db}`) },
      { weight: 2, run: () => this.#must(`alter database ${db} replica ${1 + dice.below(2)}`) },
      { weight: 2, run: () => this.#split(db) },
      { weight: 1, run: () => this.#mayBeRefused(`compact database ${db}`) },
      { weight: 1, run: () => this.#recreate(db) },
    ];
    await dice.weighted(events).run();
  }

  async expectRows(): Promise<void> {
    for (const [table, { from, to }] of this.#tables)
      expect(await sql(this.#cluster.first, `select count(pad) from ${table}`), table).toEqual([
        [to - from],
      ]);
  }

  get #liveRows(): number {
    return [...this.#tables.values()].reduce((sum, { from, to }) => sum + to - from, 0);
  }

  async #load(db: string): Promise<void> {
    const rows = 1 + this.#dice.below(3 * ROWS_PER_MIB);
    await this.#makeRoom(rows);
    await this.#append(`${db}.t${this.#dice.below(TABLES)}`, rows);
  }

  /** Loads all tables at once. */
  async #burst(): Promise<void> {
    const rows = 1 + this.#dice.below(ROWS_PER_MIB);
    const tables = DATABASES.flatMap((db) =>
      Array.from({ length: TABLES }, (_, i) => `${db}.t${i}`),
    );
    await this.#makeRoom(rows * tables.length);
    this.script.push(`the next ${tables.length} loads run at once`);
    await Promise.all(tables.map((table) => this.#append(table, rows)));
  }

  async #makeRoom(rows: number): Promise<void> {
    while (this.#liveRows + rows > MAX_LIVE_ROWS) await this.#remove();
  }

  async #append(table: string, rows: number): Promise<void> {
    const { from, to } = this.#tables.get(table) ?? { from: 0, to: 0 };
    this.script.push(`load ${rows} rows into ${table}`);
    await load(this.#cluster.first, table, rows, to);
    this.#tables.set(table, { from, to: to + rows });
  }

  async #remove(): Promise<void> {
    const chosen = this.#dice.pick([...this.#tables]);
    if (chosen === undefined) return;
    const [table, range] = chosen;
    if (this.#dice.oneIn(2)) {
      this.#tables.delete(table);
      return this.#must(`drop table ${table}`);
    }
    range.from += this.#dice.below(range.to - range.from);
    await this.#must(`delete from ${table} where ts < ${T0 + range.from}`);
  }

  async #split(db: string): Promise<void> {
    const [vgId] = this.#dice.pick(await sql(this.#cluster.first, `show ${db}.vgroups`)) ?? [];
    if (vgId !== undefined) await this.#mayBeRefused(`split vgroup ${Number(vgId)} async`);
  }

  async #recreate(db: string): Promise<void> {
    await this.#must(`drop topic if exists of_${db}`);
    await this.#must(`drop database ${db}`);
    for (const table of this.#tables.keys()) if (table.startsWith(db)) this.#tables.delete(table);
    await createDatabase(this.#cluster.first, db);
  }

  async #must(text: string): Promise<void> {
    this.script.push(text);
    await sql(this.#cluster.first, text);
  }

  /** For work that needs room, or a vgroup with several tables. */
  async #mayBeRefused(text: string): Promise<void> {
    const { desc = 'done' } = await this.#cluster.first.sql(text);
    this.script.push(`${text}: ${desc}`);
  }
}

test.for(Array.from({ length: CASES }, (_, i) => FIRST_SEED + i))('seed %i', async (seed) => {
  const cluster = await startOnDisks([DISK_MIB, DISK_MIB]);
  for (const db of DATABASES) await createDatabase(cluster.first, db);
  const life = new Life(cluster, seed);
  onTestFailed(() => void process.stderr.write(`${life.script.join('\n')}\n`));
  for (let step = 0; step < STEPS; step++) await life.step();
  await life.expectRows();
  for (const { log } of cluster.dnodes) expect(log.text.match(/.*ENOSPC.*/u)?.[0]).toBeUndefined();

  await cluster.advance(10_000);
  await cluster.advanceUntil(1000, async () => {
    for (const [i, { fs }] of cluster.dnodes.entries()) {
      const { other: _other, free: _free, ...own } = await spaceOf(cluster, i + 1);
      const counted = Object.values(own).reduce((sum, size) => sum + size * MIB, 0);
      expect(Math.abs(counted - fs.usedBytes)).toBeLessThan(OUTSIDE_BYTES);
      expect(own['in_progress']).toBe(0);
    }
  });
});
