/** Every function gives the same values over a paged partition as over one in memory. */
import { Account, SqlType, type Batch, type TagValue, type Vector } from '@tdnode/common';
import { expect, test } from 'vitest';
import { ColumnBuilder } from '../../column-builder.ts';
import { valueOf } from '../../functions/cells.ts';
import { allFunctions, functionForms } from '../../functions/table.ts';
import { sliceBatch } from '../../operators/vectors.ts';
import type { WindowFunctionCall, WindowFunctions } from '../../physical/nodes.ts';
import type { Frame } from '../../types/metadata.ts';
import { WindowRows } from '../../window/frames.ts';
import type { Page } from '../../window/paged-partition.ts';
import { WindowCall } from './window-call.ts';

const COUNT = 40;
const PAGE_ROWS = 7;
/** The sort key, with peers and gaps, and then the arguments. Each has NULLs. */
const COLUMNS: readonly [SqlType, (row: number) => TagValue][] = [
  [SqlType.INT, (row) => (row < 3 ? null : Math.floor(row ** 2 / 50))],
  [SqlType.INT, (row) => (row % 20 < 9 ? null : (row * 7) % 11)],
  [SqlType.DOUBLE, (row) => (row % 3 === 0 ? null : ((row * 5) % 13) / 4)],
  [SqlType.BIGINT, (row) => (row % 4 === 0 ? null : BigInt((row * 3) % 7) * 2n ** 52n + 1n)],
  [SqlType.BOOL, (row) => (row % 5 === 0 ? null : Number(row % 7 > 1))],
  [SqlType.BINARY, (row) => (row % 6 < 2 ? null : Buffer.from(`s${(row * 5) % 9}`))],
];
const ORDER = [{ column: 0, descending: false }];
const FRAMES = (['rows', 'range'] as const).flatMap((unit) =>
  [-Infinity, -16, 0, 2].flatMap((from) =>
    [-2, 0, 9, Infinity].map((to): Frame => ({ unit, from, to })),
  ),
);

const batch: Batch = {
  rows: COUNT,
  columns: COLUMNS.map(([type, valueAt]) => {
    const builder = new ColumnBuilder(COUNT, type);
    for (let row = 0; row < COUNT; row++) builder.appendValue(valueAt(row), 1);
    return builder.finish();
  }),
};

function pageAt(row: number): Page {
  const first = row - (row % PAGE_ROWS);
  const end = Math.min(COUNT, first + PAGE_ROWS);
  return { ...sliceBatch(batch, first, end), first, end };
}

function texts(vector: Vector, length: number, type: SqlType): string[] {
  return Array.from({ length }, (_, row) => {
    const value = valueOf(vector, row);
    return String(type === SqlType.DOUBLE && value !== null ? Math.fround(Number(value)) : value);
  });
}

function expectSame(written: WindowFunctionCall, type: SqlType): void {
  const columns = COLUMNS.map(([one]) => ({ type: one }));
  const node = {
    input: { columns },
    columns: [...columns, { type }],
    calls: [written],
    partitioning: { order: ORDER },
  };
  const call = new WindowCall(node as unknown as WindowFunctions, 0, 'ms');
  if (!call.canBePaged) return;
  const steps = call.evaluate(batch, new WindowRows(batch, Uint32Array.of(0, COUNT), ORDER));
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  const paged = call.paged({ count: COUNT, order: ORDER, pageAt }, new Account().claim());
  const actual: string[] = [];
  while (actual.length < COUNT) {
    const page = pageAt(actual.length);
    actual.push(...texts(paged(page), page.rows, type));
  }
  expect(actual.join(' '), JSON.stringify(written)).toBe(texts(step.value, COUNT, type).join(' '));
}

const AGGREGATES = [...allFunctions, ...functionForms].filter(
  ({ family, onSupertables, consecutive, packs, parse, parameters }) =>
    (family === 'aggregate' || family === 'last_row') &&
    onSupertables === 'yes' &&
    (consecutive ?? packs ?? parse ?? parameters[0]) === undefined,
);

test.each(AGGREGATES)('$name', (definition) => {
  for (const [column, [type]] of COLUMNS.entries()) {
    if (column === 0 || !definition.accepts(type, false)) continue;
    for (const frame of FRAMES)
      expectSame(
        { name: definition.name, args: [column], parameters: [], frame },
        definition.result(type, 8).type,
      );
  }
});

test.each([
  ['first_value', 1],
  ['last_value', -1],
  ['nth_value', 3],
  ['lag', -8],
  ['lag', 0],
  ['lead', 2],
])('%s at %i', (name, position) => {
  for (const [column, [type]] of COLUMNS.entries())
    for (const frame of FRAMES)
      for (const ignoresNulls of [0, 1])
        expectSame({ name, args: [column], parameters: [position, ignoresNulls], frame }, type);
});
