/**
 * A replica's part of `flush database` and `compact`. The coordinator polls until the response is
 * `done`.
 */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { FlushProgress, FlushRequest } from '@tdnode/contracts';
import type { CompactionScope, Store } from '@tdnode/tsdb';
import type { Vnode } from './vnode.ts';

/**
 * For each scope and store, its flushed version when it was last asked to compact, so that polls do not
 * repeat the request. A reopened store has lost the request; it is a new object, so it is asked
 * again.
 */
const compactedAt = { all: new WeakMap<Store, number>(), garbage: new WeakMap<Store, number>() };

/**
 * Starts the remaining work of a request in the background and reports progress. Throws I/O errors
 * and compaction failures.
 */
export function advanceFlush(
  vnode: Vnode,
  { version, compacts, onlyGarbage }: Pick<FlushRequest, 'version' | 'compacts' | 'onlyGarbage'>,
): FlushProgress {
  if (vnode.openError !== undefined) throw vnode.openError;
  if (!vnode.flushUpTo(version)) return { kind: 'flushing' };
  if (!compacts) return { kind: 'done' };
  const { store } = vnode;
  const scope: CompactionScope = onlyGarbage === true ? 'garbage' : 'all';
  if ((compactedAt[scope].get(store) ?? 0) < version) {
    compactedAt[scope].set(store, store.flushedVersion);
    store.compact(scope);
    vnode.hasWork = true;
  }
  if (!store.hasRequestedCompaction(scope)) return { kind: 'done' };
  // With replicas, compaction pauses until the last drop of tables is flushed, so request that
  // flush.
  vnode.flushUpTo(vnode.lastDropVersion);
  // Only a compaction of all files fails for lack of space. No user waits for the one that follows
  // a purge, and the store has already logged the missing space.
  const lack = scope === 'all' ? store.compactionLack : undefined;
  if (lack !== undefined)
    throw new TaosError(ErrorCode.TDB_NO_DISKSPACE, undefined, {
      detail: `the next file does not fit: ${lack}; the compaction continues in the background when there is room`,
    });
  const { compactionBacklog, lastError } = store.stats();
  if (lastError === undefined) return { kind: 'compacting', backlog: compactionBacklog };
  throw new TaosError(ErrorCode.VND_APP_ERROR, undefined, {
    detail: `${lastError}; the compaction is retried in the background`,
  });
}
