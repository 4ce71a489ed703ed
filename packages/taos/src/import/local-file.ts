import { createReadStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { brotliDecompressSync, createGunzip } from 'node:zlib';
import { ImportError, type FileBytes } from '@tdnode/importer';

/** As in a stream from a file. */
const CHUNK_BYTES = 1 << 16;

/** A file or a pipe, as the importer reads it. Throws the system's error. */
export async function localFile(path: string): Promise<FileBytes> {
  const stats = await stat(path);
  const { size } = stats;
  let passes = 0;
  return {
    open() {
      if (passes++ > 0 && !stats.isFile())
        throw new ImportError(
          'a pipe cannot be read twice, as guessing types requires; create the table first',
        );
      return createReadStream(path);
    },
    ranges: stats.isFile()
      ? { size, read: (from, to) => readRange(path, from, Math.min(to, size)) }
      : undefined,
    gunzip,
    pageCodecs: { BROTLI: brotliPage },
  };
}

async function readRange(path: string, from: number, to: number): Promise<ArrayBuffer> {
  const bytes = new Uint8Array(Math.max(0, to - from));
  await using file = await open(path);
  for (let done = 0; done < bytes.length;) {
    const { bytesRead } = await file.read(bytes, done, bytes.length - done, from + done);
    if (bytesRead === 0) throw new ImportError('the file was shortened while it was read');
    done += bytesRead;
  }
  return bytes.buffer;
}

/** Decompresses with back-pressure, so that a large file is not read far ahead of the import. */
function gunzip(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const output = createGunzip({ chunkSize: CHUNK_BYTES });
  const input = Readable.from(chunks, { highWaterMark: 1 });
  return input.on('error', (error) => output.destroy(error)).pipe(output);
}

/**
 * Stops at the `size` in the page's header, which the importer has checked against its limits. The
 * decoder in JavaScript would go on, and then return zeros.
 */
function brotliPage(input: Uint8Array, size: number): Uint8Array {
  try {
    return brotliDecompressSync(input, { maxOutputLength: Math.max(1, size) });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new Error('a page is longer than its header says', { cause: error });
  }
}
