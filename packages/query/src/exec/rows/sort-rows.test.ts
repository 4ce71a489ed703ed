/** In-memory, single-pass and multi-pass sorts give the same rows and leave no file open. */
import {
  Account,
  ErrorCode,
  ResourcePool,
  ScratchDisk,
  SqlType,
  f64Vector,
  seededRandom,
  vectorValue,
  type Batch,
} from '@tdnode/common';
import { MemoryFileSystem, assertNothingOpen } from '@tdnode/testkit';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { QueryMemory } from '../host/query-memory.ts';
import { stringVector } from '../../functions/cells.ts';
import { sortRows, type Sorting } from './sort-rows.ts';

const MIB = 1024 * 1024;
const types = [SqlType.INT, SqlType.BIGINT, SqlType.BINARY, SqlType.INT];

/** A number, a 64-bit integer, a string, and the row's input position. */
type Row = readonly [number | null, bigint | null, string | null, number];

const encoder = new TextEncoder();

function batchOf(rows: readonly Row[]): Batch {
  const wide = BigInt64Array.from(rows, ([, value]) => value ?? -(2n ** 63n));
  const texts = rows.map(([, , value]) => (value === null ? undefined : encoder.encode(value)));
  return {
    rows: rows.length,
    columns: [
      f64Vector(Float64Array.from(rows, ([value]) => value ?? Number.NaN)),
      // A column of integers may also be doubles, as long as all values are within ±2⁵³.
      rows.length % 2 === 0
        ? { kind: 'i64', data: wide, unsigned: false, nullCount: -1 }
        : f64Vector(Float64Array.from(rows, ([, v]) => (v === null ? Number.NaN : Number(v)))),
      stringVector(texts, rows.length),
      f64Vector(Float64Array.from(rows, ([, , , at]) => at)),
    ],
  };
}

/** A host with a memory budget and a disk. */
class Thread {
  readonly fs = new MemoryFileSystem();
  readonly onDisk = ResourcePool.of({ queries: 0, buffers: 0, disk: 1000 * MIB });
  readonly #budgetBytes: number;

  constructor(budgetBytes: number) {
    this.#budgetBytes = budgetBytes;
  }

  sort(
    batches: readonly Batch[],
    sorting: Omit<Sorting, 'types' | 'shown'>,
  ): AsyncGenerator<Batch> {
    const options = { fs: this.fs, folder: '/tmp', minimum: { bytes: MIB } };
    const disk = new ScratchDisk(options);
    const rows = async function* (): AsyncGenerator<Batch> {
      yield* batches;
    };
    return sortRows(
      rows(),
      { ...sorting, types, shown: [3] },
      {
        memory: new QueryMemory(this.#budgetBytes, new Account()),
        newFile: () => disk.newFile(new Account(this.onDisk)),
        pause: async () => undefined,
      },
    );
  }
}

async function numbers(answer: AsyncIterable<Batch>): Promise<number[]> {
  const found: number[] = [];
  for await (const { rows, columns } of answer)
    for (let i = 0; i < rows; i++) found.push(vectorValue(columns[0]!, i) as number);
  return found;
}

function compare(a: Row, b: Row, column: number): number {
  const [x, y] = [a[column]!, b[column]!];
  if (x === y) return 0;
  if (x === null || y === null) return x === null ? -1 : 1;
  return x < y ? -1 : 1;
}

const cells = fc.tuple(
  fc.option(fc.integer({ min: -3, max: 3 })),
  fc.option(fc.constantFrom(-5n, 2n, 3n, 7n)),
  fc.option(fc.constantFrom('', 'a', 'ab', 'b', 'ä')),
);

test('sorts by any keys under any memory budget', async () => {
  const key = fc.record({ column: fc.nat(2), descending: fc.boolean(), nullsHigh: fc.boolean() });
  await fc.assert(
    fc.property(
      fc.array(fc.array(cells, { maxLength: 60, size: 'max' }), { maxLength: 12 }),
      fc.uniqueArray(key, { minLength: 1, maxLength: 3, selector: ({ column }) => column }),
      fc.record({ limit: fc.option(fc.nat(50), { nil: undefined }) }),
      fc.constantFrom(4_000, 20_000, MIB),
      async (parts, keys, limit, budgetBytes) => {
        let at = 0;
        const batches = parts.map((rows) => rows.map((row): Row => [...row, at++]));
        const thread = new Thread(budgetBytes);
        const found = await numbers(thread.sort(batches.map(batchOf), { keys, ...limit }));
        const sorted = batches.flat().sort((a, b) => {
          for (const { column, descending, nullsHigh } of keys) {
            const isFlipped = nullsHigh && (a[column] === null || b[column] === null);
            const difference = isFlipped ? compare(b, a, column) : compare(a, b, column);
            if (difference !== 0) return descending ? -difference : difference;
          }
          return a[3] - b[3];
        });
        expect(found).toEqual(sorted.slice(0, limit.limit).map(([, , , n]) => n));
        expect(thread.onDisk.takenBytes('disk')).toBe(0);
        assertNothingOpen(thread.fs);
      },
    ),
  );
});

const random = seededRandom(1);
const many = Array.from({ length: 200 }, (_, b) =>
  batchOf(Array.from({ length: 100 }, (_row, i): Row => [random.next(), null, null, b * 100 + i])),
);
const byNumber = { keys: [{ column: 0, descending: false }], limit: undefined };

test('merges more runs than the fan-in', async () => {
  const inMemory = await numbers(new Thread(100 * MIB).sort(many, byNumber));
  const thread = new Thread(20_000);
  expect(await numbers(thread.sort(many, byNumber))).toEqual(inMemory);
  assertNothingOpen(thread.fs);
});

test('ending the iteration early leaves no file behind', async () => {
  const thread = new Thread(20_000);
  const answer = thread.sort(many, byNumber);
  await answer.next();
  expect(thread.fs.list('/tmp')).toEqual([]);
  expect(thread.onDisk.takenBytes('disk')).toBeGreaterThan(0);
  await answer.return(undefined);
  expect(thread.onDisk.takenBytes('disk')).toBe(0);
  assertNothingOpen(thread.fs);
});

test('does not spill to a disk that is nearly full', async () => {
  const thread = new Thread(20_000);
  thread.fs.free = 2 * MIB;
  await expect(numbers(thread.sort(many, byNumber))).rejects.toMatchObject({
    code: ErrorCode.QRY_NO_DISKSPACE,
    detail: expect.stringContaining('minimalTmpDirGB'),
  });
  assertNothingOpen(thread.fs);
});
