/** Handles a select that is still running when a vgroup is dropped along with its last table. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { MnodeService } from '@tdnode/contracts';

/**
 * Wraps one vgroup's result stream. If the first read fails because the vgroup was dropped while
 * its databases still exist, the stream is empty. All other errors propagate.
 */
export function emptyIfDropped(
  stream: AsyncIterable<Uint8Array>,
  vgId: number,
  lookup: CatalogLookup,
): AsyncIterableIterator<Uint8Array> {
  const rows = stream[Symbol.asyncIterator]();
  let hasBegun = false;
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    next: () => {
      if (hasBegun) return rows.next();
      hasBegun = true;
      return rows.next().catch((error: unknown) => endIfDropped(vgId, lookup, error));
    },
    return: async () => {
      await rows.return?.();
      return END;
    },
  };
}

interface CatalogLookup {
  /** The databases that the query reads. Called only if the vgroup is not found. */
  readonly databases: () => readonly string[];
  readonly mnode: MnodeService;
}

const END = { done: true, value: undefined } as const;

/**
 * Ends the stream if the error means that the vgroup was dropped and its databases still exist.
 * Otherwise rethrows it.
 */
async function endIfDropped(
  vgId: number,
  { databases, mnode }: CatalogLookup,
  error: unknown,
): Promise<typeof END> {
  const isUnknown = error instanceof TaosError && error.code === ErrorCode.VND_INVALID_VGROUP_ID;
  if (!isUnknown) throw error;
  const metas = await Promise.all(databases().map((name) => mnode.database(name)));
  const isDropped = metas.every(
    (meta) => meta !== undefined && !meta.vgroups.some((vgroup) => vgroup.vgId === vgId),
  );
  if (!isDropped) throw error;
  return END;
}
