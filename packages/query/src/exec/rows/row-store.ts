import {
  batchBytes,
  decodeBatch,
  encodeBatch,
  type Batch,
  type Claim,
  type ScratchFile,
} from '@tdnode/common';
import type { RunningHost } from '../host/plan-host.ts';

/**
 * Charges the bytes, or returns false if they should go to disk instead. A host without a disk is
 * first asked to run the plan where there is one. Throws TaosError 1803 if neither is possible.
 */
export function claimOrSpill(
  claim: Claim,
  bytes: number,
  host: Pick<RunningHost, 'newFile' | 'expect'>,
): boolean {
  if (claim.trySet(bytes)) return true;
  if (host.newFile !== undefined) return false;
  host.expect?.(Infinity);
  claim.set(bytes);
  return true;
}

type StoreHost = Pick<RunningHost, 'memory' | 'newFile' | 'expect' | 'isDue' | 'pause'>;

/** Batches that can be read several times. They move to a scratch file when they outgrow their memory. */
export class RowStore {
  readonly #maxBytes: number;
  readonly #host: StoreHost;
  readonly #claim: Claim;
  #held: Batch[] = [];
  #file: ScratchFile | undefined;
  readonly #written: { readonly position: number; readonly length: number }[] = [];

  /** If the host has no `newFile`, it holds as much as the query may, whatever `maxBytes` is. */
  constructor(maxBytes: number, host: StoreHost) {
    this.#maxBytes = maxBytes;
    this.#host = host;
    this.#claim = host.memory.claim();
  }

  /** All batches; undefined once they are on disk. */
  get inMemory(): readonly Batch[] | undefined {
    return this.#file === undefined ? this.#held : undefined;
  }

  add(batch: Batch): void {
    const { newFile } = this.#host;
    const bytes = this.#claim.bytes + batchBytes(batch);
    this.#held.push(batch);
    const mayHold = this.#file === undefined && (bytes <= this.#maxBytes || newFile === undefined);
    if (mayHold && claimOrSpill(this.#claim, bytes, this.#host)) return;
    this.#file ??= newFile!();
    for (const one of this.#held.splice(0)) {
      const encoded = encodeBatch(one);
      this.#written.push({ position: this.#file.append(encoded), length: encoded.length });
    }
    this.#claim.set(0);
  }

  /** The batches in the order of `add`, or those whose number passes a test. */
  async *read(isWanted: (index: number) => boolean = () => true): AsyncGenerator<Batch> {
    yield* this.#held.filter((_, index) => isWanted(index));
    for (const index of this.#written.keys()) {
      if (!isWanted(index)) continue;
      yield this.at(index);
      if (this.#host.isDue()) await this.#host.pause();
    }
  }

  /** The batch with this number. */
  at(index: number): Batch {
    if (this.#file === undefined) return this.#held[index]!;
    const { position, length } = this.#written[index]!;
    const bytes = new Uint8Array(length);
    this.#file.read(bytes, position);
    return decodeBatch(bytes);
  }

  close(): void {
    this.#held = [];
    this.#claim.set(0);
    this.#file?.close();
  }
}
