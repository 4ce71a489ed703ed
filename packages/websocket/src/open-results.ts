/** The results that one connection has open and fetches block by block. */
import {
  TaosError,
  batchBytes,
  reportIfBug,
  type Account,
  type Batch,
  type Claim,
} from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import type { QueryResult } from '@tdnode/coordinator';
import { ADAPTER_ERROR } from './messages.ts';
import { rawBlockOf } from './raw-block.ts';

/** Results that a connection may leave open. */
const MAX_RESULTS = 1000;
/** The memory of an open query besides its rows, and of each column of its result. */
const QUERY_BYTES = 16 * 1024;
const COLUMN_BYTES = 256;

interface OpenResult {
  readonly columns: readonly ResultColumn[];
  readonly batches: AsyncIterator<Batch>;
  readonly checkRights: QueryResult['checkRights'];
  /** The block that waits for `current`. */
  block: Uint8Array | undefined;
  readonly memory: Claim;
  readonly blockMemory: Claim;
}

/** Results by their ids, which count from 1. */
export class OpenResults {
  readonly #results = new Map<number, OpenResult>();
  #lastId = 0;

  /**
   * Returns the result's id. The oldest result is discarded if there are too many. Throws TaosError
   * if the account cannot hold it.
   */
  open({ columns, batches, checkRights }: QueryResult, account: Account): number {
    if (this.#results.size >= MAX_RESULTS) this.free(this.#results.keys().next().value!);
    const id = ++this.#lastId;
    const [memory, blockMemory] = [account.claim(), account.forcedClaim()];
    this.#results.set(id, {
      columns,
      batches: iteratorOf(batches),
      checkRights,
      block: undefined,
      memory,
      blockMemory,
    });
    const ownBytes =
      Symbol.asyncIterator in batches
        ? QUERY_BYTES
        : batches.reduce((sum, one) => sum + batchBytes(one), 0);
    try {
      memory.set(ownBytes + columns.length * COLUMN_BYTES);
    } catch (error) {
      this.free(id);
      throw error;
    }
    return id;
  }

  /** The next block; undefined at the end. Throws TaosError. The end and an error close the result. */
  async next(id: number): Promise<Uint8Array | undefined> {
    const result = this.#get(id);
    result.block = undefined;
    try {
      await result.checkRights?.();
      let next = await result.batches.next();
      while (next.done !== true && next.value.rows === 0) next = await result.batches.next();
      if (next.done !== true) result.block = rawBlockOf(next.value, result.columns);
      if (this.#results.has(id)) result.blockMemory.set(result.block?.length ?? 0);
      return result.block;
    } finally {
      if (result.block === undefined) this.free(id);
    }
  }

  /** Like `next`, but does not keep the block for `current`. */
  async take(id: number): Promise<Uint8Array | undefined> {
    const result = this.#get(id);
    const block = await this.next(id);
    result.block = undefined;
    result.blockMemory.set(0);
    return block;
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
    result?.memory.set(0);
    result?.blockMemory.set(0);
    void result?.batches.return?.().catch(reportIfBug); // the result has no reader left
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
