/** A database that keeps outgrowing its `max_size`, so that removals run into the other events. */
import { Level } from '@tdnode/contracts';
import { expectEqualReplicas, type Dice } from '@tdnode/testkit';
import { expect } from 'vitest';
import { DAY, HOUR } from './reference.ts';
import type { World } from './world.ts';

const MAX_BYTES = 96 * 1024;
const TABLES = 3;
/** Without compression, one filling takes about as much as the limit allows. */
const HOURS_PER_FILLING = 32;
const PAD_BYTES = 1024;
const HISTORY_DAYS = 100;

export class CappedDatabase {
  /** The time of its first rows, once it exists. Each table has a row for each hour from then on. */
  #from: number | undefined;
  #hours = 0;

  /** Adds rows, and does not wait for the removal of the oldest. */
  async overfill(world: World, dice: Dice): Promise<void> {
    if (world.level < Level.sizeLimits) return;
    const from = this.#from ?? (await this.#create(world));
    const times = Array.from({ length: HOURS_PER_FILLING }, () => from + this.#hours++ * HOUR);
    world.note(`capped.s gets ${HOURS_PER_FILLING} more hours`);
    for (let table = 0; table < TABLES; table++) {
      const pad = (): string => String(dice.below(2 ** 30)).padEnd(PAD_BYTES, 'x');
      const values = times.map((time) => `(${time}, 1, '${pad()}')`).join('');
      await world.read(`insert into capped.t${table} using capped.s tags (0) values ${values}`);
    }
    await world.run('flush database capped');
  }

  async #create(world: World): Promise<number> {
    await world.run(`create database capped max_size ${MAX_BYTES}B comp 0 days 1 vgroups 2`);
    await world.run(
      `create stable capped.s (ts timestamp, v int, pad binary(${PAD_BYTES})) tags (g int)`,
    );
    await world.run('create tsma totals on capped.s function(sum(v)) interval(4h)');
    const { now } = world.reference;
    this.#from = now - (now % DAY) - HISTORY_DAYS * DAY;
    return this.#from;
  }

  /** It is within its limit, has exactly the rows from `kept_from` on, and its rollup has all. */
  async check(world: World): Promise<void> {
    const from = this.#from;
    if (from === undefined) return;
    const sizes = await world.list('show sizes');
    const { bytes, kept_from: keptFrom, note } = sizes.find((one) => one['database'] === 'capped')!;
    expect(note).toBe('');
    expect(bytes).toBeGreaterThan(MAX_BYTES / 2);
    const hours = this.#hours - Math.max(0, Math.ceil((Number(keptFrom) - from) / HOUR));
    const last = from + (this.#hours - 1) * HOUR;
    const wanted = Array.from({ length: TABLES }, () => [hours, last - (hours - 1) * HOUR, last]);
    const rows = 'select count(pad), first(ts), last(ts) from capped.s partition by tbname';
    expect(await world.read(rows)).toEqual(wanted);
    expect(await world.read('select sum(v) from capped.s')).toEqual([[TABLES * this.#hours]]);
    await expectEqualReplicas(world.requests.dnode, 'capped');
  }
}
