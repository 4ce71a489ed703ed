import { ImportError, damagedFile } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { ByteStream, type FileBytes } from './byte-stream.ts';
import { FREE_BYTES, checkExpansion } from './expansion.ts';

/** The decompressor takes input in advance. Small pieces keep that from hiding the ratio. */
const PIECE_BYTES = 8192;

/** The content of gzip data. Reading it throws ImportError if the data is damaged or expands too far. */
export function gunzipped(
  stored: ByteStream,
  { gunzip }: FileBytes,
  options: ImportOptions,
): ByteStream {
  if (gunzip === undefined)
    throw new ImportError('the file is compressed with gzip; unpack it first');
  let storedBytes = 0;
  let expandedBytes = 0;

  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (let chunk = await stored.next(); chunk !== undefined; chunk = await stored.next()) {
      for (let at = 0; at < chunk.length; at += PIECE_BYTES) {
        const piece = chunk.subarray(at, at + PIECE_BYTES);
        storedBytes += piece.length;
        yield piece;
      }
    }
  }

  async function* checked(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    // The beginning is held back, so that most bad files are refused before a row is written.
    const held: Uint8Array[] = [];
    try {
      for await (const chunk of chunks) {
        expandedBytes += chunk.length;
        checkExpansion(expandedBytes, storedBytes, options);
        held.push(chunk);
        if (expandedBytes > FREE_BYTES) yield* held.splice(0);
      }
      yield* held;
    } catch (error) {
      throw damagedFile('gzip file', error);
    } finally {
      await stored.close();
    }
  }

  return new ByteStream(
    checked(gunzip(pieces())),
    (length) => (length * storedBytes) / Math.max(1, expandedBytes),
  );
}
