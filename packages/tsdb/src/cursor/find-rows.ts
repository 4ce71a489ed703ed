import { firstRegularRow } from '@tdnode/common';
import type { BlockCursor, ScanBlock } from './scan.ts';
import { lowerBound, seek } from './search.ts';

/**
 * Receives the row of `block` whose timestamp is `times[at]`. `position` is the number of rows that
 * the cursor has before it.
 */
export type RowVisitor = (at: number, block: ScanBlock, row: number, position: number) => void;

/**
 * Visits the rows of an ascending cursor that have one of the ascending `times`, and closes the
 * cursor. Blocks without such a time are not decoded.
 */
export function findRows(cursor: BlockCursor, times: Float64Array, visit: RowVisitor): void {
  let at = 0;
  let passed = 0;
  try {
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      at = lowerBound(times, block.tsFirst, at, times.length);
      for (let row = 0; at < times.length && times[at]! <= block.tsLast; at++) {
        row = firstRowAt(block, times[at]!, row);
        if (timeAt(block, row) === times[at]) visit(at, block, row, passed + row);
      }
      passed += block.rows;
    }
  } finally {
    cursor.close();
  }
}

/** The first row from `begin` on at or after a time. Regular timestamps are not decoded. */
function firstRowAt(block: ScanBlock, time: number, begin: number): number {
  const { tsFirst: first, stride, rows } = block;
  if (stride === 0) return seek(block.ts(), time, begin, rows);
  return firstRegularRow({ first, stride }, time, begin, rows);
}

function timeAt(block: ScanBlock, row: number): number {
  return block.stride > 0 ? block.tsFirst + row * block.stride : block.ts()[row]!;
}
