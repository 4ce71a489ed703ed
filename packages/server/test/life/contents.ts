/** Compares what a select returns with the reference. */
import type { SqlResponse } from '@tdnode/testkit';
import { expect } from 'vitest';
import type { Reference, TableRow } from './reference.ts';

export type Rows = NonNullable<SqlResponse['data']>;

/** The part of a `World` that a comparison needs. */
interface Reader {
  readonly reference: Reference;
  read(text: string, login?: string): Promise<Rows>;
}

/** Converts a timestamp of this century from any precision. The model's times are whole ms. */
export function inMs(time: number): number {
  if (time > 1e17) return Math.round(time / 1e6);
  return time > 1e14 ? Math.round(time / 1e3) : time;
}

/** Ignores the order. */
export function expectRows(found: Rows, wanted: Rows): void {
  const extra = found.map((row) => JSON.stringify(row));
  const missing: string[] = [];
  for (const line of wanted.map((row) => JSON.stringify(row))) {
    if (extra.includes(line)) extra.splice(extra.indexOf(line), 1);
    else missing.push(line);
  }
  if (extra.length + missing.length > 0)
    expect.fail(`has ${extra.join(' ') || 'nothing'} instead of ${missing.join(' ') || 'nothing'}`);
}

/**
 * Compares the tags, and all columns but the padding. `source` is what follows `from`. Rows before
 * the cut are ignored: a rollup may hold them for a while, and late ones stay until the next cut.
 */
export async function expectContents(
  world: Reader,
  source: string,
  rows: readonly TableRow[],
  login?: string,
): Promise<void> {
  const { name, state } = world.reference.spare;
  const hasSpare = state === 'live';
  const select = `select tbname, site, ts, v, ${hasSpare ? name : 0} from ${source}`;
  const wanted = rows.map(({ table, ts, v, spare }) => [
    table.name,
    table.site,
    ts,
    v,
    hasSpare ? spare : 0,
  ]);
  const found = await world.read(select, login);
  expectRows(
    found.filter(([, , ts]) => Number(ts) >= world.reference.cut),
    wanted,
  );
}

/** Compares the source's rows, tables and columns. */
export async function expectUnchanged(world: Reader): Promise<void> {
  const { live, spare, visible } = world.reference;
  const columns = (await world.read('describe m')).map(([name]) => name);
  const spares = spare.state === 'live' ? [spare.name] : [];
  expect(columns).toEqual(['ts', 'v', 'pad', ...spares, 'site']);
  const tables = live.map(({ name, site }) => [name, site]);
  expectRows(await world.read('select tags tbname, site from m'), tables);
  await expectContents(world, 'm', visible);
}
