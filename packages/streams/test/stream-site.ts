import { DirectServer, openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished } from 'vitest';

const HOUR_MS = 3_600_000;
const START = Date.UTC(2020, 8, 1);

/** A time some days before the clock. */
export const hour = (hours: number): string =>
  `'${new Date(START + hours * HOUR_MS).toISOString()}'`;

export function put(table: string, ...rows: [hours: number, v: number | null][]): string {
  return `insert into ${table} (ts, v) values ${rows.map(([at, v]) => `(${hour(at)}, ${v})`).join(' ')}`;
}

/** Creates the stream `r` into the table `r`. */
export const streamOf = (select: string): string =>
  `create stream r trigger at_once fill_history 1 into r as ${select}`;

/** A server with the tables of `openWithTables`, in dialect 3. It ends with its test. */
export async function openSite(options = '', settings = {}) {
  const clock = new ManualClock();
  const all = { sqlDialect: 3, ...settings };
  const opened = await openWithTables(clock, options, all);
  let { server } = opened;
  onTestFinished(() => server.close());
  const rows = (text: string): Promise<unknown[][]> => server.sql(text);
  /** Runs statements, and lets the queries follow. */
  const run = async (...texts: string[]): Promise<void> => {
    for (const text of texts) await rows(text);
    for (let i = 0; i < 3; i++) await server.advance(11_000);
  };
  return {
    rows,
    run,
    /** Like `run`, in steps so short that rows are found before the tags are compared again. */
    async runBriefly(...texts: string[]): Promise<void> {
      await server.advance(11_000);
      for (const text of texts) await rows(text);
      for (let i = 0; i < 6; i++) await server.advance(1100);
    },
    /** Runs a change, and returns the statement that undoes it. */
    async change(text: string): Promise<string> {
      await run(text);
      return `undo ${Math.max(...(await rows('show dropped')).map(([, , , , , , id]) => Number(id)))}`;
    },
    async warningOf(text: string): Promise<unknown> {
      return Reflect.get(await server.dnode.sql(text, '/rest/sql/d'), 'warning');
    },
    async health(): Promise<{ status: unknown; error: unknown }> {
      const [, , , status, , , error] = (await rows('show cluster streams'))[0]!;
      return { status, error };
    },
    /** Ignores the order. */
    async expectSame(stored: string, select: string): Promise<void> {
      const linesOf = async (text: string) => (await rows(text)).map((row) => row.join()).sort();
      expect(await linesOf(stored)).toEqual(await linesOf(select));
    },
    async restart(): Promise<void> {
      await server.close();
      server = await DirectServer.open(opened.fs, clock, all);
    },
  };
}
