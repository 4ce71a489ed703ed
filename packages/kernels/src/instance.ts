/**
 * This thread's instance of `kernels.wat`, and the layout of its memory. The memory never grows,
 * since that would detach every view of it. Pages that were never touched are not resident.
 */
import { WASM_BASE64 } from '../build/wasm.js';
import { isAddressSpaceLimited } from './address-limit.ts';
import { CHUNK_VALUES, MINI_BLOCK } from './chunk.ts';
import { STAGING_BYTES, stagingAt, type QueryKernels, type Staging } from './staging.ts';

const PAGE_BYTES = 65_536;
/** Follows each area, because kernels read and write whole 128-bit vectors. */
const SLACK_BYTES = 64;
/** The size of each area for dictionaries of strings: 4,096 values of 64 bytes. */
const DICTIONARY_BYTES = 256 * 1024;
/**
 * `MESSAGE_BYTES` is the longest message whose checksum a kernel computes. `TAIL_BYTES` is the size
 * of the area that the message is folded into (`checksum.ts`), and of the zeros that precede the
 * message.
 */
const MESSAGE_BYTES = 128 * 1024;
const TAIL_BYTES = 320;
/** The vectors that `borrowVector` can lend at a time: 4 MiB. */
const LENT_VECTORS = 128;
/** `borrowSpareVector`, which expressions use, leaves this many vectors free for the decoders. */
const RESERVED_VECTORS = 16;

/** The exports of `kernels.wat`, which describes them. */
interface Kernels extends QueryKernels {
  unpack(packed: number, widths: number, out: number, end: number): void;
  addUp(at: number, end: number, start: number, zigzag: number): void;
  toIntegers(at: number, end: number, out: number, origin: number): void;
  toDoubles(at: number, end: number, out: number, origin: number, by: number): void;
  toFloats(at: number, end: number, out: number, origin: number, by: number): void;
  testRange(at: number, end: number, bits: number, least: number, span: number): void;
  sumIntegers(at: number, end: number): number;
  joinPrefixes(ends: number, end: number, prefixes: number, suffixes: number, out: number): void;
  copyStrings(
    ends: number,
    end: number,
    starts: number,
    text: number,
    out: number,
    at: number,
  ): void;
  foldMessage(at: number, tail: number, end: number, out: number): void;
  sum(at: number, end: number): number;
  extreme(at: number, end: number, sign: number): number;
  reduceRanges(
    data: number,
    from: number,
    end: number,
    to: number,
    out: number,
    sign: number,
  ): void;
  deviations(at: number, end: number, out: number, base: number): void;
}

/** Missing under `node --jitless`. The types of Node.js do not declare it. */
declare const WebAssembly:
  | {
      validate(bytes: Uint8Array): boolean;
      Memory: new (pages: { initial: number; maximum: number }) => { readonly buffer: ArrayBuffer };
      Module: new (bytes: Uint8Array) => object;
      Instance: new (module: object, imports: object) => { readonly exports: Kernels };
    }
  | undefined;

/** The kernels with their working areas. The address of an area is its `byteOffset`. */
export interface Instance {
  readonly kernels: Kernels;
  readonly buffer: ArrayBuffer;
  readonly widths: Uint8Array;
  readonly packed: Int32Array;
  readonly integers: Int32Array;
  readonly bits: Int32Array;
  /** The bytes that the kernels for dictionaries read, and those that they write. */
  readonly dictionaryIn: Uint8Array;
  readonly dictionaryOut: Uint8Array;
  /** The bytes whose checksum is computed, which follow zeros, and what they are folded into. */
  readonly message: Uint8Array;
  readonly messageTail: Uint8Array;
  /** The row numbers of ranges. */
  readonly from: Int32Array;
  readonly to: Int32Array;
  readonly results: Float64Array;
  readonly freeVectors: Float64Array[];
  readonly staging: Staging;
}

/** Null where the kernels cannot run. */
let instance: Instance | null | undefined;

/**
 * Starts the instance at the first call. Returns undefined on a processor without vector
 * instructions, such as a virtual one without SSE4.1, and in a process whose address space is
 * limited.
 */
export function ownInstance(): Instance | undefined {
  if (instance === undefined) instance = instantiate();
  return instance ?? undefined;
}

/**
 * The instance, if a scan has started it. Expressions and filters never start it, so that threads
 * without storage do not reserve address space for its memory.
 */
export function runningInstance(): Instance | undefined {
  return instance ?? undefined;
}

/** The instance, if this array is a view of its memory. */
export function instanceHolding(data: Float64Array): Instance | undefined {
  return data.buffer === instance?.buffer ? instance : undefined;
}

/**
 * Lends `CHUNK_VALUES` doubles, of any content, that kernels can use without a copy. Returns
 * undefined if there are none left.
 */
export function borrowVector(): Float64Array | undefined {
  return ownInstance()?.freeVectors.pop();
}

/** Like `borrowVector`, but lends nothing unless the instance is running and has many vectors left. */
export function borrowSpareVector(): Float64Array | undefined {
  const free = instance?.freeVectors;
  return free !== undefined && free.length > RESERVED_VECTORS ? free.pop() : undefined;
}

/** Takes back the result of `borrowVector`, which must not be used afterwards. */
export function returnVector(vector: Float64Array): void {
  instance?.freeVectors.push(vector);
}

function instantiate(): Instance | null {
  // V8 reserves up to 10 GiB of addresses around each thread's memory. Even if they are free now,
  // a later thread or heap may need them, and V8 ends the process when it finds none.
  if (isAddressSpaceLimited()) return null;
  const bytes = Buffer.from(WASM_BASE64, 'base64');
  if (typeof WebAssembly === 'undefined' || !WebAssembly.validate(bytes)) return null;
  let end = 0;
  const reserve = (size: number): number => {
    const at = end;
    end += size + SLACK_BYTES;
    return at;
  };
  const [packed, integers, from, to] = [0, 1, 2, 3].map(() => reserve(4 * CHUNK_VALUES));
  const bits = reserve(CHUNK_VALUES / 8);
  // `joinPrefixes` loads, and then ignores, up to a string's length of bytes before its input.
  const dictionaryOut = reserve(DICTIONARY_BYTES);
  const dictionaryIn = reserve(DICTIONARY_BYTES);
  const message = reserve(TAIL_BYTES + MESSAGE_BYTES) + TAIL_BYTES;
  const messageTail = reserve(TAIL_BYTES);
  const results = reserve(8 * CHUNK_VALUES);
  const staging = reserve(STAGING_BYTES);
  const vectors = Array.from({ length: LENT_VECTORS }, () => reserve(8 * CHUNK_VALUES));
  const widths = reserve(CHUNK_VALUES / MINI_BLOCK);
  const pages = Math.ceil(end / PAGE_BYTES);
  let memory;
  try {
    memory = new WebAssembly.Memory({ initial: pages, maximum: pages });
  } catch (error) {
    // The address space may be exhausted although the system reports no limit.
    if (error instanceof RangeError) return null;
    throw error;
  }
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes), { host: { memory } });
  const { buffer } = memory;
  return {
    kernels: exports,
    buffer,
    widths: new Uint8Array(buffer, widths, CHUNK_VALUES / MINI_BLOCK),
    packed: new Int32Array(buffer, packed, CHUNK_VALUES),
    integers: new Int32Array(buffer, integers, CHUNK_VALUES),
    bits: new Int32Array(buffer, bits, CHUNK_VALUES / 32),
    dictionaryIn: new Uint8Array(buffer, dictionaryIn, DICTIONARY_BYTES),
    dictionaryOut: new Uint8Array(buffer, dictionaryOut, DICTIONARY_BYTES),
    message: new Uint8Array(buffer, message, MESSAGE_BYTES),
    messageTail: new Uint8Array(buffer, messageTail, TAIL_BYTES),
    from: new Int32Array(buffer, from, CHUNK_VALUES),
    to: new Int32Array(buffer, to, CHUNK_VALUES),
    results: new Float64Array(buffer, results, CHUNK_VALUES),
    freeVectors: vectors.map((at) => new Float64Array(buffer, at, CHUNK_VALUES)),
    staging: stagingAt(buffer, staging),
  };
}
