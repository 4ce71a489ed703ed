/** A page is 32 consecutive tids, so that its members are the bits of one integer. */
const PAGE_BITS = 5;
const PAGE_TIDS = 1 << PAGE_BITS;
const IN_PAGE = PAGE_TIDS - 1;

/** The slot of all tids that have none. Its values are the owner's defaults. */
export const NO_SLOT = 0;

/**
 * Gives tables their positions (slots) in arrays. Tids are never reused, so an array indexed by tid
 * would grow with every table that has ever existed. Here a page takes slots only while it has a
 * member. An empty one takes eight bytes, or nothing once all pages before it are empty too.
 */
export class TidSlots {
  /** The page that `#members` and `#starts` begin with. */
  #firstPage = 0;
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
    const page = (tid >>> PAGE_BITS) - this.#firstPage;
    const at = tid & IN_PAGE;
    if (page < 0 || page >= this.#members.length) return NO_SLOT;
    return ((this.#members[page]! >> at) & 1) === 0 ? NO_SLOT : this.#starts[page]! + at;
  }

  /** Returns a tid's slot, after giving it one if needed. That may have been a removed tid's. */
  add(tid: number): number {
    const number = tid >>> PAGE_BITS;
    if (number < this.#firstPage || number >= this.#firstPage + this.#members.length)
      this.#cover(number);
    const page = number - this.#firstPage;
    const at = tid & IN_PAGE;
    if (this.#members[page] === 0) this.#addPage(page);
    this.#members[page]! |= 1 << at;
    return this.#starts[page]! + at;
  }

  remove(tid: number): void {
    if (this.of(tid) === NO_SLOT) return;
    const page = (tid >>> PAGE_BITS) - this.#firstPage;
    this.#members[page]! &= ~(1 << (tid & IN_PAGE));
    if (this.#members[page] === 0) this.#freeStarts.push(this.#starts[page]!);
  }

  /** Visits the members in ascending order. `visit` may remove them. */
  forEach(visit: (tid: number, slot: number) => void): void {
    for (let page = 0; page < this.#members.length; page++) {
      const start = this.#starts[page]!;
      for (let at = 0, rest = this.#members[page]!; rest !== 0; at++, rest >>>= 1)
        if ((rest & 1) === 1) visit((this.#firstPage + page) * PAGE_TIDS + at, start + at);
    }
  }

  copy(): TidSlots {
    const copy = new TidSlots();
    copy.#firstPage = this.#firstPage;
    copy.#members = this.#members.slice();
    copy.#starts = this.#starts.slice();
    copy.#freeStarts = this.#freeStarts.slice();
    copy.#end = this.#end;
    return copy;
  }

  /**
   * Reallocates `#members` and `#starts` to cover the pages in use and the page `number`. They get
   * twice the needed length, with the spare room on the side where `number` lies.
   */
  #cover(number: number): void {
    const from = Math.max(0, this.#members.findIndex(isUsed));
    const to = this.#members.findLastIndex(isUsed) + 1;
    const members = this.#members.subarray(from, to);
    const starts = this.#starts.subarray(from, to);
    const firstUsed = members.length === 0 ? number : this.#firstPage + from;
    const low = Math.min(number, firstUsed);
    const pages = Math.max(number + 1, firstUsed + members.length) - low;
    this.#firstPage = number < firstUsed ? Math.max(0, low - pages) : low;
    this.#members = new Int32Array(2 * pages);
    this.#starts = new Int32Array(2 * pages);
    this.#members.set(members, firstUsed - this.#firstPage);
    this.#starts.set(starts, firstUsed - this.#firstPage);
  }

  #addPage(page: number): void {
    const start = this.#freeStarts.pop() ?? this.#end;
    this.#starts[page] = start;
    this.#end = Math.max(this.#end, start + PAGE_TIDS);
  }
}

function isUsed(members: number): boolean {
  return members !== 0;
}
