/** The source of a copy: one replica's snapshot, pinned while a job reads it. */
import { ErrorCode, TaosError, errorMessageOf, type VgId, type Timer } from '@tdnode/common';
import type { FilePiece, ImageFile, PinnedImage } from '@tdnode/contracts';
import type { Context } from '@tdnode/mnode';
import { isDamageError } from './damaged-replica.ts';

/** A quarter of a pin's lease. */
const RENEW_MS = 15_000;
const READ_BYTES = 2 * 1024 * 1024;

/** A pinned snapshot whose lease is renewed until the caller releases it. */
export class PinnedSnapshot {
  readonly vgId: VgId;
  readonly dnodeId: number;
  readonly version: number;
  readonly proof: PinnedImage['proof'];
  readonly files: readonly ImageFile[];
  /** The replica keeps its WAL from this version on. */
  logFrom = Infinity;
  /** Whether a read has met a damaged file, which the replica then repairs if it can. */
  isDamaged = false;
  readonly #context: Context;
  readonly #pinId: number;
  readonly #timer: Timer;

  constructor(context: Context, vgId: VgId, dnodeId: number, image: PinnedImage) {
    this.#context = context;
    this.vgId = vgId;
    this.dnodeId = dnodeId;
    this.version = image.version;
    this.proof = image.proof;
    this.files = image.files;
    this.#pinId = image.pinId;
    this.#timer = context.clock.every(RENEW_MS, () => void this.#updatePin('renew'));
  }

  /** The total size of all files, in bytes. */
  get size(): number {
    return this.files.reduce((sum, { size }) => sum + size, 0);
  }

  /** Streams a file in pieces, prefetching the next one. An empty file has one empty piece. */
  async *read(image: ImageFile, length = READ_BYTES): AsyncGenerator<Uint8Array> {
    const file = this.files.indexOf(image);
    const request = (offset: number): Promise<Uint8Array> => {
      const what = { vgId: this.vgId, pinId: this.#pinId, file, offset, length };
      const piece = this.#context.images(this.dnodeId).readFile(what);
      // The error is thrown below, unless the reader has stopped.
      piece.catch((error: unknown) => (this.isDamaged ||= isDamageError(error)));
      return piece;
    };
    let next = request(0);
    for (let offset = 0; offset < Math.max(1, image.size); offset += length) {
      const piece = await next;
      if (offset + length < image.size) next = request(offset + length);
      yield piece;
    }
  }

  /** Streams the files with the rows of the moving tables for which the snapshot was pinned. */
  async *readExtract(signal: AbortSignal): AsyncGenerator<FilePiece> {
    const request = { vgId: this.vgId, pinId: this.#pinId };
    try {
      for (;;) {
        signal.throwIfAborted();
        const { piece, isComplete } = await this.#context.images(this.dnodeId).readExtract(request);
        if (isComplete) return;
        if (piece !== undefined) yield piece;
      }
    } catch (error) {
      this.isDamaged ||= isDamageError(error);
      throw error;
    }
  }

  /** Streams the WAL from `logFrom` up to its present end, and lets the replica remove what was read. */
  async *readLog(): AsyncGenerator<Uint8Array> {
    const { dnodeId, vgId } = this;
    for (let end: number | undefined; ;) {
      const copy = await this.#context.images(dnodeId).readLog({ vgId, from: this.logFrom });
      if (copy === undefined)
        throw new TaosError(ErrorCode.MND_APP_ERROR, undefined, {
          detail: `dnode ${dnodeId} could not keep the WAL of vgroup ${vgId} during the copy`,
        });
      end ??= copy.end;
      this.logFrom = copy.last + 1;
      if (copy.bytes.length === 0) return;
      void this.#updatePin('renew');
      yield copy.bytes;
      if (copy.last >= end) return;
    }
  }

  /** Never rejects. */
  async release(): Promise<void> {
    this.#timer.cancel();
    await this.#updatePin('unpin');
  }

  /** Errors are not fatal: a lost renewal fails the next read, and an unreleased pin expires. */
  async #updatePin(operation: 'renew' | 'unpin'): Promise<void> {
    const { images, logger } = this.#context;
    try {
      await images(this.dnodeId)[operation]({
        vgId: this.vgId,
        pinId: this.#pinId,
        logFrom: this.logFrom,
      });
    } catch (error) {
      logger.debug('MND', () => `vgId:${this.vgId}, ${operation} failed: ${errorMessageOf(error)}`);
    }
  }
}
