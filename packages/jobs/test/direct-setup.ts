/** A single server with a backup target, under a clock that the test moves. */
import { errorMessageOf } from '@tdnode/common';
import { DirectServer } from '@tdnode/testcluster';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { onTestFinished, vi } from 'vitest';
import { NewVgroup } from '../src/vgroups/new-vgroups.ts';
import { newTarget } from './backup-setup.ts';

/** Jobs read only synced records, and a later sync would wait for the clock. */
const SYNCED = { walLevel: 2, fsync: 0 };

/** Opens a server without databases. Statements run in `d`, 10 ms apart. */
export async function openSite(settings = {}) {
  const [target, clock] = [newTarget(), new ManualClock()];
  const all = { backupTarget: `file://${target}`, ...SYNCED, ...settings };
  const server = await DirectServer.open(new MemoryFileSystem(), clock, all);
  onTestFinished(() => server.close());
  /** Returns the last statement's rows. */
  const run = async (...statements: string[]): Promise<unknown[][]> => {
    let rows: unknown[][] = [];
    for (const text of statements) {
      rows = await server.sql(text);
      clock.advance(10);
    }
    return rows;
  };
  const column = async (text: string): Promise<unknown[]> => (await run(text)).map(([one]) => one);
  const refusal = (text: string, user = 'root'): Promise<string> =>
    server.sql(text, user).then(() => 'accepted', errorMessageOf);
  return { server, target, clock, run, column, refusal };
}

/** The database `d`, whose child tables `a` and `b` have the values 1 and 2, and whose table `n` has 3. */
export const TABLES = [
  'create database d',
  'create table m (ts timestamp, v int, s binary(8)) tags (g int, h int)',
  'create table n (ts timestamp, v int)',
  "insert into a using m tags (1, 1) values (now, 1, 'x') b using m tags (2, 2) values (now, 2, 'y')",
  'insert into n values (now, 3)',
];

/**
 * Runs `event` before a job's next calls to a new vgroup. In a split, the snapshot precedes `begin`,
 * and writes have stopped by `finish`.
 */
export function before(
  step: 'begin' | 'write' | 'finish',
  event: () => Promise<unknown>,
  times = 1,
): void {
  const original: (this: NewVgroup, request: never) => Promise<unknown> = Reflect.get(
    NewVgroup.prototype,
    step,
  );
  let left = times;
  async function intercepted(this: NewVgroup, request: never): Promise<unknown> {
    if (left-- > 0) await event();
    return original.call(this, request);
  }
  const spy = vi.spyOn(NewVgroup.prototype, step).mockImplementation(intercepted as never);
  onTestFinished(() => spy.mockRestore());
}
