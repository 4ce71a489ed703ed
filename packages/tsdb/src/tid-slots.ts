import { grownInt32 } from './memtable/grow.ts';

/** A page is 32 consecutive tids, so that its members are the bits of one integer. */
const PAGE_BITS = 5;
const PAGE_TIDS = 1 << PAGE_BITS;
const IN_PAGE = PAGE_TIDS - 1;

/** The slot of all tids that have none. Its values are the owner's defaults. */
export const NO_SLOT = 0;

/**
 * Gives tables their positions (slots) in arrays. Tids are never reused, so an array indexed by tid
 * would grow with every table that has ever existed. Here a page takes slots only while it has a
 * member, and otherwise eight bytes.
 */
export class TidSlots {
  /** By page: a bit for each member, and the first slot. */
  #members = new Int32Array(2);
  #starts = new Int32Array(2);
  /** The first slots of pages that have lost all members. */
  #freeStarts: number[] = [];
  #end = NO_SLOT + 1;

  /** The length that an array needs to have all slots. */
  get end(): number {
    return this.#end;
  }

  get byteSize(): number {
    return this.#members.byteLength + this.#starts.byteLength;
  }

  /** The slot of a tid, or `NO_SLOT`. */
  of(tid: number): number {
    const page = tid >>> PAGE_BITS;
    const at = tid & IN_PAGE;
    if (page >= this.#members.length || ((this.#members[page]! >> at) & 1) === 0) return NO_SLOT;
    return this.#starts[page]! + at;
  }

  /** Returns a tid's slot, after giving it one if needed. That may have been a removed tid's. */
  add(tid: number): number {
    const page = tid >>> PAGE_BITS;
    const at = tid & IN_PAGE;
    if (page >= this.#members.length || this.#members[page] === 0) this.#addPage(page);
    this.#members[page]! |= 1 << at;
    return this.#starts[page]! + at;
  }

  remove(tid: number): void {
    if (this.of(tid) === NO_SLOT) return;
    const page = tid >>> PAGE_BITS;
    this.#members[page]! &= ~(1 << (tid & IN_PAGE));
    if (this.#members[page] === 0) this.#freeStarts.push(this.#starts[page]!);
  }

  /** Visits the members in ascending order. `visit` may remove them. */
  forEach(visit: (tid: number, slot: number) => void): void {
    for (let page = 0; page < this.#members.length; page++) {
      const start = this.#starts[page]!;
      for (let at = 0, rest = this.#members[page]!; rest !== 0; at++, rest >>>= 1)
        if ((rest & 1) === 1) visit(page * PAGE_TIDS + at, start + at);
    }
  }

  copy(): TidSlots {
    const copy = new TidSlots();
    copy.#members = this.#members.slice();
    copy.#starts = this.#starts.slice();
    copy.#freeStarts = this.#freeStarts.slice();
    copy.#end = this.#end;
    return copy;
  }

  #addPage(page: number): void {
    if (page >= this.#members.length) {
      this.#members = grownInt32(this.#members, page + 1);
      this.#starts = grownInt32(this.#starts, page + 1);
    }
    const start = this.#freeStarts.pop() ?? this.#end;
    this.#starts[page] = start;
    this.#end = Math.max(this.#end, start + PAGE_TIDS);
  }
}
