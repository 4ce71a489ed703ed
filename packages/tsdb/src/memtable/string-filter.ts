/** Evaluates a string filter directly on a memtable's buffers. */
import { isStringType, type TextTest } from '@tdnode/common';
import { rowFrom, rowTo, locateStrings, type GatherColumn } from './gather.ts';
import type { GroupPool } from './group-pool.ts';
import type { RunRange } from './run-list.ts';

/**
 * Sets `mask[row]` to 1 for matching strings, and to 0 for the others and NULL. Returns false if
 * this is not a string column.
 */
export function markRuns(
  pool: GroupPool,
  range: RunRange,
  { type, indexOf }: GatherColumn,
  isWanted: TextTest,
  mask: Uint8Array,
): boolean {
  if (!isStringType(type)) return false;
  let row = 0;
  for (let run = range.runBegin; run <= range.runLast; run++) {
    const group = range.group[run]!;
    const index = indexOf[pool.layoutId(group)]!;
    const { offsetsAt, nullsAt, bytesAt } = locateStrings(pool, group, index);
    const { u8, u32 } = pool.views(group);
    const to = rowTo(range, run);
    for (let own = rowFrom(range, run); own < to; own++) {
      const isNull = index < 0 || (u8[nullsAt + (own >> 3)]! & (1 << (own & 7))) !== 0;
      const at = offsetsAt + own;
      mask[row++] = !isNull && isWanted(u8, bytesAt + u32[at]!, bytesAt + u32[at + 1]!) ? 1 : 0;
    }
  }
  return true;
}
