/** Which statement an import sends for times that may exist, and how it counts them. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import type { ImportJob } from '../plan/import-plan.ts';
import { load } from '../testing/fake-import.ts';
import { BatchWriter } from './batch-writer.ts';
import { RepeatFinder } from './repeat-finder.ts';
import type { Row } from './row-converter.ts';
import type { Tally } from './tally.ts';

/** Writes three rows, and returns the heads of the statements. `execute` returns the affected rows. */
async function write(
  overwrite: boolean | undefined,
  keepsFirst: boolean,
  execute: (sql: string) => number,
) {
  const heads: string[] = [];
  const counts = { discarded: 0, accepted: 0 };
  const tally = Object.assign(counts, { accept: (rows: number) => void (counts.accepted += rows) });
  const database = {
    execute: async (sql: string) => (heads.push(sql.split(' t ')[0]!), execute(sql)),
  };
  const job = { database, maxSqlBytes: 1000, options: { overwrite } };
  const writer = new BatchWriter(
    job as unknown as ImportJob,
    keepsFirst,
    tally as unknown as Tally,
  );
  const destination = { clause: ' t values ', clauseBytes: 10, rowStart: '(', rowStartBytes: 1 };
  for (const time of ['1', '2', '3'])
    writer.add({ destination, time, values: ',0)' } as unknown as Row);
  await writer.flush();
  await writer.drain();
  return { heads, ...counts };
}

function olderServer(sql: string): number {
  if (sql.startsWith('insert or')) throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT);
  return 3;
}

test.each([
  [undefined, true, 'insert or ignore into'],
  [undefined, false, 'insert into'],
  [false, false, 'insert or ignore into'],
  [true, true, 'insert or replace into'],
  [true, false, 'insert or replace into'],
])('overwrite %s, where the first row wins: %s, sends %s', async (overwrite, keepsFirst, head) => {
  expect((await write(overwrite, keepsFirst, () => 3)).heads).toEqual([head]);
});

test('rows whose times exist count as discarded', async () => {
  expect(await write(false, false, () => 1)).toMatchObject({ accepted: 1, discarded: 2 });
});

test('an older server gets a plain insert only if that stores the same rows', async () => {
  expect((await write(false, true, olderServer)).heads).toEqual([
    'insert or ignore into',
    'insert into',
  ]);
  await expect(write(false, false, olderServer)).rejects.toThrow('needs release');
  await expect(write(true, true, olderServer)).rejects.toThrow('needs release');
});

test.each([
  ['true', 'insert or replace into'],
  ['false', 'insert or ignore into'],
])('the option overwrite=%s reaches the statement', async (overwrite, head) => {
  expect((await load('1,1,a', { options: { overwrite } })).statements).toEqual([
    expect.stringContaining(head),
  ]);
});

test('repeats are still found after the set has grown, by table and nanosecond', () => {
  const finder = new RepeatFinder();
  const tables = [finder.addTable(), finder.addTable()];
  const countRepeats = (): number => {
    let repeats = 0;
    for (const table of tables)
      for (let i = 0; i < 2000; i++)
        repeats += Number(finder.isRepeat(table, i % 50, Math.floor(i / 50)));
    return repeats;
  };
  expect([countRepeats(), countRepeats()]).toEqual([0, 4000]);
});
