import { BufferViews } from './buffer-views.ts';

/**
 * The size of a memtable's first slab. Each later slab doubles the memtable's memory, up to
 * `FULL_SLAB_BYTES` at a time, so that a quiet vnode takes little.
 */
const MIN_SLAB_BYTES = 4 * 1024;
/** Only slabs of this size are reused. */
const FULL_SLAB_BYTES = 1024 * 1024;
/** A larger request gets a buffer of its own, which bounds the unused end of a slab. */
const MAX_SHARED_BYTES = FULL_SLAB_BYTES / 4;

/**
 * The full slabs of this thread's flushed memtables. The references are weak, so they need no limit:
 * the slabs that no write has taken are freed whenever the thread collects its garbage.
 */
let spares: WeakRef<BufferViews>[] = [];

/** The memory for one memtable's rows, in a few large buffers. New memory is not zeroed. */
export class Slabs {
  /** The buffer of the last allocation. */
  latest = new BufferViews(new ArrayBuffer(0));
  /** The size of all buffers. */
  byteSize = 0;
  #open = this.latest;
  #usedBytes = 0;
  #full: BufferViews[] = [];

  /** Takes `bytes`, a multiple of 8, and returns their offset in `latest`. */
  allocate(bytes: number): number {
    if (bytes > MAX_SHARED_BYTES) {
      this.latest = new BufferViews(new ArrayBuffer(bytes));
      this.byteSize += bytes;
      return 0;
    }
    if (this.#usedBytes + bytes > this.#open.byteLength) this.#openSlab(bytes);
    const at = this.#usedBytes;
    this.#usedBytes += bytes;
    this.latest = this.#open;
    return at;
  }

  /** Hands the memory over to other memtables. Nothing may read it afterwards. */
  recycle(): void {
    spares = spares.filter((spare) => spare.deref() !== undefined);
    for (const slab of this.#full) spares.push(new WeakRef(slab));
    this.#full = [];
  }

  #openSlab(neededBytes: number): void {
    const bytes = Math.max(neededBytes, this.byteSize, MIN_SLAB_BYTES);
    if (bytes < FULL_SLAB_BYTES) this.#open = new BufferViews(new ArrayBuffer(bytes));
    else {
      this.#open = takeSpare() ?? new BufferViews(new ArrayBuffer(FULL_SLAB_BYTES));
      this.#full.push(this.#open);
    }
    this.byteSize += this.#open.byteLength;
    this.#usedBytes = 0;
  }
}

function takeSpare(): BufferViews | undefined {
  while (spares.length > 0) {
    const slab = spares.pop()!.deref();
    if (slab !== undefined) return slab;
  }
  return undefined;
}
