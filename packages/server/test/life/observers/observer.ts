/** What an observer is, and the comparisons that observers share. */
import { expect } from 'vitest';
import type { TableRow } from '../reference.ts';
import type { Rows, World } from '../world.ts';

/** Fails an `expect` if the cluster differs from the reference. */
export type Check = () => Promise<void>;

export interface Observer {
  /** Whether it follows in the background. Any other must be right at once. */
  readonly lags: boolean;
  /** Creates what it reads. `name` is its own. */
  readonly open: (world: World, name: string) => Check | Promise<Check>;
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

/** Compares all columns and tags. `source` is what follows `from`. */
export async function expectContents(
  world: World,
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
  expectRows(await world.read(select, login), wanted);
}
