/** Expressions and filters give DuckDB's results without dictionaries, and with each kind of them. */
import { BUILD_LEVEL } from '@tdnode/contracts';
import type { TagValue } from '@tdnode/common';
import { afterAll, expect, test } from 'vitest';
import { FIRST_TIME, LONG_PATH, codedWorld } from '../coded-world.ts';
import { queryAt } from '../world.ts';
import type { Row } from './compare.ts';
import { connectTo, duckRows, openDuckDB } from './oracle.ts';

const WORLDS = [20, 75, 330].flatMap((blockRows) =>
  ([undefined, 'block', 'scan'] as const).map((dictionaries) =>
    codedWorld({ blockRows, dictionaries }),
  ),
);

const instance = await openDuckDB();
const duck = await connectTo(instance);
afterAll(() => {
  duck.closeSync();
  instance.closeSync();
});

function literalOf(value: TagValue): string {
  return value instanceof Uint8Array ? `'${Buffer.from(value).toString()}'` : String(value);
}

await duck.run(
  'create table st (ts timestamp, side varchar, path varchar, q int, n bigint, x double, g int, tbname varchar)',
);
for (const { name, tags, rows } of WORLDS[0]!.tables) {
  const tuples = rows.map(
    ({ ts, values }) =>
      `(epoch_ms(${ts}), ${[...values, ...tags].map(literalOf).join()}, '${name}')`,
  );
  await duck.run(`insert into st values ${tuples.join()}`);
}

/** Sums of quarters are exact, so the rows must be equal. */
async function expectAsInDuckDB(sql: string): Promise<void> {
  const inDuckDB = sql.replaceAll(' like ', ' ilike ').replaceAll('char_length', 'length');
  const expected = await duckRows(duck, inDuckDB);
  expect(expected.length).toBeGreaterThan(0);
  const textOf = (rows: readonly Row[]): string[] => rows.map((row) => JSON.stringify(row));
  for (const world of WORLDS) {
    const { rows } = await queryAt(BUILD_LEVEL, sql, world);
    expect(textOf(rows as Row[]), JSON.stringify(world.options)).toEqual(textOf(expected));
  }
}

const timeOfRow = (row: number): string =>
  `'${new Date(FIRST_TIME + row * 40_000).toISOString().slice(0, 19).replace('T', ' ')}'`;

test.each([
  "side = 'buy'",
  "side <> 'buy'",
  "side = 'none' or path = ''",
  `path = '${LONG_PATH}/1'`,
  "side in ('sell', 'Hold')",
  "path not in ('/', '/api/v1/orders/7')",
  "path like '%ORDERS/1%'",
  "path like '/api/v2/c%' or side like '%l'",
  "path like '%v_/%/7' and q > 0",
  `path like '%${LONG_PATH}/2%'`,
  "path not like '%中%'",
  "lower(side) like '%ho%' and abs(x - 2) > 1.5",
  "upper(path) = '/API/V2/CART' or side is null",
  'char_length(path) > 16 and x is not null',
  'q % 3 = 1 and q <> 4',
  'x * 2 > q or not (q + g < 3)',
  `ts between ${timeOfRow(37)} and ${timeOfRow(290)} and side = 'sell' and x <= 4`,
])('where %s', async (condition) => {
  await expectAsInDuckDB(`select g, count(*) from st where ${condition} group by g order by g`);
  await expectAsInDuckDB(`select ts, side, path, x from st where ${condition} order by ts, g`);
});

test.each([
  'lower(side)',
  'upper(path)',
  "coalesce(side, 'none')",
  "split_part(path, '/', 4)",
  "split_part(path, '/', -1)",
  'substr(path, 2, 6)',
  'char_length(path)',
  "side in ('buy', null)",
  `path in ('', '/api/v1/orders/7', '${LONG_PATH}/2', null)`,
  'side || tbname',
  'char_length(side) + g',
  'lower(side) || lower(path)',
  "case when side = 'buy' then q else -q end",
  "case when x > 5 then x when path like '%7' then q * 2 when q = 0 then 0.5 end",
  'coalesce(x, q, 0)',
  'if(q > g, x, 1)',
  'q in (1, 2, null)',
  'floor(x)',
  'ceil(x / 2) - abs(q)',
  'round(x) + q % 2',
  'q * q - 1',
  'q > 1 and x < 3',
  'q > 1 or x < 3',
  'hour(ts)',
  'minute(ts) + q',
  'case when n < 10 then n * 2 end',
  'case when q < 9 then (n * 2) % 3 else 0 end',
])('the values of %s', async (value) => {
  await expectAsInDuckDB(`select ${value} from st order by g, ts`);
  await expectAsInDuckDB(
    `select ${value} v, count(*), sum(x), count(x + q) from st where q <> 2 group by v order by v nulls first`,
  );
});

test.each([
  'select path, ts from st order by path desc nulls last, ts, g limit 7',
  'select side, x, path from st where q > 0 order by side nulls first, x nulls first, ts, g limit 40',
  'select lower(side) s, ts from st order by s nulls last, ts desc, g limit 3',
])('%s', expectAsInDuckDB);

test.each([
  'select (n * 2) % 3 v, count(*) from st where q < 9 group by v order by v nulls first',
  `select sum((n * 2) % 3 + q) from st where ts > ${timeOfRow(100)}`,
  'select count(*) from st where q < 9 and (n * 2) % 3 = 1',
])('a value that fails matters only in a selected row: %s', async (sql) => {
  await expectAsInDuckDB(sql);
  const withRow = sql.replace('q < 9', 'q <= 9').replace('ts >', 'ts >=');
  for (const world of WORLDS)
    await expect(queryAt(BUILD_LEVEL, withRow, world)).rejects.toThrow('integer out of range');
});
