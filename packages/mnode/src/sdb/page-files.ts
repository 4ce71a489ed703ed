/**
 * The files of pages beside the checkpoint. A file never changes. A checkpoint writes the pages that
 * have changed into new files, and names the old files for the others.
 */
import { crc32 } from 'node:zlib';
import { CorruptionError, isMissingFile, type FileHandle, type FileSystem } from '@tdnode/common';
import { encodePage, encodedBytesOf } from '../pages/page-codec.ts';
import type { Page } from '../pages/page.ts';

const PREFIX = 'pages-';
const TEMPORARY = `${PREFIX}new`;

/** A file takes no further page at this size. A small file is cheap to rewrite once most of it is outdated. */
const FILE_BYTES = 32 * 1024 * 1024;
/** The bytes that one step writes, in about a millisecond. */
export const WRITTEN_STEP_BYTES = 512 * 1024;

/** Work that yields after each time slice, and also yields each file that must be synced before it goes on. */
export type WriteSteps<Result> = Generator<FileHandle | void, Result>;

export interface PageFile {
  readonly name: string;
  readonly size: number;
  /** CRC-32 of the whole file. */
  readonly crc: number;
}

/** Where a page is stored. */
export interface PagePlace {
  readonly file: PageFile;
  readonly offset: number;
  /** CRC-32 of the page. */
  readonly crc: number;
}

/** The files of one checkpoint, and the pages that they have. A changed page is another object, and so has no place. */
export interface StoredPages {
  readonly files: PageFile[];
  readonly places: WeakMap<Page, PagePlace>;
}

export function noStoredPages(): StoredPages {
  return { files: [], places: new WeakMap() };
}

/** Removes the files of pages that are not named in `used`. */
export function removeUnusedPageFiles(
  fs: FileSystem,
  dir: string,
  used: ReadonlySet<string>,
): void {
  for (const name of fs.list(dir))
    if (name.startsWith(PREFIX) && !used.has(name)) fs.unlink(`${dir}/${name}`);
}

/** The pages of a new checkpoint, divided into those that stay in their files and those that must be written. */
export interface PagePlan {
  readonly kept: StoredPages;
  readonly unwritten: readonly Page[];
}

/**
 * Decides which pages a checkpoint writes. If less than half of a file is still in use, its pages
 * are written again, so the files never take more than twice the size of the pages in use.
 */
export function planPages(pages: readonly Page[], earlier: StoredPages): PagePlan {
  const usedBytes = new Map<PageFile, number>();
  for (const page of pages) {
    const file = earlier.places.get(page)?.file;
    if (file !== undefined) usedBytes.set(file, (usedBytes.get(file) ?? 0) + encodedBytesOf(page));
  }
  const isKept = (file: PageFile): boolean => 2 * (usedBytes.get(file) ?? 0) >= file.size;
  const kept = { ...noStoredPages(), files: earlier.files.filter(isKept) };
  const unwritten: Page[] = [];
  for (const page of pages) {
    const place = earlier.places.get(page);
    if (place !== undefined && isKept(place.file)) kept.places.set(page, place);
    else unwritten.push(page);
  }
  return { kept, unwritten };
}

/** Writes pages into new files for the checkpoint at `version`, and adds them to `stored`. */
export function* writePageFiles(
  { fs, dir, version }: { readonly fs: FileSystem; readonly dir: string; readonly version: number },
  pages: readonly Page[],
  stored: StoredPages,
): WriteSteps<void> {
  for (let next = 0; next < pages.length;) {
    const handle = fs.open(`${dir}/${TEMPORARY}`, 'create');
    const file = { name: '', size: 0, crc: 0 };
    try {
      let pausedAt = 0;
      for (; next < pages.length && file.size < FILE_BYTES; next++) {
        const page = pages[next]!;
        const parts = encodePage(page);
        handle.writev(parts, file.size);
        stored.places.set(page, { file, offset: file.size, crc: crcOf(parts, 0) });
        file.size += encodedBytesOf(page);
        file.crc = crcOf(parts, file.crc);
        if (file.size - pausedAt < WRITTEN_STEP_BYTES) continue;
        pausedAt = file.size;
        yield;
      }
      yield handle;
    } finally {
      handle.close();
    }
    // The name includes the checksum, so that this file cannot replace a different one of the same
    // version that another mnode has sent.
    file.name = `${PREFIX}${version}-${stored.files.length}-${file.crc.toString(16)}`;
    fs.rename(`${dir}/${TEMPORARY}`, `${dir}/${file.name}`);
    stored.files.push(file);
  }
  // The checkpoint that names these files must not reach the disk before their names do.
  fs.syncFolder(dir);
}

function crcOf(parts: readonly Uint8Array[], initial: number): number {
  // Node.js returns 0 instead of the initial value for some empty arrays.
  return parts.reduce((crc, part) => (part.length === 0 ? crc : crc32(part, crc)), initial);
}

/** Reads the pages of one checkpoint, each into a buffer of its own. */
export class PageReader {
  readonly stored = noStoredPages();
  readonly #fs: FileSystem;
  readonly #pathOf: (name: string) => string;
  /** Neighbouring pages are mostly in one file. */
  #open: { readonly file: PageFile; readonly handle: FileHandle } | undefined;

  constructor(fs: FileSystem, pathOf: (name: string) => string) {
    this.#fs = fs;
    this.#pathOf = pathOf;
  }

  addFile(file: PageFile): void {
    this.stored.files.push(file);
  }

  /** Throws CorruptionError. */
  read(
    fileNumber: number,
    { offset, length, crc }: Omit<PagePlace, 'file'> & { readonly length: number },
    decode: (buffer: ArrayBuffer) => Page,
  ): Page {
    const file = this.stored.files[fileNumber]!;
    const bytes = new Uint8Array(length);
    const isWhole = this.#handleOf(file).read(bytes, offset) === length;
    if (!isWhole || crc32(bytes) !== crc) {
      const what = isWhole ? 'checksum does not match' : 'the file is too short';
      throw new CorruptionError(this.#pathOf(file.name), offset, what);
    }
    const page = decode(bytes.buffer);
    this.stored.places.set(page, { file, offset, crc });
    return page;
  }

  close(): void {
    this.#open?.handle.close();
    this.#open = undefined;
  }

  #handleOf(file: PageFile): FileHandle {
    if (this.#open?.file === file) return this.#open.handle;
    this.close();
    const path = this.#pathOf(file.name);
    try {
      this.#open = { file, handle: this.#fs.open(path, 'read') };
    } catch (error) {
      if (isMissingFile(error)) throw new CorruptionError(path, 0, 'the file is missing');
      throw error;
    }
    return this.#open.handle;
  }
}

/** Reads a part of a file. The result is shorter than `length` only at the end of the file. */
export function readPart(fs: FileSystem, path: string, offset: number, length: number): Uint8Array {
  using handle = fs.open(path, 'read');
  const bytes = new Uint8Array(length);
  return bytes.subarray(0, handle.read(bytes, offset));
}
