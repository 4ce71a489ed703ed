import type { Random } from '@tdnode/common';

/** The unit in which unsynced data is kept or lost. */
const PAGE_BYTES = 4096;

/** The bytes from `from` up to, but not including, `to`. */
interface Range {
  from: number;
  to: number;
}

/** The two ways in which a background sync can end. */
export interface RunningSync {
  /** Makes the bytes as of its start durable, unless a later sync has ended first. */
  succeed(): void;
  /** Like `Inode.failSync`, for the bytes that it was to write. */
  fail(): void;
}

/**
 * The content of one `MemoryFileSystem` file, both as programs see it and as it is on the simulated
 * disk.
 *
 * Invariant: outside [dirtyFrom, dirtyTo) and the abandoned ranges, the two are equal up to the
 * shorter size.
 */
export class Inode {
  #bytes = new Uint8Array(256);
  #size = 0;
  /** May be longer than `#durableSize`. */
  #durable = new Uint8Array(0);
  #durableSize = 0;
  #dirtyFrom = Infinity;
  #dirtyTo = 0;
  /** For each sync in progress, oldest first, the range modified since it began. */
  #syncing: Range[] = [];
  /** The ranges whose sync has failed, and that have not been modified since. */
  #abandoned: Range[] = [];

  /** Creates an inode whose bytes are all durable. */
  static durable(bytes: Uint8Array): Inode {
    const inode = new Inode();
    inode.replace(bytes);
    return inode;
  }

  /** A view of the bytes that a program reads. */
  visible(): Uint8Array {
    return this.#bytes.subarray(0, this.#size);
  }

  /** A view of the bytes as of the last sync. */
  onDisk(): Uint8Array {
    return this.#durable.subarray(0, this.#durableSize);
  }

  /** The bytes that the disk has once the system has written all that it still means to write. */
  writtenBack(): Uint8Array<ArrayBuffer> {
    return this.#withoutAbandoned(this.visible().slice());
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    if (end > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(end, this.#bytes.length * 2));
      grown.set(this.visible());
      this.#bytes = grown;
    }
    this.#bytes.set(bytes, position);
    this.#touch(Math.min(position, this.#size), end);
    this.#size = Math.max(this.#size, end);
  }

  truncate(size: number): void {
    if (size > this.#size) {
      this.write(new Uint8Array(size - this.#size), this.#size);
      return;
    }
    this.#bytes.fill(0, size, this.#size);
    this.#touch(size, this.#size);
    this.#size = size;
  }

  sync(): void {
    if (this.#abandoned.length > 0) {
      this.#durable = this.writtenBack();
    } else if (this.#size > this.#durable.length) {
      this.#durable = new Uint8Array(this.#bytes);
    } else if (this.#dirtyFrom < this.#dirtyTo) {
      const changed = this.#bytes.subarray(this.#dirtyFrom, Math.min(this.#dirtyTo, this.#size));
      this.#durable.set(changed, this.#dirtyFrom);
    }
    this.#durableSize = this.#size;
    this.#dirtyFrom = Infinity;
    this.#dirtyTo = 0;
    this.#syncing = [];
  }

  /**
   * Does what Linux does when a sync fails: it marks the unsynced bytes as written. They stay
   * readable, and later syncs succeed, but they reach the disk only if they are written again.
   * Linux tracks whole pages. Tracking bytes is stricter, and lets small files show the effect.
   */
  failSync(): void {
    this.#abandon([{ from: this.#dirtyFrom, to: this.#dirtyTo }]);
  }

  /** Starts a background sync. */
  beginSync(): RunningSync {
    const bytes = this.visible().slice();
    const dirty = { from: this.#dirtyFrom, to: this.#dirtyTo };
    const since = { from: Infinity, to: 0 };
    this.#syncing.push(since);
    return {
      succeed: () => {
        const index = this.#syncing.indexOf(since);
        if (index < 0) return;
        this.#syncing.splice(0, index + 1);
        this.#durable = this.#withoutAbandoned(bytes);
        this.#durableSize = bytes.length;
        this.#dirtyFrom = since.from;
        this.#dirtyTo = since.to;
      },
      fail: () => {
        const index = this.#syncing.indexOf(since);
        if (index < 0) return;
        this.#syncing.splice(index, 1);
        this.#abandon(without(dirty, since));
      },
    };
  }

  /** Replaces the content, including the durable copy. */
  replace(bytes: Uint8Array): void {
    this.#bytes = new Uint8Array(bytes);
    this.#size = bytes.length;
    this.#durable = new Uint8Array(bytes);
    this.#durableSize = bytes.length;
    this.#dirtyFrom = Infinity;
    this.#dirtyTo = 0;
    this.#syncing = [];
    this.#abandoned = [];
  }

  /**
   * Returns a possible content after a power failure: each unsynced page is old, new or torn, and
   * the size is anywhere between the old and the new.
   */
  torn(random: Random): Uint8Array {
    const now = this.writtenBack();
    const before = this.onDisk();
    const size = tornSize(before.length, now.length, random);
    const result = new Uint8Array(size);
    result.set(before.subarray(0, size));
    const from = Math.floor(Math.min(this.#dirtyFrom, size) / PAGE_BYTES) * PAGE_BYTES;
    for (let page = from; page < Math.min(this.#dirtyTo, size); page += PAGE_BYTES) {
      const roll = random.next();
      if (roll < 0.4) continue;
      const whole = Math.min(PAGE_BYTES, size - page);
      const kept = roll < 0.8 ? whole : Math.floor(random.next() * whole);
      result.set(now.subarray(page, page + kept), page);
    }
    return result;
  }

  #abandon(ranges: readonly Range[]): void {
    this.#abandoned.push(...ranges.filter(({ from, to }) => from < to));
  }

  /** Overwrites the abandoned ranges of `bytes` with what the disk has there, or with zeros. */
  #withoutAbandoned(bytes: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
    for (const { from, to } of this.#abandoned) {
      const part = bytes.subarray(from, to).fill(0);
      part.set(this.onDisk().subarray(from, from + part.length));
    }
    return bytes;
  }

  #touch(from: number, to: number): void {
    if (this.#abandoned.length > 0)
      this.#abandoned = this.#abandoned.flatMap((range) => without(range, { from, to }));
    this.#dirtyFrom = Math.min(this.#dirtyFrom, from);
    this.#dirtyTo = Math.max(this.#dirtyTo, to);
    for (const since of this.#syncing) {
      since.from = Math.min(since.from, from);
      since.to = Math.max(since.to, to);
    }
  }
}

/** The parts of `range` that lie outside `other`. */
function without(range: Range, other: Range): Range[] {
  if (other.from >= other.to) return [range];
  const before = { from: range.from, to: Math.min(range.to, other.from) };
  const after = { from: Math.max(range.from, other.to), to: range.to };
  return [before, after].filter(({ from, to }) => from < to);
}

function tornSize(before: number, now: number, random: Random): number {
  const roll = random.next();
  if (roll < 0.4) return now;
  if (roll < 0.6) return before;
  return Math.min(before, now) + Math.floor(random.next() * (Math.abs(now - before) + 1));
}
