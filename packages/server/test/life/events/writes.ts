/** The ways to write rows. */
import type { Dice } from '@tdnode/testkit';
import { expect } from 'vitest';
import { rowsOf, type Table } from '../reference.ts';
import { MAX_PAD, literal, type World } from '../world.ts';
import { onTable, pickSpan, pickTable, pickTime } from './event.ts';

/** Its square overflows a BIGINT. */
export const HUGE = 4_000_000_000;
const BURST_BYTES = 8000;
/** The printable characters after the single quote. */
const FIRST_CHARACTER = 40;
const CHARACTERS = 87;
/** By the database's option `update`. */
const DUPLICATES = ['ignore', 'overwrite', 'merge'] as const;
const DUPLICATES_OF_VERB = {
  insert: undefined,
  'insert or ignore': 'ignore',
  'insert or replace': 'merge',
} as const;

type Verb = keyof typeof DUPLICATES_OF_VERB;
type Sent = readonly [ts: number, v: number, spare?: number];

function store({ reference }: World, table: Table, verb: Verb, rows: Sent[]): void {
  const duplicates = DUPLICATES_OF_VERB[verb] ?? DUPLICATES[reference.update];
  for (const [ts, v, spare] of rows) {
    const stored = table.rows.get(ts);
    const kept = duplicates === 'merge' ? stored?.spare : undefined;
    const isIgnored = stored !== undefined && duplicates === 'ignore';
    reference.put(table, isIgnored ? stored : { ts, v, spare: spare ?? kept ?? null });
  }
}

export async function insert(
  world: World,
  table: Table,
  dice: Dice,
  verb: Verb = 'insert',
): Promise<void> {
  const { spare } = world.reference;
  const hasSpare = !dice.oneIn(4) && spare.state === 'live';
  const times = new Set(Array.from({ length: 1 + dice.below(6) }, () => pickTime(world, dice)));
  const rows = Array.from(times, (ts): Sent => {
    const v = dice.below(100);
    return hasSpare ? [ts, v, v + 100] : [ts, v];
  });
  const columns = hasSpare ? `ts, v, ${spare.name}` : 'ts, v';
  const values = rows.map(([ts, ...rest]) => `(${literal(ts)}, ${rest.join(', ')})`);
  await world.run(`${verb} into ${table.name} (${columns}) values ${values.join(' ')}`);
  store(world, table, verb, rows);
}

/** Rows of one table that lie seconds apart, and whose padding has some bytes together. */
export interface Burst {
  readonly table: Table;
  readonly rows: readonly (readonly [ts: number, v: number, pad: string])[];
}

/** Some rows take several times as much as others. */
export function burstOf(table: Table, from: number, bytes: number, dice: Dice): Burst {
  const rows: [number, number, string][] = [];
  const most = Math.min(MAX_PAD, Math.ceil(bytes / 4));
  for (let left = bytes, ts = from; left > 0; ts += 1000 * (1 + dice.below(5))) {
    const length = dice.oneIn(3) ? dice.below(100) : most - dice.below(most / 2);
    rows.push([ts, dice.below(100), randomText(length, dice)]);
    left -= length;
  }
  return { table, rows };
}

/** Compression saves at most a fifth of it. */
export function randomText(length: number, dice: Dice): string {
  const codes = Array.from({ length }, () => FIRST_CHARACTER + dice.below(CHARACTERS));
  return String.fromCodePoint(...codes).replaceAll('\\', '!');
}

/** Writes bursts with one statement. */
export async function send(world: World, bursts: readonly Burst[]): Promise<void> {
  const parts = bursts.map(({ table, rows }) => {
    const values = rows.map(([ts, v, pad]) => `(${literal(ts)}, ${v}, '${pad}')`);
    return `${table.name} (ts, v, pad) values ${values.join(' ')}`;
  });
  await world.run(`insert into ${parts.join(' ')}`);
  for (const { table, rows } of bursts) {
    const sent = rows.map(([ts, v]): Sent => [ts, v]);
    store(world, table, 'insert', sent);
  }
}

export const WRITES = {
  insert: onTable(8, insert),
  insertBurst: onTable(3, (world, table, dice) =>
    send(world, [burstOf(table, pickTime(world, dice), 1 + dice.below(BURST_BYTES), dice)]),
  ),
  insertOrIgnore: onTable(2, (...choice) => insert(...choice, 'insert or ignore')),
  insertOrReplace: onTable(4, (...choice) => insert(...choice, 'insert or replace')),
  insertHuge: onTable(1, async (world, table, dice) => {
    const ts = pickTime(world, dice);
    await world.run(`insert into ${table.name} (ts, v) values (${literal(ts)}, ${HUGE})`);
    store(world, table, 'insert', [[ts, HUGE]]);
  }),
  insertSelect: onTable(2, async (world, table, dice) => {
    const source = pickTable(world, dice, 'live')!;
    const { from, to } = pickSpan(world, dice);
    const select = `select ts, v + 1 from ${source.name} where ts between ${literal(from)} and ${literal(to)}`;
    await world.run(`insert into ${table.name} (ts, v) ${select}`);
    const found = rowsOf([source]).filter(({ ts }) => ts >= from && ts <= to);
    const rows = found.map(({ ts, v }): Sent => [ts, v + 1]);
    store(world, table, 'insert', rows);
  }),
  alterUpdate: {
    weight: 1,
    async play(world: World, dice: Dice) {
      world.reference.update = dice.below(DUPLICATES.length);
      await world.run(`alter database d update ${world.reference.update}`);
    },
  },
  writeLine: onTable(2, async (world, table, dice) => {
    const [ts, v] = [pickTime(world, dice), dice.below(100)];
    // A point finds its table by its tags.
    if (world.reference.live.some((one) => one !== table && one.site === table.site)) return;
    const line = `m,site=${table.site} v=${v}i ${ts}`;
    world.note(`line protocol: ${line}`);
    await world.requests.once(async () => {
      const [, error] = await world.requests.post('/influxdb/v1/write?db=d&precision=ms', line);
      expect(error).toBe('');
    });
    store(world, table, 'insert', [[ts, v]]);
  }),
};
