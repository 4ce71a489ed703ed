/**
 * The store reads like a plain map of rows, whatever is written and whatever runs in the
 * background.
 *
 * Random sequences of writes (in order, late, duplicate, with partial columns), drops, deletes,
 * schema changes, flushes, single background steps, format changes and reopens are checked against
 * the model. They run for every `update` mode, with and without an owner that rolls back versions
 * as a replica does.
 */
import { crc32 } from 'node:zlib';
import {
  SqlType,
  silentLogger,
  vectorValue,
  widensExactly,
  type Column,
  type SubmitMode,
  isStringType,
} from '@tdnode/common';
import { ManualClock, MemoryFileSystem, assertNothingOpen } from '@tdnode/testkit';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { BlockCursor } from '../cursor/scan.ts';
import {
  DAY,
  StoreModel,
  column,
  plain,
  readAll,
  testOptions,
  type Row,
  type Value,
  type Write,
} from '../../test/store-model.ts';
import { Store } from './store.ts';

const RUNS_FACTOR = process.env['TDNODE_FULL'] === '1' ? 10 : 1;

/** Under a size limit, a store prunes the rows that other files have replaced. */
const LIMITED = { sizeShare: 1024 ** 2 };
const TIDS = 4;
const BASE = 18_000 * DAY;
const FIRST_TYPES = [
  SqlType.INT,
  SqlType.FLOAT,
  SqlType.DOUBLE,
  SqlType.BIGINT,
  SqlType.BINARY,
  SqlType.BOOL,
];
/** The types of the columns that schema changes add. */
const TYPES = Object.values(SqlType).filter((type) => type !== SqlType.JSON);

function valueOf(type: SqlType, seed: number): Value {
  if (seed % 5 === 0) return null;
  switch (type) {
    case SqlType.BOOL:
      return seed & 1;
    case SqlType.BINARY:
    case SqlType.NCHAR:
    case SqlType.VARBINARY:
      return 'x'.repeat(seed % 7) + String(seed % 11);
    case SqlType.BIGINT:
      return seed % 7 === 1 ? 2n ** 60n + BigInt(seed) : seed;
    case SqlType.UBIGINT:
      return seed % 7 === 1 ? 2n ** 63n + BigInt(seed) : seed;
    case SqlType.DOUBLE:
      return seed / 8;
    case SqlType.TINYINT:
      return (seed % 255) - 127;
    case SqlType.UTINYINT:
      return seed % 255;
    default:
      return seed % 1000;
  }
}

interface Append {
  readonly kind: 'append';
  readonly mode: SubmitMode;
  readonly tids: readonly number[];
  /** The time steps between rows. The rows are assigned to the tables round-robin. */
  readonly start: number;
  readonly steps: readonly number[];
  readonly mask: number;
  readonly seed: number;
  /** Unless `whole`, each write has one row per table and no strings, so that it goes into chunks. */
  readonly order: 'whole' | 'singly' | 'backwards';
}

const append: fc.Arbitrary<Append> = fc.record({
  kind: fc.constant('append' as const),
  mode: fc.constantFrom('insert', 'insert', 'insert', 'insert', 'replace', 'erase'),
  tids: fc.uniqueArray(fc.integer({ min: 1, max: TIDS }), { minLength: 1, maxLength: 3 }),
  start: fc.oneof(fc.integer({ min: 0, max: 60 }), fc.integer({ min: 0, max: 6 })),
  steps: fc.array(fc.oneof(fc.constant(1), fc.integer({ min: 1, max: 9 })), {
    minLength: 1,
    maxLength: 20,
    size: 'max',
  }),
  mask: fc.oneof(fc.constant(255), fc.integer({ min: 0, max: 255 })),
  seed: fc.integer({ min: 0, max: 100_000 }),
  order: fc.constantFrom('whole', 'whole', 'whole', 'singly', 'singly', 'backwards'),
});

const operation = fc.oneof(
  { weight: 8, arbitrary: append },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('latest' as const),
      from: fc.option(fc.integer({ min: -5, max: 70 }), { freq: 2 }),
      to: fc.option(fc.integer({ min: 70, max: 170 }), { freq: 2 }),
      mask: fc.integer({ min: 0, max: 255 }),
      skipsNulls: fc.boolean(),
    }),
  },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('begin' as const) }) },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('steps' as const),
      count: fc.integer({ min: 1, max: 12 }),
    }),
  },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('flush' as const) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('resume' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('settle' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('reopen' as const) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('widen' as const), choice: fc.nat(99) }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('final' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('undo' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('format' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('compact' as const) }) },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('batches' as const),
      tids: fc.subarray([1, 2, 3, 4], { minLength: 1 }),
      from: fc.integer({ min: -5, max: 70 }),
      length: fc.integer({ min: 0, max: 200 }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('drop' as const),
      tid: fc.integer({ min: 1, max: TIDS }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('expire' as const),
      at: fc.integer({ min: 0, max: 70 }),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('delete' as const),
      tid: fc.integer({ min: 1, max: TIDS }),
      from: fc.integer({ min: -5, max: 70 }),
      length: fc.oneof(fc.integer({ min: 0, max: 5 }), fc.integer({ min: 0, max: 80 })),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('schema' as const),
      at: fc.integer({ min: 0, max: 20 }),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant('read' as const),
      tid: fc.integer({ min: 1, max: TIDS }),
      from: fc.integer({ min: -5, max: 70 }),
      length: fc.integer({ min: 0, max: 80 }),
      descending: fc.boolean(),
      mask: fc.integer({ min: 0, max: 255 }),
      isHeld: fc.boolean(),
    }),
  },
);
type Operation = typeof operation extends fc.Arbitrary<infer T> ? T : never;

/** Ticks of the tests are an eighth of a day apart, so that a few dozen of them span several partitions. */
const tickAt = (n: number): number => BASE + n * (DAY / 8) - 3 * DAY;

function toWrite(model: StoreModel, op: Append): Write | undefined {
  const tids = op.tids.filter((tid) => !model.dropped.has(tid));
  if (tids.length === 0) return undefined;
  const columns = pick(model, op.mask).filter((c) => op.order === 'whole' || !isStringType(c.type));
  const segments = tids.map((tid, t) => {
    let at = op.start;
    const rows = op.steps.map((step, i) => {
      const ts = tickAt(at);
      at += step;
      return {
        ts,
        values: columns.map((c) => valueOf(c.type, op.seed + i * 31 + t * 7 + c.colId)),
      };
    });
    return { tid, rows };
  });
  return { columns, segments };
}

function partsOf(write: Write, order: Append['order']): Write[] {
  if (order === 'whole') return [write];
  const parts = write.segments[0]!.rows.map((_, at) => ({
    ...write,
    segments: write.segments.map(({ tid, rows }) => ({ tid, rows: [rows[at]!] })),
  }));
  return order === 'singly' ? parts : parts.toReversed();
}

function pick(model: StoreModel, mask: number): Column[] {
  return model.columns.filter((c, i) => c.colId > 1 && (mask >> i) & 1);
}

/** An open cursor and its expected rows. It may be read long after it was opened. */
interface Reading {
  readonly cursor: BlockCursor;
  readonly columns: readonly Column[];
  readonly descending: boolean;
  readonly expected: unknown;
}

function startRead(model: StoreModel, op: Extract<Operation, { kind: 'read' }>): Reading {
  const columns = pick(model, op.mask);
  const [from, to] = [tickAt(op.from), tickAt(op.from + op.length)];
  const cursor = model.store.cursor(op.tid, model.spec(columns, from, to, op.descending));
  return {
    cursor,
    columns,
    descending: op.descending,
    expected: model.expected(op.tid, columns, from, to),
  };
}

function checkRead({ cursor, columns, descending, expected }: Reading): void {
  const blocks = readAll(cursor, columns);
  if (descending) blocks.reverse();
  expect(blocks.flat()).toEqual(expected);
}

/** Reads tables in batches, running background work between the batches. */
function checkBatches(model: StoreModel, tids: readonly number[], from: number, to: number): void {
  const columns = pick(model, 255);
  const batches = model.store.batches(tids, model.spec(columns, from, to, false));
  if (batches === undefined) return;
  const found = tids.map((): { ts: number; row: Row }[] => []);
  for (const batch of batches) {
    model.store.runSlice(model.clock.monotonic());
    if (batch === undefined) continue;
    const { block } = batch;
    const runs = batch.runs();
    let rows = 0;
    for (let run = 0; run < runs.count; run++) {
      const [first, end] = [runs.from[run]!, runs.to[run]!];
      expect([runs.tsFirst[run], runs.tsLast[run]]).toEqual([
        block.ts()[first],
        block.ts()[end - 1],
      ]);
      for (let at = first; at < end; at++, rows++) {
        const row = new Map(
          columns.map((c, i) => [c.colId, plain(vectorValue(block.column(i), at))]),
        );
        found[runs.table[run]!]!.push({ ts: block.ts()[at]!, row });
      }
    }
    expect(batch.isWhole).toBe(rows === block.rows);
  }
  expect(found.map((rows) => rows.toSorted((a, b) => a.ts - b.ts))).toEqual(
    tids.map((tid) => model.expected(tid, columns, from, to)),
  );
}

/** Checks every table's block statistics against its values, and its latest values. */
function checkAll(model: StoreModel): void {
  const columns = model.columns.filter((c) => c.colId > 1);
  for (let tid = 1; tid <= TIDS; tid++) {
    const expected = model.expected(tid, columns, -Infinity, Infinity);
    const cursor = model.store.cursor(tid, model.spec(columns, -Infinity, Infinity, false));
    let rows = 0;
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      const part = expected.slice(rows, rows + block.rows);
      expect([block.tsFirst, block.tsLast]).toEqual([part[0]!.ts, part[part.length - 1]!.ts]);
      columns.forEach((c, i) =>
        checkStats(
          block!.stats(i),
          part.map(({ row }) => row.get(c.colId)!),
        ),
      );
      rows += block.rows;
    }
    cursor.close();
    expect(rows).toBe(expected.length);
    expect(model.store.rowCount(tid)).toBeGreaterThanOrEqual(rows);
  }
  for (const skipsNulls of [false, true])
    checkLatest(model, columns, { from: -Infinity, to: Infinity, skipsNulls });
}

function checkStats(
  stats:
    | { nullCount: number; sum: number; min: number; max: number; first: number; last: number }
    | undefined,
  values: readonly Value[],
): void {
  if (stats === undefined) return;
  const numbers = values.filter((value): value is number => typeof value === 'number');
  expect(stats.nullCount).toBe(values.length - numbers.length);
  if (numbers.length === 0) return;
  expect(stats).toMatchObject({ min: Math.min(...numbers), max: Math.max(...numbers) });
  expect(stats.sum).toBeCloseTo(
    numbers.reduce((a, b) => a + b, 0),
    6,
  );
  if (stats.nullCount === 0)
    expect([stats.first, stats.last]).toEqual([numbers[0], numbers[numbers.length - 1]]);
}

function checkLatest(
  model: StoreModel,
  columns: readonly Column[],
  options: { from: number; to: number; skipsNulls: boolean },
): void {
  const tids = [1, 2, 3, 4];
  const between = (): void => void model.store.runSlice(model.clock.monotonic());
  for (const [i, found] of model.latest(tids, columns, { ...options, between }).entries()) {
    // A table is left to a cursor only if it has rows after the range, or if a small cache has evicted it.
    const hasLaterRows = model.expectedLatest(tids[i]!, []).ts > options.to;
    if (hasLaterRows) expect(found.ts).toBeNaN();
    else if (!Number.isNaN(found.ts) || model.cache.limitBytes > 8000)
      expect(found).toEqual(model.expectedLatest(tids[i]!, columns, options));
  }
}

/** Copies some tables of a flushed store to a new one, running background work between the pieces. */
function checkExtract(model: StoreModel, fs: MemoryFileSystem, update: number): void {
  const isWanted = (tid: number): boolean => tid !== 2;
  const extract = model.store.extract(isWanted);
  fs.makeFolder('/copy');
  for (const piece of extract.pieces) {
    model.store.runSlice(model.clock.monotonic());
    if (piece === undefined) continue;
    const path = `/copy/${piece.name}`;
    const handle = fs.open(path, piece.offset === 0 ? 'create' : 'write');
    handle.write(piece.bytes, piece.offset);
    handle.close();
    expect(piece.crc).toBe(crc32(fs.readFile(path)));
  }
  extract.close();
  const copy = Store.open({
    fs,
    dir: '/copy',
    options: { ...testOptions, update },
    clock: model.clock,
    logger: silentLogger,
    columnsOf: () => model.columns,
  });
  const columns = pick(model, 255);
  for (let tid = 1; tid <= TIDS; tid++) {
    const expected = isWanted(tid) ? model.expected(tid, columns, -Infinity, Infinity) : [];
    const cursor = copy.cursor(tid, model.spec(columns, -Infinity, Infinity, false));
    checkRead({ cursor, columns, descending: false, expected });
  }
  expect(copy.flushedVersion).toBe(model.store.flushedVersion);
  copy.close();
}

function isUndoable({ store }: StoreModel): boolean {
  return store.flushPermittedVersion !== Infinity;
}

/** Makes all versions so far final, so that they cannot be rolled back. */
function makeFinal(model: StoreModel): void {
  if (isUndoable(model)) model.store.flushPermittedVersion = model.log.length;
}

/** Reopens the store and restores its flush limit. */
function keepingLimit(model: StoreModel, reopen: () => void): void {
  const { flushPermittedVersion } = model.store;
  reopen();
  model.store.flushPermittedVersion = flushPermittedVersion;
}

/** Applies one of the possible widenings, if any is left. */
function widenOne(model: StoreModel, choice: number): void {
  const { columns } = model;
  const schemas = columns.flatMap(({ colId, type }, at) =>
    TYPES.filter((to) => widensExactly(type, to)).map((to) => columns.with(at, column(colId, to))),
  );
  model.columns = schemas[choice % schemas.length] ?? columns;
}

function run(model: StoreModel, op: Operation, held: Reading[]): void {
  const { store, clock } = model;
  switch (op.kind) {
    case 'append': {
      const write = toWrite(model, op);
      if (write === undefined) return;
      for (const part of partsOf(write, op.order)) model.write({ ...part, mode: op.mode });
      return;
    }
    case 'begin':
      return void store.beginFlush();
    case 'steps':
      for (let i = 0; i < op.count; i++) store.runSlice(clock.monotonic());
      return;
    case 'flush':
      makeFinal(model);
      store.flush();
      expect(store.flushedVersion).toBe(model.log.length);
      return;
    case 'settle':
      while (store.runSlice(clock.monotonic()) === 'more');
      return;
    case 'reopen':
      while (held.length > 0) held.pop()!.cursor.close();
      // Close first: an unclean stop would leave handles open, which would look like a leak here.
      store.close();
      return keepingLimit(model, () => model.reopen());
    case 'format':
      model.format = ({ 1: 2, 2: 4, 3: 4, 4: 1 } as const)[model.format];
      model.cache.limitBytes = model.format === 1 ? 0 : 8000;
      return;
    case 'compact':
      return store.compact();
    case 'batches':
      return checkBatches(model, op.tids, tickAt(op.from), tickAt(op.from + op.length));
    case 'latest':
      return checkLatest(model, pick(model, op.mask), {
        from: op.from === null ? -Infinity : tickAt(op.from),
        to: op.to === null ? Infinity : tickAt(op.to),
        skipsNulls: op.skipsNulls,
      });
    case 'final':
      return makeFinal(model);
    case 'undo': {
      if (!isUndoable(model)) return;
      while (held.length > 0) held.pop()!.cursor.close();
      return keepingLimit(model, () => model.undoTo(store.flushPermittedVersion));
    }
    case 'drop':
      if (!model.dropped.has(op.tid)) model.drop(op.tid);
      return;
    case 'expire':
      model.expire(Math.floor(tickAt(op.at) / DAY));
      return;
    case 'delete':
      model.deleteRows(op.tid, tickAt(op.from), tickAt(op.from + op.length));
      return;
    case 'schema': {
      const fresh = column(
        Math.max(...model.columns.map((c) => c.colId)) + 1,
        TYPES[op.at % TYPES.length]!,
      );
      const kept = model.columns.filter((_, i) => i === 0 || i !== op.at);
      model.columns = [...kept, fresh].slice(0, 8);
      return;
    }
    case 'widen':
      return widenOne(model, op.choice);
    case 'read': {
      const reading = startRead(model, op);
      if (op.isHeld) held.push(reading);
      else checkRead(reading);
      return;
    }
    case 'resume':
      while (held.length > 0) checkRead(held.pop()!);
      return;
  }
}

test.each([
  [0, 'final', Infinity, {}],
  [1, 'final', Infinity, {}],
  [2, 'final', Infinity, {}],
  [0, 'undone', 0, {}],
  [1, 'undone', 0, {}],
  [2, 'undone', 0, {}],
  [0, 'pruned', Infinity, LIMITED],
  [1, 'pruned', Infinity, LIMITED],
  [2, 'pruned', Infinity, LIMITED],
  [2, 'pruned and undone', 0, LIMITED],
])(
  'update %i, writes are %s: reads like a plain map of rows',
  async (update, _, flushPermittedVersion, options) => {
    let compactions = 0;
    await fc.assert(
      fc.property(
        fc.array(operation, { minLength: 1, maxLength: 80, size: 'max' }),
        (operations) => {
          const columns = [
            column(1, SqlType.TIMESTAMP),
            ...FIRST_TYPES.map((type, i) => column(i + 2, type)),
          ];
          const fs = new MemoryFileSystem();
          fs.makeFolder('/v');
          const model = new StoreModel(
            fs,
            new ManualClock(BASE),
            { ...testOptions, ...options, update },
            columns,
          );
          const held: Reading[] = [];
          model.store.flushPermittedVersion = flushPermittedVersion;
          for (const op of operations) run(model, op, held);
          while (held.length > 0) checkRead(held.pop()!);
          checkAll(model);
          makeFinal(model);
          model.store.flush();
          checkAll(model);
          checkExtract(model, fs, update);
          checkBatches(model, [1, 2, 3, 4], -Infinity, Infinity);
          while (model.store.runSlice(0) === 'more');
          expect(model.store.hasRequestedCompaction()).toBe(false);
          expect(model.store.stats().compactionBacklog).toBe(0);
          checkAll(model);
          model.store.close();
          assertNothingOpen(fs);
          compactions += model.compactions;
        },
      ),
      { numRuns: (flushPermittedVersion === Infinity ? 50 : 20) * RUNS_FACTOR, seed: 42 },
    );
    expect(compactions).toBeGreaterThan(10);
  },
);
