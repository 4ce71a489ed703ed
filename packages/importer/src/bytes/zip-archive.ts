import type { ByteRanges } from '@tdnode/parquet';
import type { FileEntry } from '@zip.js/zip.js';
import { ImportError, damagedFile, shown } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { ByteStream } from './byte-stream.ts';
import { checkExpansion } from './expansion.ts';

const FORMAT = 'ZIP archive or Excel workbook';
const MAX_ENTRIES = 10_000;

/** The files of a ZIP archive, read with zip.js. Names ignore case, as those of a workbook's parts do. */
export class ZipArchive {
  readonly #entries: ReadonlyMap<string, FileEntry>;
  readonly #size: number;

  private constructor(entries: ReadonlyMap<string, FileEntry>, size: number) {
    this.#entries = entries;
    this.#size = size;
  }

  /** Reads the directory. Throws ImportError. */
  static async open(file: ByteRanges, options: ImportOptions): Promise<ZipArchive> {
    // This entry point has no WebAssembly and no workers.
    const { Reader, ZipReader } = await import('@zip.js/zip.js/lib/zip-core-custom.js');
    const source = new Reader(file);
    source.size = file.size;
    source.readUint8Array = async (from, length) =>
      new Uint8Array(await file.read(from, from + length));
    const reader = new ZipReader(source, {
      useWebWorkers: false,
      checkCrc32: true,
    });
    const entries = new Map<string, FileEntry>();
    let expandedBytes = 0;
    try {
      for await (const entry of reader.getEntriesGenerator()) {
        // macOS adds a folder with the attributes of each file.
        if (entry.directory || entry.filename.startsWith('__MACOSX/')) continue;
        const name = entry.filename.replaceAll('\\', '/').toLowerCase();
        if (entry.encrypted) throw new ImportError('the archive has a password; unpack it first');
        if (entries.has(name)) throw new ImportError(`the archive has ${shown(name)} twice`);
        if (entries.size === MAX_ENTRIES)
          throw new ImportError(`the archive has more than ${MAX_ENTRIES} files`);
        // The library stops at the stated size, so that size can be trusted.
        expandedBytes += entry.uncompressedSize;
        checkExpansion(expandedBytes, file.size, options);
        entries.set(name, entry);
      }
    } catch (error) {
      throw damagedFile(FORMAT, error);
    }
    return new ZipArchive(entries, file.size);
  }

  /** In lower case. */
  get names(): string[] {
    return [...this.#entries.keys()];
  }

  /** The size of a file's content. */
  sizeOf(name: string): number {
    return this.#entry(name).uncompressedSize;
  }

  /** The content of a file. Its checksum is verified at its end. */
  read(name: string): ByteStream {
    const entry = this.#entry(name);
    const scale = this.#size / Math.max(1, entry.uncompressedSize);
    return new ByteStream(contentOf(entry), (length) => length * scale);
  }

  #entry(name: string): FileEntry {
    const entry = this.#entries.get(name.toLowerCase());
    if (entry === undefined) throw damagedFile(FORMAT, `it lacks ${shown(name)}`);
    return entry;
  }
}

async function* contentOf(entry: FileEntry): AsyncGenerator<Uint8Array> {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const reader = readable.getReader();
  // The stream is ended here, so that every failure reaches its reader, also one at the end.
  const writing = entry.getData(writable, { preventClose: true }).then(
    () => writable.close(),
    (error: unknown) => writable.abort(error),
  );
  // If this fails, the reader has the same error, or has left.
  const ended = Promise.allSettled([writing]);
  try {
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read())
      yield chunk.value;
  } catch (error) {
    throw damagedFile(FORMAT, error);
  } finally {
    await Promise.allSettled([reader.cancel(), ended]);
  }
}
