/** Converts a result in memory to the values of a Parquet file. Pure. */
import { MAX_BATCH_ROWS, SqlType, isWideType, type Precision } from '@tdnode/common';
import type { Cell, WrittenColumn } from '@tdnode/parquet';
import type { Column, Table } from '../table.ts';
import type { CellBatch, TypedResult } from './cell-batch.ts';

const PRECISIONS: Readonly<Record<number, Precision>> = { 3: 'ms', 6: 'us', 9: 'ns' };
const NANOS_PER_MS = 1_000_000n;
const NANO_DIGITS = 9;
const HEX_PREFIX = String.raw`\x`;
const encoder = new TextEncoder();

function writtenColumn({ name, type, digits }: Column): WrittenColumn {
  // REST sends BINARY as text, so it is always valid UTF-8.
  const written = type === SqlType.BINARY ? SqlType.NCHAR : (type as SqlType);
  return { name, type: written, precision: PRECISIONS[digits]! };
}

function bytesOfHex(text: string): Uint8Array {
  const pairs = text.slice(HEX_PREFIX.length).match(/../gu) ?? [];
  return Uint8Array.from(pairs, (pair) => Number.parseInt(pair, 16));
}

/** A timestamp in the unit of its precision. */
function ticksAt({ numbers, nanos, digits }: Column, row: number): bigint {
  const totalNanos = BigInt(numbers[row]!) * NANOS_PER_MS + BigInt(nanos[row] ?? 0);
  const nanosPerTick = 10n ** BigInt(NANO_DIGITS - digits);
  return totalNanos / nanosPerTick;
}

function cellAt(column: Column, row: number): Cell {
  if (column.isNull(row)) return null;
  if (column.type === SqlType.VARBINARY) return bytesOfHex(column.textAt(row));
  if (column.kind === 'text') return encoder.encode(column.textAt(row));
  if (column.kind === 'time') return ticksAt(column, row);
  const value = column.numbers[row]!;
  if (column.type === SqlType.BOOL) return value !== 0;
  if (isWideType(column.type as SqlType)) return BigInt(column.exact.get(row) ?? value);
  return value;
}

function* batchesOf(table: Table): Generator<CellBatch> {
  for (let from = 0; from < table.rows; from += MAX_BATCH_ROWS) {
    const rows = Math.min(MAX_BATCH_ROWS, table.rows - from);
    const cells = table.columns.map((column) =>
      Array.from({ length: rows }, (_, i) => cellAt(column, from + i)),
    );
    yield { rows, cells };
  }
}

/** The rows that the page shows. */
export function typedTable(table: Table): TypedResult {
  return { columns: table.columns.map(writtenColumn), batches: batchesOf(table) };
}
