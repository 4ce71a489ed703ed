/** Deflates and inflates everything after the header of an encoded column (`column-format.ts`). */
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib';
import { AlignedBytes } from './aligned-bytes.ts';
import { COLUMN_HEADER, FLAG_DEFLATED, UnknownEncoding } from './column-format.ts';

/** zlib's level: 1 to 3 differ by a few percent in size, and 1 is twice as fast. */
const DEFLATE_LEVEL = 1;
/** The maximum ratio of deflated to encoded size at which deflating is worthwhile. */
const WORTH_DEFLATING = 0.9;
const TRIAL_BYTES = 2048;
/** The inflated and the deflated size, before the stream. */
const SIZES_BYTES = 8;
/** No deflate stream grows by more than this factor. */
const MAX_INFLATION = 1032;

/** Deflates the column that begins at `start` and ends the buffer, if that saves 10%. */
export function deflateIfSmaller(out: AlignedBytes, start: number): void {
  const from = start + COLUMN_HEADER;
  const size = out.size - from;
  const body = out.bytes.subarray(from, out.size);
  if (size > 2 * TRIAL_BYTES && !isPromising(body)) return;
  const deflated = deflateRawSync(body, { level: DEFLATE_LEVEL });
  if (deflated.length + SIZES_BYTES > WORTH_DEFLATING * size) return;
  out.words[from >> 2] = size;
  out.words[(from >> 2) + 1] = deflated.length;
  out.bytes.set(deflated, from + SIZES_BYTES);
  out.size = from + SIZES_BYTES + deflated.length;
  out.align();
  out.bytes[start + 1]! |= FLAG_DEFLATED;
}

/**
 * Deflates a sample from each end of a body, to skip incompressible data cheaply. One sample would
 * not do, because the ends hold different things: text comes after its lengths or codes, and the
 * high words of numbers after the low ones.
 */
function isPromising(body: Uint8Array): boolean {
  return shrinks(body.subarray(-TRIAL_BYTES)) || shrinks(body.subarray(0, TRIAL_BYTES));
}

function shrinks(trial: Uint8Array): boolean {
  return deflateRawSync(trial, { level: DEFLATE_LEVEL }).length <= WORTH_DEFLATING * trial.length;
}

/** Whether the column at `at` is deflated. */
export function isDeflated(source: AlignedBytes, at: number): boolean {
  return (source.bytes[at + 1]! & FLAG_DEFLATED) !== 0;
}

/** Decompresses a deflated column, header included, into a new buffer. */
export function inflate(source: AlignedBytes, at: number): AlignedBytes {
  const from = at + COLUMN_HEADER;
  const size = source.words[from >> 2]!;
  const streamAt = from + SIZES_BYTES;
  const stream = source.bytes.subarray(streamAt, streamAt + source.words[(from >> 2) + 1]!);
  if (!(size > 0 && size <= MAX_INFLATION * stream.length)) throw badStream();
  const body = inflateStream(stream, size);
  if (body.length !== size) throw badStream();
  const whole = new AlignedBytes(COLUMN_HEADER + size);
  whole.bytes.set(source.bytes.subarray(at, from));
  whole.bytes[1]! &= ~FLAG_DEFLATED;
  whole.bytes.set(body, COLUMN_HEADER);
  whole.size = COLUMN_HEADER + size;
  return whole;
}

function inflateStream(stream: Uint8Array, size: number): Uint8Array {
  // With a byte to spare, zlib needs only one output buffer, and does not copy it.
  const chunkSize = Math.max(constants.Z_MIN_CHUNK, size + 1);
  try {
    return inflateRawSync(stream, { chunkSize, maxOutputLength: size });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'Z_DATA_ERROR' || code === 'Z_BUF_ERROR' || code === 'ERR_BUFFER_TOO_LARGE')
      throw badStream();
    throw error;
  }
}

function badStream(): UnknownEncoding {
  return new UnknownEncoding('a deflate stream that is invalid, or not of its stated size');
}
