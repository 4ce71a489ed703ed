/** Which statements a server before 0.5.0 gets, and how their rows are counted. */
import { ErrorCode, SqlType, TaosError, f64Vector } from '@tdnode/common';
import { expect, test } from 'vitest';
import type { ImportedRows } from '../plan/table-schema.ts';
import { load } from '../testing/fake-import.ts';
import { insertRows } from './older-server.ts';

/** Writes three rows, and returns the heads of the statements. `execute` returns the affected rows. */
async function write(
  choice: Pick<ImportedRows, 'rule' | 'keepsFirst'>,
  execute: (sql: string) => number,
) {
  const heads: string[] = [];
  const set = {
    db: 'd',
    precision: 'ms',
    columns: [{ name: 'ts', type: SqlType.TIMESTAMP }],
    tables: [{ name: 't', rows: 3, tags: [] }],
    batch: { rows: 3, columns: [f64Vector(Float64Array.of(1, 2, 3))] },
  } as const;
  const run = async (sql: string) => {
    heads.push(sql.split(' `d`')[0]!);
    return { rows: execute(sql) };
  };
  const outcome = await insertRows(
    { ...choice, set, isByTags: false, omitted: [], tagTypes: [] },
    run,
    1000,
  );
  return { heads, ...outcome };
}

function withoutRules(sql: string): number {
  if (sql.startsWith('insert or')) throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT);
  return 3;
}

test('rows whose times exist count as discarded', async () => {
  expect(await write({ keepsFirst: true }, () => 1)).toMatchObject({
    heads: ['insert or ignore into'],
    discarded: 2,
  });
});

test('rows that a refused statement has stored in part do not', async () => {
  const results = [undefined, 0, 2];
  const execute = (): number => {
    const detail = '1 of 3 rows are stored';
    const affected = results.shift();
    if (affected === undefined)
      throw new TaosError(ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE, undefined, { detail });
    return affected;
  };
  expect(await write({ keepsFirst: true }, execute)).toMatchObject({ discarded: 0, refusals: [] });
});

test('a server before 0.4.0 gets a plain insert only if that stores the same rows', async () => {
  expect(await write({ keepsFirst: true }, withoutRules)).toMatchObject({
    heads: ['insert or ignore into', 'insert into'],
    discarded: undefined,
  });
  for (const rule of ['ignore', 'overwrite'] as const)
    await expect(write({ rule, keepsFirst: false }, withoutRules)).rejects.toThrow('needs release');
});

test.each([
  ['', 'insert into'],
  ['true', 'insert or replace into'],
  ['false', 'insert or ignore into'],
])('the option overwrite=%s reaches the statement', async (overwrite, head) => {
  expect((await load('1,1,a', { options: { overwrite } })).statements).toEqual([
    expect.stringContaining(head),
  ]);
});

test('overwriting leaves out the keys that a line omits', async () => {
  const lines = '{"ts":1,"v":7}\n{"ts":2,"v":null,"s":"a"}';
  expect((await load(lines, { options: { overwrite: 'yes' } })).statements).toEqual([
    "insert or replace into d.t (ts,v) values (1,7) d.t (ts,v,s) values (2,NULL,'a')",
  ]);
});
