/** Statements that fill the supertable `m`, and the WAL. */

export const DAY = 86_400_000;
export const T = Math.floor(Date.now() / DAY - 1) * DAY;
export const METERS = '(ts timestamp, v int, note binary(4)) tags (site int)';

/** An insert of one row per second into a table of `m`. */
export function rows(table: string, seconds: readonly number[], v = (i: number) => i): string {
  return `insert into ${table} using m (site) tags (${table.length}) (ts, v) values ${seconds.map((i) => `(${T + i * 1000}, ${v(i)})`).join('')}`;
}

export const range = (length: number, from = 0, step = 1) =>
  Array.from({ length }, (_, i) => from + i * step);

/** Statements that write about this many MB to a new table. Its rows repeat unless `step` is 60. */
export const filler = (megabytes: number, step = 0) => [
  'create table filler (ts timestamp, v binary(16000))',
  ...range(megabytes, T, step).map(
    (from) =>
      `insert into filler values ${range(60, from)
        .map((ts) => `(${ts}, '${'x'.repeat(16_000)}')`)
        .join('')}`,
  ),
];
