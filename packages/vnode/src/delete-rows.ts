/** Applies `deleteRows` changes to a vnode's store. */
import type { Change } from '@tdnode/contracts';
import type { Store } from '@tdnode/tsdb';
import type { Meta } from './meta/meta.ts';

/**
 * Applies the `deleteRows` changes of the WAL record `version` to the store, and skips its other
 * changes. A table that this vnode does not have is ignored.
 */
export function deleteRows(
  { meta, store }: { readonly meta: Meta; readonly store: Store },
  version: number,
  changes: readonly Change[],
): void {
  for (const change of changes) {
    if (change.kind === 'deleteRows') store.deleteRows(version, tidsOfDelete(meta, change), change);
  }
}

/**
 * Returns the tids that a delete covers in this vnode: one table, or all child tables of a
 * supertable.
 */
export function tidsOfDelete(
  meta: Meta,
  {
    uid,
    isStable: isSupertable,
    exceptUids = [],
  }: Pick<Extract<Change, { kind: 'deleteRows' }>, 'uid' | 'isStable' | 'exceptUids'>,
): readonly number[] {
  if (isSupertable) {
    const excepted = new Set(Array.from(exceptUids, (one) => meta.tables.find(one)));
    return [...(meta.schema(uid)?.tids ?? [])].filter((tid) => !excepted.has(tid));
  }
  const tid = meta.tables.find(uid);
  return tid === 0 ? [] : [tid];
}
