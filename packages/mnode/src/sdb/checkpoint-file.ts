import { crc32 } from 'node:zlib';
import type { FileHandle, FileSystem } from '@tdnode/common';
import { encodedBytesOf } from '../pages/page-codec.ts';
import {
  CHECKPOINT_FILE,
  Format,
  HEADER_BYTES,
  crcOfHeader,
  encodeHeader,
} from './checkpoint-format.ts';
import type { CheckpointImage } from './checkpoint.ts';
import {
  WRITTEN_STEP_BYTES,
  noStoredPages,
  planPages,
  writePageFiles,
  type StoredPages,
  type WriteSteps,
} from './page-files.ts';

/** Changed pages of fewer bytes stay in the checkpoint itself, so a small cluster writes just that file. */
export const INLINE_PAGE_BYTES = 1024 * 1024;

/** What a new checkpoint builds on. */
export interface CheckpointBase {
  /** The pages of the checkpoint on disk. */
  readonly stored: StoredPages;
  readonly inlineBytes: number;
}

/**
 * Writes a checkpoint in steps, so that millions of tables do not block the event loop. The file is
 * renamed into place only when it and its pages are complete, so a crash leaves the old one.
 * All methods throw on I/O errors.
 */
export class CheckpointFile {
  readonly version: number;
  /** The files that it names, as far as they have been written. */
  readonly stored: StoredPages;
  /** The size of its new files of pages. */
  readonly pageBytes: number;
  /** The size of its own file, once that is written. */
  fileBytes = 0;
  /** Whether the file may be in place, even if a step has failed since. */
  mayBeInstalled = false;
  readonly #fs: FileSystem;
  readonly #dir: string;
  readonly #steps: WriteSteps<void>;
  /** The file that `writeSome` has last asked to be synced. */
  #unsynced: FileHandle | undefined;

  constructor(
    fs: FileSystem,
    dir: string,
    image: CheckpointImage,
    base: CheckpointBase = { stored: noStoredPages(), inlineBytes: INLINE_PAGE_BYTES },
  ) {
    this.version = image.version;
    this.#fs = fs;
    this.#dir = dir;
    const { kept, unwritten } = planPages(image.pages, base.stored);
    const pageBytes = unwritten.reduce((sum, page) => sum + encodedBytesOf(page), 0);
    this.stored = kept;
    this.pageBytes = pageBytes < base.inlineBytes ? 0 : pageBytes;
    this.#steps = this.#write(image, this.pageBytes === 0 ? [] : unwritten);
  }

  /** Does the next step. If that returns a file, the caller must sync it before it calls again. */
  writeSome(): 'paused' | 'installed' | FileHandle {
    const step = this.#steps.next();
    this.#unsynced = step.value ?? undefined;
    return step.done === true ? 'installed' : (this.#unsynced ?? 'paused');
  }

  /** Does all remaining steps without a pause. */
  finish(): void {
    do this.#unsynced?.sync();
    while (this.writeSome() !== 'installed');
  }

  /** Closes its files without installing them. */
  abandon(): void {
    this.#steps.return();
  }

  *#write(image: CheckpointImage, pages: CheckpointImage['pages']): WriteSteps<void> {
    const fs = this.#fs;
    const dir = this.#dir;
    const { version } = image;
    if (pages.length > 0) yield* writePageFiles({ fs, dir, version }, pages, this.stored);
    const pieces = yield* image.encode(this.stored);
    const bodyBytes = pieces.reduce((sum, { length }) => sum + length, 0);
    const temporary = `${dir}/${CHECKPOINT_FILE}.new`;
    const handle = fs.open(temporary, 'create');
    try {
      const header = { format: Format.paged, version, bodyBytes };
      const crc = yield* writeBody(handle, pieces, crcOfHeader(header));
      handle.write(encodeHeader(header, crc), 0);
      yield handle;
    } finally {
      handle.close();
    }
    this.fileBytes = HEADER_BYTES + bodyBytes;
    this.mayBeInstalled = true;
    fs.rename(temporary, `${dir}/${CHECKPOINT_FILE}`);
    fs.syncFolder(dir);
  }
}

/** Returns the checksum. */
function* writeBody(
  handle: FileHandle,
  pieces: readonly Uint8Array[],
  initialCrc: number,
): WriteSteps<number> {
  let crc = initialCrc;
  let position = HEADER_BYTES;
  let step: Uint8Array[] = [];
  let stepBytes = 0;
  for (const piece of pieces.filter(({ length }) => length > 0)) {
    if (stepBytes >= WRITTEN_STEP_BYTES) {
      handle.writev(step, position);
      position += stepBytes;
      step = [];
      stepBytes = 0;
      yield;
    }
    crc = crc32(piece, crc);
    step.push(piece);
    stepBytes += piece.length;
  }
  handle.writev(step, position);
  return crc;
}
