import {
  Account,
  ErrorCode,
  TaosError,
  batchBytes,
  decodeBatch,
  encodeBatch,
  freeBuffers,
  type Batch,
  type ResourcePool,
  type ScratchDisk,
  type ScratchFile,
} from '@tdnode/common';

/** One result may have this share of the spill space. */
const RESULT_SHARE = 1 / 32;
/** It grows only while all spill files take less than this share. Sorts and joins need the rest. */
const LARGE_TOTAL_SHARE = 1 / 8;
/** A small result may go further, so that a few huge ones do not keep all others in memory. */
const SMALL_RESULT_SHARE = 1 / 512;
const SMALL_TOTAL_SHARE = 1 / 4;
/** A file is full at this share, which makes about 128 descriptors for any number of results. */
const FILE_SHARE = 1 / 512;

interface SpoolFile {
  readonly scratch: ScratchFile;
  /** Its batches that have not been released. */
  batches: number;
}

/** Where a batch is. */
export interface SpooledBatch {
  readonly file: SpoolFile;
  readonly position: number;
  readonly length: number;
}

/**
 * The temporary files in which the unread batches of paused results wait. All results of a thread
 * append to the same file, and a file is closed when its last batch is released.
 */
export class Spool {
  readonly #disk: ScratchDisk;
  readonly #pool: ResourcePool;
  readonly #account: Account;
  #current: SpoolFile | undefined;

  constructor(disk: ScratchDisk, pool: ResourcePool) {
    this.#disk = disk;
    this.#pool = pool;
    this.#account = new Account(pool);
  }

  /** Writes a batch of a result that has `heldBytes` here. Returns undefined if there is no room. */
  write(batch: Batch, heldBytes: number): SpooledBatch | undefined {
    try {
      const taken = this.#pool.takenBytes('disk');
      const space = Math.min(this.#pool.capBytes('disk'), taken + this.#disk.spareBytes());
      const bytes = batchBytes(batch);
      if (heldBytes + bytes > space * RESULT_SHARE) return undefined;
      const isSmall = heldBytes <= space * SMALL_RESULT_SHARE;
      if (taken + bytes > space * (isSmall ? SMALL_TOTAL_SHARE : LARGE_TOTAL_SHARE))
        return undefined;
      return this.#append(encodeBatch(batch), space * FILE_SHARE);
    } catch (error) {
      // A full or unusable folder must not fail a query that can do without it.
      if (error instanceof TaosError && error.code === ErrorCode.QRY_NO_DISKSPACE) return undefined;
      throw error;
    }
  }

  /** Throws TaosError if the disk fails. */
  read({ file, position, length }: SpooledBatch): Batch {
    const bytes = new Uint8Array(length);
    file.scratch.read(bytes, position);
    return decodeBatch(bytes);
  }

  release({ file }: SpooledBatch): void {
    file.batches--;
    this.#closeIfEmpty(file);
  }

  #append(bytes: Uint8Array, fileBytes: number): SpooledBatch {
    const file = (this.#current ??= { scratch: this.#disk.newFile(this.#account), batches: 0 });
    try {
      const position = file.scratch.append(bytes);
      file.batches++;
      if (position + bytes.length >= fileBytes) this.#current = undefined;
      return { file, position, length: bytes.length };
    } catch (error) {
      this.#current = undefined;
      this.#closeIfEmpty(file);
      throw error;
    } finally {
      freeBuffers([bytes]);
    }
  }

  #closeIfEmpty(file: SpoolFile): void {
    if (file.batches > 0) return;
    if (file === this.#current) this.#current = undefined;
    file.scratch.close();
  }
}
