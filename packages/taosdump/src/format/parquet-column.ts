import type { Cell, Cells, Page, ParquetColumn } from '@tdnode/parquet';

/** Joins the pages of one column of a row group. Numbers without NULL stay unboxed, which saves a quarter of a restore's time. */
export function joinPages(pages: readonly Page[], { element }: ParquetColumn, rows: number): Cells {
  const isFull = pages.every(({ levels }) => levels === undefined);
  const { type } = element;
  if (isFull && (type === 'INT32' || type === 'FLOAT' || type === 'DOUBLE'))
    return joinNumbers(pages, rows);
  const isSigned = type === 'INT64' && element.converted_type !== 'UINT_64';
  return isFull && isSigned ? joinIntegers(pages, rows) : joinCells(pages, rows);
}

function joinNumbers(pages: readonly Page[], total: number): Float64Array {
  const cells = new Float64Array(total);
  let at = 0;
  for (const { rows, values, indexes } of pages) {
    if (indexes === undefined) cells.set(values as ArrayLike<number>, at);
    else {
      const entries = new Float64Array(values as ArrayLike<number>);
      for (let i = 0; i < rows; i++) cells[at + i] = entries[indexes[i]!]!;
    }
    at += rows;
  }
  return cells;
}

function joinIntegers(pages: readonly Page[], total: number): BigInt64Array {
  const cells = new BigInt64Array(total);
  let at = 0;
  for (const { rows, values, indexes } of pages) {
    const entries = values as BigInt64Array;
    if (indexes === undefined) cells.set(entries, at);
    else for (let i = 0; i < rows; i++) cells[at + i] = entries[indexes[i]!]!;
    at += rows;
  }
  return cells;
}

function joinCells(pages: readonly Page[], total: number): Cell[] {
  const cells = new Array<Cell>(total); // oxlint-disable-line unicorn/no-new-array
  let at = 0;
  for (const { rows, values, indexes, levels } of pages) {
    for (let i = 0, next = 0; i < rows; i++) {
      if (levels?.[i] === 0) cells[at++] = null;
      else
        cells[at++] = (values[indexes === undefined ? next++ : indexes[next++]!] ?? null) as Cell;
    }
  }
  return cells;
}
