/**
 * A replica's part of `flush database` and `compact`. The coordinator polls until the response is
 * `done`.
 */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { FlushProgress, FlushRequest } from '@tdnode/contracts';
import type { Store } from '@tdnode/tsdb';
import type { Vnode } from './vnode.ts';

/**
 * For each store, its flushed version when it was last asked to compact, so that polls do not
 * repeat the request. A reopened store has lost the request; it is a new object, so it is asked
 * again.
 */
const compactedAt = new WeakMap<Store, number>();

/**
 * Starts the remaining work of a request in the background and reports progress. Throws I/O errors
 * and compaction failures.
 */
export function advanceFlush(
  vnode: Vnode,
  { version, compacts }: Pick<FlushRequest, 'version' | 'compacts'>,
): FlushProgress {
  if (vnode.openError !== undefined) throw vnode.openError;
  if (!vnode.flushUpTo(version)) return { kind: 'flushing' };
  if (!compacts) return { kind: 'done' };
  const { store } = vnode;
  if ((compactedAt.get(store) ?? 0) < version) {
    compactedAt.set(store, store.flushedVersion);
    store.compact();
    vnode.hasWork = true;
  }
  if (!store.hasRequestedCompaction) return { kind: 'done' };
  // With replicas, compaction pauses until the last drop of tables is flushed, so request that
  // flush.
  vnode.flushUpTo(vnode.lastDropVersion);
  const { compactionBacklog, lastError } = store.stats();
  if (lastError === undefined) return { kind: 'compacting', backlog: compactionBacklog };
  throw new TaosError(ErrorCode.VND_APP_ERROR, undefined, {
    detail: `${lastError}; the compaction is retried in the background`,
  });
}
