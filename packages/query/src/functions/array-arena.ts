/**
 * Reuses the large arrays of finished aggregates. A fresh array costs a page fault for every 4 KiB,
 * and V8 collects its whole heap after every few of them. Together that is a third of the time of a
 * query with many groups.
 *
 * Spare arrays are held weakly. They are garbage that may be used again until it is collected, so
 * they need no limit and no account of their own.
 */

/**
 * Smaller arrays are not worth reusing: they are collected young, and come from memory that the
 * allocator has kept.
 */
export const MIN_REUSED_BYTES = 64 * 1024;
/** The most spare buffers of one size. */
const MAX_SPARES = 32;

/** By size in bytes. */
const spares = new Map<number, WeakRef<ArrayBuffer>[]>();
/** The buffers of the arena whose `record` is running, if any. */
let recorded: WeakRef<ArrayBuffer>[] | undefined;

/** The arrays of one aggregate's slots, which all end with it. */
export class ArrayArena {
  readonly #buffers: WeakRef<ArrayBuffer>[] = [];

  /** Takes over the large arrays that `work` allocates. None of them may be needed after `release`. */
  record<Result>(work: () => Result): Result {
    const outer = recorded;
    recorded = this.#buffers;
    try {
      return work();
    } finally {
      recorded = outer;
    }
  }

  /** Offers the arrays for reuse. It need not be called, since they are otherwise just collected. */
  release(): void {
    for (const reference of this.#buffers.splice(0)) {
      const bytes = reference.deref()?.byteLength;
      if (bytes === undefined) continue;
      const list = spares.get(bytes) ?? [];
      spares.set(bytes, list);
      // The oldest are the likeliest to have been collected.
      if (list.push(reference) > MAX_SPARES) list.shift();
    }
  }
}

/** A buffer of zeros. Its size should be one of few, such as the powers of two. */
export function largeBuffer(bytes: number): ArrayBuffer {
  if (recorded === undefined) return new ArrayBuffer(bytes);
  const buffer = takeSpare(bytes) ?? new ArrayBuffer(bytes);
  recorded.push(new WeakRef(buffer));
  return buffer;
}

function takeSpare(bytes: number): ArrayBuffer | undefined {
  const list = spares.get(bytes) ?? [];
  while (list.length > 0) {
    const buffer = list.pop()!.deref();
    // Skip a buffer that has been collected, or that its last owner has freed.
    if (buffer?.byteLength !== bytes) continue;
    new Uint8Array(buffer).fill(0);
    return buffer;
  }
  spares.delete(bytes);
  return undefined;
}
