/** The results that one connection has open and fetches block by block. */
import { TaosError, type Batch } from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import type { QueryResult } from '@tdnode/taosc';
import { ADAPTER_ERROR } from './messages.ts';
import { rawBlockOf } from './raw-block.ts';

/** Results that a connection may leave open. */
const MAX_RESULTS = 1000;

interface OpenResult {
  readonly columns: readonly ResultColumn[];
  readonly batches: AsyncIterator<Batch>;
  /** The block fetched last. */
  block: Uint8Array | undefined;
}

/** Results by their ids, which count from 1. */
export class OpenResults {
  readonly #results = new Map<number, OpenResult>();
  #lastId = 0;

  /** Returns the result's id. The oldest result is discarded if there are too many. */
  open({ columns, batches }: QueryResult): number {
    if (this.#results.size >= MAX_RESULTS) this.free(this.#results.keys().next().value!);
    this.#results.set(++this.#lastId, { columns, batches: iteratorOf(batches), block: undefined });
    return this.#lastId;
  }

  /** The next block; undefined at the end. Throws TaosError. The end and an error close the result. */
  async next(id: number): Promise<Uint8Array | undefined> {
    const result = this.#get(id);
    result.block = undefined;
    try {
      let next = await result.batches.next();
      while (next.done !== true && next.value.rows === 0) next = await result.batches.next();
      if (next.done !== true) result.block = rawBlockOf(next.value, result.columns);
      return result.block;
    } finally {
      if (result.block === undefined) this.free(id);
    }
  }

  /** The block that `next` returned last; throws TaosError if there is none. */
  current(id: number): Uint8Array {
    const { block } = this.#get(id);
    if (block === undefined) throw new TaosError(ADAPTER_ERROR, 'block is nil');
    return block;
  }

  /** Closes a result, which ends its query. */
  free(id: number): void {
    const result = this.#results.get(id);
    this.#results.delete(id);
    void result?.batches.return?.().catch(() => undefined); // the result has no reader left
  }

  /** Closes all results. */
  freeAll(): void {
    for (const id of this.#results.keys()) this.free(id);
  }

  #get(id: number): OpenResult {
    const result = this.#results.get(id);
    if (result === undefined) throw new TaosError(ADAPTER_ERROR, 'result is nil');
    return result;
  }
}

function iteratorOf(batches: QueryResult['batches']): AsyncIterator<Batch> {
  if (Symbol.asyncIterator in batches) return batches[Symbol.asyncIterator]();
  return (async function* () {
    yield* batches;
  })();
}
