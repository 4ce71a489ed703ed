/** Selects and cuts blocks of rows. Pure. */
import { batchBytes } from '@tdnode/common';
import { sliceBatch, takeBatch } from '@tdnode/query';
import { BLOCK_TABLES, WRITE_BLOCKS, type Block } from './calls.ts';
import { keyOf } from './tables.ts';

/** At least what a column's definition takes in a request. */
const COLUMN_BYTES = 80;

/** Returns the rows of the tables that pass the test. */
export function filterBlock(
  block: Block,
  isWanted: (table: Block['tables'][number]) => boolean,
): Block {
  const tables = block.tables.filter(isWanted);
  if (tables.length === block.tables.length) return block;
  const selection = new Uint32Array(tables.reduce((sum, { rows }) => sum + rows, 0));
  let first = 0;
  let count = 0;
  for (const table of block.tables) {
    if (isWanted(table)) for (let i = 0; i < table.rows; i++) selection[count++] = first + i;
    first += table.rows;
  }
  return { ...block, tables, batch: takeBatch(block.batch, selection) };
}

/**
 * Distributes the rows over writes of up to `maxBytes` before compression, or of one row. A write has
 * one mode, and one block per schema, so that the rows of a table are stored in order.
 */
export function* writesOf(blocks: readonly Block[], maxBytes: number): Generator<Block[]> {
  const write = new Map<number | string, Block>();
  let bytes = 0;
  let mode: Block['mode'];
  for (const whole of blocks)
    for (const block of partsOf(whole, maxBytes)) {
      const size = sizeOf(block);
      const isFull = bytes + size > maxBytes || write.size === WRITE_BLOCKS;
      if (write.size > 0 && (isFull || block.mode !== mode || write.has(keyOf(block.layout)))) {
        yield [...write.values()];
        write.clear();
        bytes = 0;
      }
      write.set(keyOf(block.layout), block);
      bytes += size;
      mode = block.mode;
    }
  if (write.size > 0) yield [...write.values()];
}

function* partsOf(block: Block, maxBytes: number): Generator<Block> {
  const { rows } = block.batch;
  const parts = Math.ceil(Math.max(sizeOf(block) / maxBytes, block.tables.length / BLOCK_TABLES));
  if (rows === 0) return;
  if (rows === 1 || parts === 1) return yield block;
  const step = Math.ceil(rows / parts);
  for (let from = 0; from < rows; from += step)
    yield* partsOf(sliceBlock(block, from, Math.min(rows, from + step)), maxBytes);
}

function sliceBlock(block: Block, from: number, to: number): Block {
  const within: Block['tables'][number][] = [];
  let first = 0;
  for (const table of block.tables) {
    const rows = Math.min(first + table.rows, to) - Math.max(first, from);
    if (rows > 0) within.push({ ...table, rows });
    first += table.rows;
  }
  return { ...block, tables: within, batch: sliceBatch(block.batch, from, to) };
}

function sizeOf({ layout, tables, batch }: Block): number {
  const names = tables.reduce((sum, { name }) => sum + name.length, 0);
  return layout.columns.length * COLUMN_BYTES + names + batchBytes(batch);
}
