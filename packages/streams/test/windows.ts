/** A steady writer into `d.m`, and the check of the windows that a continuous query stores in `d.w`. */
import { pause, until, sql, type ServerClient, type SqlResponse } from '@tdnode/testkit';
import { expect, onTestFinished } from 'vitest';

/**
 * Allows rows to be late by most of a window, since a busy machine may take that long between `now`
 * and the write.
 */
export const STREAM_DELAYS = {
  streamCompDelayRatio: 0.9,
  maxFirstStreamCompDelay: 1000,
  retryStreamCompDelay: 200,
};

type Rows = NonNullable<SqlResponse['data']>;

/** Times (ms) in the first column. */
export function timesOf(rows: Rows): number[] {
  return rows.map(([ts]) => Date.parse(`${String(ts).replace(' ', 'T')}Z`));
}

/** Writes a row every few ms through any dnode that responds, until stopped. */
export function startWriter(dnodes: readonly ServerClient[]): { stop: () => Promise<void> } {
  let isStopped = false;
  const write = async (): Promise<void> => {
    for (let i = 0; !isStopped; i++) {
      const dnode = dnodes[i % dnodes.length]!;
      const text = `insert into d.t${i % 3} values (now, ${i % 100})`;
      await dnode.sql(text).catch(() => undefined);
      await pause(10);
    }
  };
  const work = write();
  const stop = (): Promise<void> => {
    isStopped = true;
    return work;
  };
  onTestFinished(stop);
  return { stop };
}

/** The database `d`, with the supertable `m` and three child tables. */
export async function createTables(dnode: ServerClient, options = ''): Promise<void> {
  await sql(dnode, `create database d ${options}`);
  await sql(dnode, 'create table d.m (ts timestamp, v int) tags (g int)');
  for (let t = 0; t < 3; t++) await sql(dnode, `create table d.t${t} using d.m tags (${t})`);
}

/**
 * Expects exactly one row per window from the first to the last, each equal to the result of the
 * select.
 */
export async function expectWhole(
  dnode: ServerClient,
  stepMs: number,
  calls: string,
): Promise<void> {
  // A row that came too late for its window is added by a later run.
  await until(async () => {
    const rows = await sql(dnode, 'select * from d.w');
    const times = timesOf(rows);
    expect(times).toEqual(times.map((_, i) => times[0]! + i * stepMs));
    const wanted = await sql(dnode, `select ${calls} from d.m interval(${stepMs}a)`);
    const byTime = new Map(wanted.map((row) => [row[0], row]));
    for (const row of rows) {
      const empty = [row[0], ...row.slice(1).map(() => null)];
      expect(row).toEqual(byTime.get(row[0]) ?? empty);
    }
  });
}
