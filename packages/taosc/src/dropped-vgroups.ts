/** A select that began before the last table of a vgroup was dropped, and the vgroup with it. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { MnodeService } from '@tdnode/contracts';

/**
 * The answer of one vgroup of these databases; nothing where it is gone while they are there: so are its tables.
 * What has answered already fails as it fails.
 */
export function rowsWhileThere(
  answer: AsyncIterable<Uint8Array>,
  vgId: number,
  where: Where,
): AsyncIterableIterator<Uint8Array> {
  const rows = answer[Symbol.asyncIterator]();
  let hasBegun = false;
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    next: () => {
      if (hasBegun) return rows.next();
      hasBegun = true;
      return rows.next().catch((error: unknown) => nothingWhereDropped(vgId, where, error));
    },
    return: async () => {
      await rows.return?.();
      return END;
    },
  };
}

interface Where {
  /** Of the tables that are read; asked for when a vgroup is gone. */
  readonly databases: () => readonly string[];
  readonly mnode: MnodeService;
}

const END = { done: true, value: undefined } as const;

/** The end of the rows where an error says that the vgroup is gone, and its databases are not; else throws the error. */
async function nothingWhereDropped(
  vgId: number,
  { databases, mnode }: Where,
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
