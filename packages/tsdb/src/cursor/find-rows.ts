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
        const stored = block.ts();
        row = seek(stored, times[at]!, row, block.rows);
        if (stored[row] === times[at]) visit(at, block, row, passed + row);
      }
      passed += block.rows;
    }
  } finally {
    cursor.close();
  }
}
