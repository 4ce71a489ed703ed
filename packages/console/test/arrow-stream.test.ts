/** The streams are written by Apache's library. */
import { Table, Uint64, Utf8, tableToIPC, vectorFromArray } from 'apache-arrow';
import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { readArrow } from '../src/model/parquet/arrow-stream.ts';

const BATCH = new Table({
  电表: vectorFromArray(['a', null, ''], new Utf8()),
  total: vectorFromArray([2n ** 64n - 2n, 0n, 1n], new Uint64()),
});
const CELLS = [
  [Uint8Array.of(97), null, Uint8Array.of()],
  [2n ** 64n - 2n, 0n, 1n],
];
const STREAM = tableToIPC(BATCH.concat(BATCH), 'stream');

async function* chunksOf(bytes: Uint8Array, size: number): AsyncGenerator<Uint8Array, void> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function contentOf(bytes: Uint8Array, chunkBytes: number): Promise<unknown> {
  const { columns, batches } = await readArrow(chunksOf(bytes, chunkBytes));
  const cells: unknown[] = [];
  for await (const batch of batches) cells.push(batch.cells);
  return { columns, cells };
}

test.each([1, 7, 100_000])('a stream is read in chunks of %i bytes', async (chunkBytes) => {
  expect(await contentOf(STREAM, chunkBytes)).toMatchObject({
    columns: [
      { name: '电表', type: SqlType.NCHAR },
      { name: 'total', type: SqlType.UBIGINT },
    ],
    cells: [CELLS, CELLS],
  });
});

test('a stream that ends early is refused, also between two batches', async () => {
  for (let end = 0; end < STREAM.length; end += 4)
    await expect(contentOf(STREAM.subarray(0, end), 64)).rejects.toThrow('truncated');
});
