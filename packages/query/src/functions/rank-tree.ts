/**
 * A histogram of very many numbers in little memory, with a bound on the error of every rank.
 *
 * A double's 64 bits, most significant first, are a path in a radix tree: the sign and exponent
 * choose the root page, the next 12 bits its cell, and five groups of 8 bits the cells of lower
 * pages. A number is counted in the topmost cell of its path that has fewer than `limit` numbers;
 * later ones go one level down. The first value that overflows a cell is stored and counted
 * exactly, so columns with few distinct values never go deep.
 *
 * Invariant: no cell above the last level counts more than `limit`, which is 1/800 of all numbers
 * but at least 64. Positions within a cell are unknown, so the six cells of a path make a rank
 * wrong by at most 6/800 = 0.75 %. The order of the input matters only within that bound, and
 * merging trees preserves it.
 *
 * Assumes a little-endian host: doubles are read as two 32-bit words, low word first.
 */

import { grown } from './aggregator.ts';

/** The overflow of a full cell: one exactly counted value, and the page below it. */
interface Node {
  value: number;
  count: number;
  page: Page | undefined;
}

interface Page {
  readonly counts: Float64Array;
  readonly nodes: (Node | undefined)[];
}

/**
 * A range of values and the count of numbers in it. `low` equals `high` if the value is known
 * exactly.
 */
export interface Stretch {
  readonly low: number;
  readonly high: number;
  readonly count: number;
  /**
   * The stretch's path: a number in it, and how many levels of its bits are significant (6 means
   * all).
   */
  readonly key: number;
  readonly level: number;
}

const CELLS = [4096, 256, 256, 256, 256, 256] as const;
const LEVELS = CELLS.length;
const PARTS = 800;
const LIMIT_MIN = 64;
const ROOTS = 4096;

const word = new Uint32Array(2);
const number = new Float64Array(word.buffer);

export class RankTree {
  /** The offset of each root page in `#cells`; -1 if it is not allocated. */
  readonly #offsets = new Int32Array(ROOTS).fill(-1);
  /** The cells of all root pages, concatenated, and the overflow id of each cell (0 for none). */
  #cells: Float64Array = new Float64Array(0);
  #overflowIds: Int32Array = new Int32Array(0);
  /**
   * The overflow of full root cells, by id: the exactly counted value, its count, and the page
   * below.
   */
  #values: Float64Array = new Float64Array([NaN]);
  #counts: Float64Array = new Float64Array(1);
  readonly #lower: (Page | undefined)[] = [undefined];
  #total = 0;
  #limit = LIMIT_MIN;
  heldBytes = ROOTS * 4;

  get total(): number {
    return this.#total;
  }

  /**
   * Counts the numbers of `data[from, to)`, skipping NaN. `isDense` promises that there is no NaN.
   */
  add(data: Float64Array, from: number, to: number, isDense: boolean): void {
    if (isDense) {
      this.#addRun(data, from, to);
      return;
    }
    let at = from;
    while (at < to) {
      while (at < to && data[at] !== data[at]) at++;
      const start = at;
      while (at < to && data[at] === data[at]) at++;
      if (at > start) this.#addRun(data, start, at);
    }
  }

  #addRun(data: Float64Array, from: number, to: number): void {
    this.#grow(to - from);
    const words = new Uint32Array(data.buffer, data.byteOffset, data.length * 2);
    const offsets = this.#offsets;
    const limit = this.#limit;
    let cells = this.#cells;
    let below = this.#overflowIds;
    let values = this.#values;
    let counts = this.#counts;
    for (let i = from; i < to; i++) {
      const high = words[2 * i + 1]!;
      let offset = offsets[high >>> 20]!;
      if (offset < 0) {
        offset = this.#rootPage(high >>> 20);
        cells = this.#cells;
        below = this.#overflowIds;
      }
      const cell = offset + ((high >>> 8) & 4095);
      const count = cells[cell]!;
      if (count < limit) {
        cells[cell] = count + 1;
        continue;
      }
      const value = data[i]!;
      const id = below[cell]!;
      if (values[id] === value) counts[id]!++;
      else if (id > 0) this.#addToPage((this.#lower[id] ??= this.#page(1)), value, 1);
      else {
        const added = this.#newOverflow(cell, value);
        values = this.#values;
        counts = this.#counts;
        counts[added] = 1;
      }
    }
  }

  /** Merges a stretch of another tree. */
  addStretch({ key, level, count }: Stretch): void {
    this.#grow(count);
    number[0] = key;
    const top = word[1]! >>> 20;
    const offset = this.#offsets[top]! < 0 ? this.#rootPage(top) : this.#offsets[top]!;
    const cell = offset + cellOf(key, 0);
    if (level === 0 || this.#cells[cell]! + count <= this.#limit) {
      this.#cells[cell]! += count;
      return;
    }
    const id = this.#overflowIds[cell]! || this.#newOverflow(cell, level === LEVELS ? key : NaN);
    if (level === LEVELS && this.#values[id] === key) this.#counts[id]! += count;
    else this.#addStretchTo((this.#lower[id] ??= this.#page(1)), { key, level, count });
  }

  #addStretchTo(top: Page, stretch: Pick<Stretch, 'key' | 'level' | 'count'>): void {
    const { key, level, count } = stretch;
    let page = top;
    for (let depth = 1; ; depth++) {
      const cell = cellOf(key, depth);
      const isHere = depth === level || depth === LEVELS - 1;
      if (isHere || page.counts[cell]! + count <= this.#limit) {
        page.counts[cell]! += count;
        return;
      }
      const node = this.#nodeOf(page, cell, level === LEVELS ? key : NaN);
      if (node.value === key && level === LEVELS) {
        node.count += count;
        return;
      }
      page = node.page ??= this.#page(depth + 1);
    }
  }

  /** All non-empty cells. A wide one may contain narrower ones. */
  stretches(): Stretch[] {
    return this.#collect(false);
  }

  /**
   * Like `stretches`, but ascending and without overlaps. The numbers of a full cell are assumed to
   * be distributed like those that overflowed it.
   */
  spread(): Stretch[] {
    return this.#collect(true);
  }

  #collect(isSpread: boolean): Stretch[] {
    const all: Stretch[] = [];
    // The bit patterns of negative numbers ascend with their magnitude.
    for (let i = 0; i < ROOTS; i++) {
      const top = i < ROOTS / 2 ? ROOTS - 1 - i : i - ROOTS / 2;
      const offset = this.#offsets[top]!;
      if (offset < 0) continue;
      const counts = this.#cells.subarray(offset, offset + CELLS[0]);
      const nodes: (Node | undefined)[] = [];
      for (let cell = 0; cell < CELLS[0]; cell++) {
        const id = this.#overflowIds[offset + cell]!;
        if (id === 0) continue;
        nodes[cell] = { value: this.#values[id]!, count: this.#counts[id]!, page: this.#lower[id] };
      }
      const page: Stretch[] = [];
      collect({ counts, nodes }, { level: 0, high: top << 20, low: 0 }, { all: page, isSpread });
      if (i < ROOTS / 2) page.reverse();
      for (const stretch of page) all.push(stretch);
    }
    return all;
  }

  #grow(count: number): void {
    this.#total += count;
    this.#limit = Math.max(LIMIT_MIN, Math.floor(this.#total / PARTS));
  }

  #rootPage(top: number): number {
    const offset = this.#cells.length;
    const cells = new Float64Array(offset + CELLS[0]);
    cells.set(this.#cells);
    this.#cells = cells;
    const below = new Int32Array(offset + CELLS[0]);
    below.set(this.#overflowIds);
    this.#overflowIds = below;
    this.#offsets[top] = offset;
    this.heldBytes += CELLS[0] * 12;
    return offset;
  }

  /** Creates the overflow of a full root cell, and returns its id. */
  #newOverflow(cell: number, value: number): number {
    const id = this.#lower.push(undefined) - 1;
    this.#values = grown(this.#values, id + 1, NaN);
    this.#counts = grown(this.#counts, id + 1, 0);
    this.#values[id] = value;
    this.#overflowIds[cell] = id;
    this.heldBytes += 24;
    return id;
  }

  #page(level: number): Page {
    const cells = CELLS[level]!;
    this.heldBytes += cells * 8 + 64;
    return { counts: new Float64Array(cells), nodes: [] };
  }

  /** The overflow of a full cell of a lower page. A new one counts `value` exactly. */
  #nodeOf({ nodes }: Page, cell: number, value: number): Node {
    const known = nodes[cell];
    if (known !== undefined) return known;
    while (nodes.length <= cell) nodes.push(undefined);
    this.heldBytes += 64;
    return (nodes[cell] = { value, count: 0, page: undefined });
  }

  /** Counts a number in a page of level `depth`, or below it. */
  #addToPage(page: Page, value: number, depth: number): void {
    const cell = cellOf(value, depth);
    if (page.counts[cell]! < this.#limit || depth === LEVELS - 1) {
      page.counts[cell]!++;
      return;
    }
    const node = this.#nodeOf(page, cell, value);
    if (node.value === value) node.count++;
    else this.#addToPage((node.page ??= this.#page(depth + 1)), value, depth + 1);
  }
}

function cellOf(value: number, level: number): number {
  number[0] = value;
  switch (level) {
    case 0:
      return (word[1]! >>> 8) & 4095;
    case 1:
      return word[1]! & 255;
    default:
      return (word[0]! >>> (40 - 8 * level)) & 255;
  }
}

/** The bit prefix that leads to a page. */
interface Path {
  readonly level: number;
  readonly high: number;
  readonly low: number;
}

function collect(
  page: Page,
  path: Path,
  into: { readonly all: Stretch[]; readonly isSpread: boolean },
): void {
  const { level } = path;
  for (let cell = 0; cell < page.counts.length; cell++) {
    const count = page.counts[cell]!;
    const node = page.nodes[cell];
    if (count === 0 && node === undefined) continue;
    const at = step(path, cell);
    if (count > 0 && (node === undefined || !into.isSpread)) into.all.push(stretchOf(at, count));
    if (node === undefined) continue;
    const lower: Stretch[] = [];
    const { value } = node;
    if (node.count > 0)
      lower.push({ low: value, high: value, count: node.count, key: value, level: LEVELS });
    if (node.page !== undefined) {
      collect(node.page, at, { all: lower, isSpread: into.isSpread });
      // By magnitude, like the cells.
      lower.sort((a, b) => Math.abs(a.low + a.high) - Math.abs(b.low + b.high));
    }
    const known = lower.reduce((sum, stretch) => sum + stretch.count, 0);
    const scale = into.isSpread && known > 0 ? (count + known) / known : 1;
    for (const stretch of lower) into.all.push({ ...stretch, count: stretch.count * scale });
  }

  /** The path through a cell of this page. */
  function step({ high, low }: Path, cell: number): Path {
    if (level === 0) return { level: 1, high: high | (cell << 8), low };
    if (level === 1) return { level: 2, high: high | cell, low };
    return { level: level + 1, high, low: low | (cell << (40 - 8 * level)) };
  }
}

/** The stretch of all numbers whose bits start with the path. */
function stretchOf({ level, high, low }: Path, count: number): Stretch {
  const key = numberOf(high, low);
  // An infinity's cell has no other number: the other bit patterns in it are NaN.
  if (!Number.isFinite(key)) return { low: key, high: key, count, key, level: level - 1 };
  const far = numberOf(
    level === 1 ? high | 255 : high,
    level <= 2 ? -1 : low | (2 ** (48 - 8 * level) - 1),
  );
  return { low: Math.min(key, far), high: Math.max(key, far), count, key, level: level - 1 };
}

function numberOf(high: number, low: number): number {
  word[0] = low;
  word[1] = high;
  return number[0]!;
}
