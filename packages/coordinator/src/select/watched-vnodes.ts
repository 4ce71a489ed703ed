/**
 * A *watch* lets a select rely on what an earlier query has found out about tables and tags. That
 * query starts it in each vnode, which ends it when one of its tables is added or changed.
 */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { QueryRequest, ResponseStream } from '@tdnode/contracts';
import type { PlacedVnodes } from '../catalog/placed-vnodes.ts';

/** A watch, and the vgroups in which it was started. */
export interface Watch {
  readonly id: number;
  readonly vgIds: ReadonlySet<number>;
}

/** Makes every query start the watch. */
export function startingWatch(vnodes: PlacedVnodes, { id }: Watch): PlacedVnodes {
  return { write: vnodes.write, query: (request) => vnodes.query({ ...request, startsWatch: id }) };
}

/**
 * Makes every query depend on the watches of its vgroup. If one has ended, `recheck` is called once,
 * and may throw. The query is then sent again without them.
 */
export function needingWatches(
  vnodes: PlacedVnodes,
  watches: readonly Watch[],
  recheck: () => Promise<void>,
): PlacedVnodes {
  let rechecked: Promise<void> | undefined;
  const recheckOnce = (): Promise<void> => (rechecked ??= recheck());
  return {
    write: vnodes.write,
    query(request) {
      const ids = watches.filter(({ vgIds }) => vgIds.has(request.vgId)).map(({ id }) => id);
      if (ids.length === 0) return vnodes.query(request);
      return new WatchedStream(vnodes, request, ids, recheckOnce);
    },
  };
}

class WatchedStream implements ResponseStream {
  readonly #vnodes: PlacedVnodes;
  readonly #request: QueryRequest;
  readonly #recheck: () => Promise<void>;
  #stream: ResponseStream;
  #isCancelled = false;

  constructor(
    vnodes: PlacedVnodes,
    request: QueryRequest,
    needsWatches: readonly number[],
    recheck: () => Promise<void>,
  ) {
    this.#vnodes = vnodes;
    this.#request = request;
    this.#recheck = recheck;
    this.#stream = vnodes.query({ ...request, needsWatches });
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#stream.cancel();
  }

  atOnce(): Promise<readonly Uint8Array[] | undefined> {
    return this.#stream.atOnce?.() ?? Promise.resolve(undefined);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      return yield* this.#stream;
    } catch (error) {
      // An ended watch is reported before any frame, so the query can be sent again.
      if (!isEndedWatch(error)) throw error;
    }
    await this.#recheck();
    if (this.#isCancelled) return;
    this.#stream = this.#vnodes.query(this.#request);
    yield* this.#stream;
  }
}

function isEndedWatch(error: unknown): boolean {
  return error instanceof TaosError && error.code === ErrorCode.TDB_TAG_VER_OUT_OF_DATE;
}
