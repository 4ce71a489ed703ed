/** A replay of a message that was stored in part writes only its other rows. */
import type { Decoded } from '../decode/row.ts';
import { REJECTED, STORED } from '../store/write-messages.ts';

/** The rows that are not stored yet. If the message now has another number of rows, those are all. */
export function missingRows(rows: Decoded, marks: string): Decoded {
  return rows.length === marks.length ? rows.filter((_, i) => marks[i] !== STORED) : rows;
}

/** The marks of a message after its `missingRows` got the marks `latest`. */
export function mergedMarks(rows: Decoded, earlier: string, latest: string): string {
  if (latest === '') return earlier;
  if (rows.length !== earlier.length) return latest;
  let next = 0;
  return earlier.replaceAll(REJECTED, () => latest[next++]!);
}
