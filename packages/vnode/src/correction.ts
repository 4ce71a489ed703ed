/**
 * A correction is one step of `update` or of `delete` by value: a submit whose mark has a sender, and
 * whose last group holds the values that the statement has read. The leader logs the other groups
 * only if those values are still stored, so no concurrent write is lost.
 */
import {
  ErrorCode,
  SUBMIT_MARK_BYTES,
  TaosError,
  isSameValue,
  readSubmit,
  vectorValue,
  type SubmitGroup,
  type SubmitMark,
} from '@tdnode/common';
import { WrittenRows, findRows } from '@tdnode/tsdb';
import { checkGroup, requireRoomForTombstones } from './submit-check.ts';
import type { Vnode } from './vnode.ts';

/**
 * Returns how many of the payload's bytes to log. Throws VND_ACTION_NEED_REPROCESSED if a row has
 * changed, and VND_IS_FLOWCTRL if the sender must wait.
 */
export function checkCorrection(vnode: Vnode, payload: Uint8Array, mark: SubmitMark): number {
  const { meta } = vnode;
  // A retry is logged without rows. Its acknowledgement proves that the original has its quorum.
  if (meta.senders.hasPassed(mark)) return SUBMIT_MARK_BYTES;
  const expected = readSubmit(payload).at(-1)!;
  const tids = checkGroup(meta, expected);
  const { name, schema } = meta.schema(expected.schemaUid)!;
  // A row is replaced whole, so it would lose its value in a column that the statement does not know.
  if (mark.mode === 'replace' && expected.columns.length !== schema.columns.length)
    throw new TaosError(ErrorCode.TDB_IVD_TB_SCHEMA_VERSION, undefined, {
      detail: `a column was added to ${name} during the statement`,
    });
  requireRoomForTombstones(vnode.store, vnode.config.vgId);
  if (countStored(vnode, expected, tids) < expected.rows)
    throw new TaosError(ErrorCode.VND_ACTION_NEED_REPROCESSED, undefined, {
      detail: `other writes change the same rows of ${name}`,
    });
  return payload.length - expected.byteLength;
}

/** Counts the rows of a group that the store has with the same values. */
function countStored({ store }: Vnode, group: SubmitGroup, tids: Uint32Array): number {
  const columns = group.columns.slice(1);
  const colIds = columns.map(({ colId }) => colId);
  const types = columns.map(({ type }) => type);
  const rows = new WrittenRows();
  rows.add(group);
  const written = rows.cursor({ colIds, types });
  let count = 0;
  for (const [table, tid] of tids.entries()) {
    written.open(table);
    for (let block = written.next(); block !== undefined; block = written.next()) {
      const wanted = colIds.map((_, i) => block.column(i));
      const spec = { colIds, types, from: block.tsFirst, to: block.tsLast, descending: false };
      findRows(store.cursor(tid, spec), block.ts().subarray(0, block.rows), (at, stored, row) => {
        for (let i = 0; i < wanted.length; i++)
          if (!isSameValue(vectorValue(wanted[i]!, at), vectorValue(stored.column(i), row))) return;
        count++;
      });
    }
  }
  return count;
}
