/** Recovery against a model of TDengine's arithmetic and printing. */
import { ErrorCode, SqlType, TaosError } from '@tdnode/common';
import type { Cell } from '@tdnode/parquet';
import { expect, test } from 'vitest';
import { nearestValue } from './printed-float.ts';
import { recoverFloats } from './recover-floats.ts';
import type { RestResult } from './rest-client.ts';

type Server = (sql: string) => RestResult['rows'];

function printed(value: number, decimals: number): string | null {
  if (!Number.isFinite(value)) return null;
  if (Math.abs(value) > 1e10) return value.toExponential(decimals);
  return (Object.is(value, -0) ? '-' : '') + value.toFixed(decimals);
}

/** A table whose times are the indexes of `values`. */
function serverOf(values: readonly number[], rowLimit = Infinity): Server {
  return (sql) => {
    const [from, to] = Array.from(sql.matchAll(/= (\d+)/g), ([, time]) => Number(time));
    const factors = Array.from(sql.matchAll(/v \* (\S+) \* ([^\s,]+)/g), (all) => all.map(Number));
    return values
      .slice(from, Math.min(to! + 1, from! + rowLimit))
      .map((v, i) =>
        [String(from! + i)].concat(factors.map(([, a, b]) => printed(v * a! * b!, 9)!)),
      );
  };
}

async function recover(
  type: SqlType,
  values: readonly number[],
  server = serverOf(values),
): Promise<{ values: Cell[]; rounded: number[]; queries: number }> {
  const rows = values.map((value, i) => [
    String(i),
    printed(value, type === SqlType.FLOAT ? 5 : 9)!,
  ]);
  const cells = [[], rows.map(([, text]) => nearestValue(text!, type))];
  const columns = [
    { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 },
    { name: 'v', type, bytes: 8 },
  ];
  let queries = 0;
  const query = (sql: string): Promise<RestResult> => {
    queries++;
    return Promise.resolve({ names: [], rows: server(sql), isTruncated: false });
  };
  const rounded = await recoverFloats({ query }, { table: 't', columns, rows, cells });
  return { values: cells[1]!, rounded: [...rounded[1]!], queries };
}

test.each([
  ['FLOAT', SqlType.FLOAT, 2 ** -149, 2 ** -23, Math.fround],
  ['DOUBLE', SqlType.DOUBLE, Number.MIN_VALUE, Number.EPSILON, Number],
])('%s values of every exponent are exact', async (_, type, least, epsilon, round) => {
  const values = [0, -0, 1e10, round(1e10 * (1 + epsilon))];
  for (let power = least; round(power) < Infinity; power *= 2) {
    for (const factor of [1, 1 + epsilon, 2 - epsilon, -1 - Math.sin(values.length) ** 2])
      values.push(round(power * factor));
  }
  expect(await recover(type, values)).toMatchObject({ values, rounded: [] });
});

test('ordinary values take one query, and exact ones none', async () => {
  const values = [0, 0.1 + 0.2, Math.PI, 1e5 / 3];
  expect(await recover(SqlType.DOUBLE, values)).toEqual({ values, rounded: [], queries: 1 });
  expect(await recover(SqlType.FLOAT, [220.5])).toEqual({
    values: [220.5],
    rounded: [],
    queries: 0,
  });
});

test('rows that a response leaves out are asked for again', async () => {
  const values = [1 / 3, 2 / 3, 4 / 3];
  expect(await recover(SqlType.DOUBLE, values, serverOf(values, 2))).toMatchObject({
    values,
    rounded: [],
  });
});

test('a row that has changed or gone keeps its printed value, and is counted', async () => {
  expect(await recover(SqlType.DOUBLE, [1 / 3, 2 / 3, 4 / 3], serverOf([1 / 3, 5]))).toMatchObject({
    values: [1 / 3, 0.666666667, 1.333333333],
    rounded: [1, 2],
  });
});

test('a refused expression is counted, and any other error ends the dump', async () => {
  const failing = (code: number) =>
    recover(SqlType.DOUBLE, [1 / 3], () => {
      throw new TaosError(code);
    });
  expect((await failing(ErrorCode.TSC_INVALID_OPERATION)).rounded).toEqual([0]);
  await expect(failing(ErrorCode.MND_INVALID_TABLE_NAME)).rejects.toThrow(TaosError);
});
